---
# SPDX-License-Identifier: Apache-2.0

# Reboots compute hosts one after the other without stopping an instance: drain, reboot, return.
# masakari-manage names the next step for each host, so an interrupted run can simply be repeated.
# The manual's page "Rolling reboot" describes the variables.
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
    _wait: ["--timeout", "{{ masakari_reboot_wait | default(1800) }}s"]
    _answer: "{{ _drained.stdout | default(_begun.stdout) | default('{}', true) | from_json }}"
    _next: "{{ _answer.next | default('skip') }}"
    _all: "{{ ansible_play_hosts_all | map('extract', hostvars) | list }}"
  tasks:
    # The role's default way to install puts the programs into a directory that is not in PATH.
    - name: Find the programs
      ansible.builtin.command:
        argv: [systemctl, show, --property=ExecStart, masakari-engine]
      delegate_to: "{{ _control_host }}"
      register: _engine
      changed_when: false
      when: masakari_reboot_manage is not defined

    - name: Note the name of the host in its segment
      ansible.builtin.set_fact:
        _host: "{{ masakari_reboot_host_name | default(inventory_hostname) }}"

    - name: Wait until the segment is healthy
      ansible.builtin.command:
        argv: "{{ _manage + ['reboot', 'begin', _host, '--json'] + _wait }}"
      delegate_to: "{{ _control_host }}"
      register: _begun
      changed_when: false

    - name: Drain the host
      ansible.builtin.command:
        argv: "{{ _manage + ['host', 'drain', _host] + masakari_reboot_drain_options | default([]) }}"
      delegate_to: "{{ _control_host }}"
      changed_when: true
      when: _next == 'drain'

    # Another host can fail during a drain, and an instance can be started on this one.
    - name: Check again that the host can go down
      ansible.builtin.command:
        argv: "{{ _manage + ['reboot', 'begin', _host, '--json'] + _wait }}"
      delegate_to: "{{ _control_host }}"
      register: _drained
      changed_when: false
      failed_when: _drained.rc != 0 or (_drained.stdout | from_json).next == 'drain'
      when: (_begun.stdout | default('{}', true) | from_json).next | default('') == 'drain'

    - name: Note why the host is skipped
      ansible.builtin.set_fact:
        _skipped: "{{ _answer.messages | default([]) | join(' ') }}"
      when: _next == 'skip'

    - name: Wait for a host that an interrupted run has rebooted
      ansible.builtin.wait_for_connection:
        timeout: "{{ masakari_reboot_timeout | default(1800) }}"
      when: _next == 'reboot' and _drained is skipped and masakari_reboot_tasks is not defined

    - name: Reboot the host
      ansible.builtin.reboot:
        reboot_timeout: "{{ masakari_reboot_timeout | default(1800) }}"
      when: _next == 'reboot' and masakari_reboot_tasks is not defined

    - name: Run the operator's tasks in place of the reboot
      ansible.builtin.include_tasks: "{{ masakari_reboot_tasks }}"
      when: _next == 'reboot' and masakari_reboot_tasks is defined

    - name: Take the host back, and move its instances back
      ansible.builtin.command:
        argv: "{{ _manage + ['reboot', 'end', _host] + _wait + masakari_reboot_end_options | default([]) }}"
      delegate_to: "{{ _control_host }}"
      changed_when: true
      when: _next in ['reboot', 'end']

    - name: End the run
      when: inventory_hostname == ansible_play_hosts_all | last
      block:
        - name: Let the next run begin anew
          ansible.builtin.command:
            argv: "{{ _manage + ['reboot', 'forget'] + _all | map(attribute='_host') | list }}"
          delegate_to: "{{ _control_host }}"
          changed_when: true

        - name: List the hosts that were skipped
          ansible.builtin.debug:
            msg: "{{ _all | selectattr('_skipped', 'defined') | map(attribute='_skipped') | list }}"
