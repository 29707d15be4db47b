---
# SPDX-License-Identifier: Apache-2.0
#
# What a file holds decides which programs are restarted; see handlers/main.yml. A file that a program refuses is not put
# in its place, so the services go on with the old one. --diff shows none of the files with passwords in them.

- name: Give the engine its fence devices
  when:
    - "'masakari-engine' in _masakari_here"
    - _masakari_engine_devices | length > 0
    - not _masakari_is_new_in_check
  block:
    - name: Install the packages of the engine's fence agents
      ansible.builtin.package:
        name: "{{ _masakari_engine_packages }}"
        state: "{{ masakari_package_state }}"
      when: _masakari_engine_packages | length > 0

    - name: Put fence_ceph_blocklist beside the other agents
      ansible.builtin.file:
        src: "{{ _masakari_prefix }}/sbin/fence_ceph_blocklist"
        dest: /usr/sbin/fence_ceph_blocklist
        state: link
        force: true
      when: _masakari_prefix != '/usr'

    - name: Write fencing.conf, which the engine reloads automatically
      ansible.builtin.template:
        src: fencing.conf.j2
        dest: "{{ masakari_etc_dir }}/fencing.conf"
        owner: "{{ masakari_system_user_name }}"
        group: "{{ masakari_system_group_name }}"
        mode: "0400"
        validate: "sh -c {{ lookup('ansible.builtin.file', 'check_devices.sh') | quote }} check_devices.sh %s {{ masakari_bin | quote }}"
      diff: false

- name: Give the engine its alert program
  ansible.builtin.import_tasks: masakari_alerts.yml
  when:
    - masakari_alerts_program | length > 0
    - "'masakari-engine' in _masakari_here"
    - not _masakari_is_new_in_check

- name: Choose the authorities that verify the brokers
  ansible.builtin.import_tasks: masakari_broker_trust.yml
  when:
    - _masakari_is_control
    - masakari_oslomsg_ssl_verify | bool
    - masakari_oslomsg_rpc_use_ssl | bool or masakari_oslomsg_notify_use_ssl | bool
    - not _masakari_is_new_in_check

- name: Write and validate masakari.conf
  when:
    - _masakari_is_control
    - not _masakari_is_new_in_check
  block:
    - name: Write masakari.conf
      openstack.config_template.config_template:
        src: masakari.conf.j2
        dest: "{{ masakari_etc_dir }}/masakari.conf"
        owner: root
        group: "{{ masakari_system_group_name }}"
        mode: "0640"
        config_type: ini
        config_overrides: "{{ masakari_masakari_conf_overrides }}"
        validate: "{{ _masakari_check_control }}"
      environment: "{{ _masakari_without_proxy }}"
      diff: false
      notify: masakari.conf changed

  rescue:
    - name: Report the errors in masakari.conf
      ansible.builtin.fail:
        msg: >-
          {{ masakari_etc_dir }}/masakari.conf stays as it is, and so do the services:
          {{ (ansible_failed_result.stderr | default(ansible_failed_result.msg, true)).splitlines() | last }}.
          Correct the variable that sets it, such as masakari_masakari_conf_overrides, and run the playbook again.

- name: Read the default policy of the installed programs
  ansible.builtin.command:
    cmd: "{{ masakari_bin }}/masakari-manage {{ masakari_config_options }} policy sample"
  register: _masakari_default_policy
  changed_when: false
  failed_when: false
  check_mode: false
  when: _masakari_is_control
  tags:
    - masakari-policy-override

- name: Write policy.yaml, which the API reloads automatically
  ansible.builtin.copy:
    content: "{{ _masakari_policy | to_nice_yaml }}"
    dest: "{{ masakari_etc_dir }}/policy.yaml"
    owner: root
    group: "{{ masakari_system_group_name }}"
    mode: "0640"
  when: _masakari_is_control
  tags:
    - masakari-policy-override

- name: Write process_list.yaml, which the process monitor reloads automatically
  ansible.builtin.copy:
    content: "{{ masakari_monitors_process_overrides or (masakari_process_list + masakari_process_list_extra) | to_nice_yaml }}"
    dest: "{{ masakari_monitor_etc_dir }}/process_list.yaml"
    owner: root
    group: "{{ masakari_system_group_name }}"
    mode: "0640"
  when: "'masakari-processmonitor' in _masakari_here"

# After policy.yaml, so that the API hosts of this batch count as ready.
- name: Choose the monitors' account
  ansible.builtin.import_tasks: masakari_monitor_login.yml
  when: ansible_play_batch | intersect(_masakari_monitor_group) | length > 0

- name: Write and validate masakarimonitors.conf
  when:
    - _masakari_is_monitor
    - not _masakari_is_new_in_check
  block:
    - name: Write masakarimonitors.conf
      openstack.config_template.config_template:
        src: masakarimonitors.conf.j2
        dest: "{{ masakari_monitor_etc_dir }}/masakarimonitors.conf"
        owner: root
        group: "{{ masakari_system_group_name }}"
        mode: "0640"
        config_type: ini
        config_overrides: "{{ masakari_monitors_conf_overrides }}"
        validate: "{{ _masakari_check_monitors }}"
      environment: "{{ _masakari_without_proxy }}"
      diff: false
      notify: masakarimonitors.conf changed

  rescue:
    - name: Report the errors in masakarimonitors.conf
      ansible.builtin.fail:
        msg: >-
          {{ masakari_monitor_etc_dir }}/masakarimonitors.conf stays as it is, and so do the services:
          {{ (ansible_failed_result.stderr | default(ansible_failed_result.msg, true)).splitlines() | last }}.
          Correct the variable that sets it, such as masakari_monitors_conf_overrides, and run the playbook again.

# Old releases of the role for the Python services wrote it on every host.
- name: Find a masakari.conf with the control hosts' passwords on a compute host
  ansible.builtin.command:
    argv: [grep, -qs, ^os_privileged_user_password, "{{ masakari_etc_dir }}/masakari.conf"]
  register: _masakari_stray_secrets
  changed_when: false
  failed_when: false
  check_mode: false
  when: _masakari_is_monitor and not _masakari_is_control

- name: Remove that masakari.conf
  ansible.builtin.file:
    path: "{{ masakari_etc_dir }}/masakari.conf"
    state: absent
  when: _masakari_stray_secrets.rc | default(1) == 0

- name: Write the units
  ansible.builtin.import_tasks: masakari_units.yml
  when: _masakari_here | length > 0
  tags:
    - systemd-service
