---
# SPDX-License-Identifier: Apache-2.0
#
# The monitors' account has a project of its own, because some policies open a project's resources to everybody with a role in it.

- name: Generate a password for the monitors
  ansible.builtin.include_tasks:
    file: masakari_monitor_password.yml
    apply:
      tags:
        - common-service
        - masakari-config
  vars:
    _masakari_may_create: true
  when: not _masakari_has_monitor_password

- name: Create the monitors' project, user and role
  ansible.builtin.include_role:
    name: openstack.osa.service_setup
    apply:
      environment: "{{ _masakari_without_proxy }}"
      tags:
        - common-service
        - masakari-config
  vars:
    _service_adminuri_insecure: "{{ keystone_service_adminuri_insecure | default(false) }}"
    _service_setup_host: "{{ masakari_service_setup_host }}"
    _service_setup_host_python_interpreter: "{{ masakari_service_setup_host_python_interpreter }}"
    _project_name: "{{ masakari_monitor_service_project_name }}"
    _project_domain: "{{ masakari_service_project_domain_id }}"
    _project_description: The monitors of Masakari
    _service_project_name: "{{ masakari_monitor_service_project_name }}"
    _service_users:
      - name: "{{ masakari_monitor_service_user_name }}"
        password: "{{ _masakari_monitor_password }}"
        domain: "{{ masakari_service_user_domain_id }}"
        role: [masakari_monitor]
  when: _masakari_monitor_password | length > 0
