---
# SPDX-License-Identifier: Apache-2.0

# Reboots compute hosts one after the other without stopping an instance: drain, reboot, return.
# It stops at the first problem. The manual's page "Planned work" describes the variables.
- name: Reboot the compute hosts one by one
  hosts: "{{ masakari_reboot_hosts | default('masakari_monitor') }}"
  serial: 1
  any_errors_fatal: true
  gather_facts: false
  become: "{{ masakari_reboot_become | default(true) }}"
  vars:
    _programs: "{{ _engine.stdout | default('') | regex_findall('path=([^ ]*/)masakari-engine ') | first | default('') }}"
    _manage: "{{ masakari_reboot_manage | default([_programs ~ 'masakari-manage']) }}"
    _control_host: "{{ masakari_reboot_control_host | default(groups['masakari_api'][0]) }}"
    _host: "{{ masakari_reboot_host_name | default(inventory_hostname) }}"
  tasks:
    # The role's default way to install puts the programs into a directory that is not in PATH.
    - name: Find the programs
      ansible.builtin.command:
        argv: [systemctl, show, --property=ExecStart, masakari-engine]
      delegate_to: "{{ _control_host }}"
      register: _engine
      changed_when: false
      when: masakari_reboot_manage is not defined

    - name: Drain the host
      ansible.builtin.command:
        argv: "{{ _manage + ['host', 'drain', _host] + masakari_reboot_drain_options | default([]) }}"
      delegate_to: "{{ _control_host }}"
      changed_when: true

    - name: Reboot the host
      ansible.builtin.reboot:
        reboot_timeout: "{{ masakari_reboot_timeout | default(1800) }}"
      when: masakari_reboot_tasks is not defined

    - name: Run the operator's tasks in place of the reboot
      ansible.builtin.include_tasks: "{{ masakari_reboot_tasks }}"
      when: masakari_reboot_tasks is defined

    # nova-compute and libvirtd start some time after sshd.
    - name: Take the host back
      ansible.builtin.command:
        argv: "{{ _manage + ['host', 'return', _host] }}"
      delegate_to: "{{ _control_host }}"
      register: _returned
      until: _returned.rc == 0
      retries: 30
      delay: 10
      changed_when: true

    - name: Move its instances back
      ansible.builtin.command:
        argv: "{{ _manage + ['host', 'return', _host, '--move-back'] }}"
      delegate_to: "{{ _control_host }}"
      register: _moved
      changed_when: _moved.rc == 0
      failed_when: _moved.rc != 0 and 'no instance has to move back' not in _moved.stderr
