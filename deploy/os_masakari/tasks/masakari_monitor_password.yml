---
# SPDX-License-Identifier: Apache-2.0
#
# The password of the monitors' account at a site that sets none. It is random, because one that is derived from another secret would
# let a compute host test guesses of that secret. _masakari_may_create: whether one is generated if Keystone has none yet.

- name: Get the monitors' password from Keystone  # noqa: run-once[task]
  masakari_kept_password:
    cloud: "{{ service_cloud_name | default('default') }}"
    insecure: "{{ keystone_service_adminuri_insecure | default(false) }}"
    owner: "{{ masakari_service_user_name }}"
    owner_domain_id: "{{ masakari_service_user_domain_id }}"
    kind: masakari-monitor-password
    create: "{{ _masakari_may_create }}"
  delegate_to: "{{ masakari_service_setup_host }}"
  vars:
    ansible_python_interpreter: "{{ masakari_service_setup_host_python_interpreter }}"
  environment: "{{ _masakari_without_proxy }}"
  run_once: true
  register: _masakari_kept
  until: _masakari_kept.password is defined or _masakari_kept.attempts >= 3
  retries: 3
  delay: 2
  failed_when: false
  no_log: true

# The run goes on, and the monitors keep the account that they have.
- name: Warn that Keystone did not give the password
  ansible.builtin.debug:
    msg: >-
      The monitors' password cannot be kept in Keystone's credentials: {{ _masakari_kept.msg | default('') }}. Add
      masakari_monitor_service_password to user_secrets.yml, and run the playbook with -e service_update_password=true.
  when: _masakari_kept.password is not defined
