---
# SPDX-License-Identifier: Apache-2.0

# What --check would install cannot be started.

- name: Let the process monitor run its commands as root
  ansible.builtin.systemd_service:
    name: masakari-processmonitor-root.socket
    state: started
    enabled: true
  register: _masakari_started
  failed_when: _masakari_started is failed and not ansible_check_mode
  when: "'masakari-processmonitor' in _masakari_here"

- name: Start the services that are not running
  vars:
    _masakari_wanted: >-
      {{
        _masakari_here | map('extract', masakari_services) | rejectattr('state', 'defined') | map(attribute='service_name') | list
      }}
  block:
    - name: Start the services
      ansible.builtin.systemd_service:
        name: "{{ masakari_services[item]['service_name'] }}"
        state: "{{ masakari_services[item]['state'] | default('started') }}"
        enabled: "{{ masakari_services[item]['enabled'] | default(true) }}"
      loop: "{{ _masakari_here }}"
      register: _masakari_started
      failed_when: _masakari_started is failed and not ansible_check_mode

    # To the module, one that systemd tries again and again has started.
    - name: Wait until the services are ready
      ansible.builtin.command:
        argv: "{{ ['systemctl', 'show', '--property=ActiveState', '--value'] + _masakari_wanted }}"
      register: _masakari_states
      until: _masakari_states.stdout.split() | difference(['active']) | length == 0
      retries: 5
      delay: 2
      changed_when: false
      when: not ansible_check_mode

  rescue:
    - name: Collect the errors of the services that do not start
      ansible.builtin.command:
        argv: "{{ ['journalctl', '--priority=err', '--lines=3', '--output=cat'] + _masakari_wanted | map('regex_replace', '^', '--unit=') }}"
      register: _masakari_last_words
      changed_when: false

    - name: Report why the services do not start
      ansible.builtin.fail:
        msg: >-
          A service of {{ inventory_hostname }} does not start:
          {{ _masakari_last_words.stdout_lines | unique | reject('match', 'Failed to start ') | join('; ') }}.
          Put that right, and run the playbook again.

- name: Find services that are no longer wanted on this host
  ansible.builtin.find:
    paths: /etc/systemd/system
    patterns: "{{ masakari_services | difference(_masakari_here) | map('regex_replace', '$', '.service') }}"
  register: _masakari_leftovers
  when: masakari_services | difference(_masakari_here) | length > 0  # without patterns it finds all units

- name: Stop the unwanted services
  ansible.builtin.systemd_service:
    name: "{{ item.path | basename }}"
    state: stopped
    enabled: false
  loop: "{{ _masakari_leftovers.files | default([]) }}"
  loop_control:
    label: "{{ item.path | basename }}"

# Otherwise they would count as dead. The command fails for one that has never checked in, or that an earlier run has named.
- name: Tell Masakari not to expect the monitors that were stopped
  ansible.builtin.command:
    argv: >-
      {{
        [masakari_bin ~ '/masakari-manage'] + masakari_config_options | split + ['monitor', 'forget', masakari_monitor_hostname, '--monitor', item]
      }}
  become: true
  become_user: "{{ masakari_system_user_name }}"
  delegate_to: "{{ _masakari_control_host }}"
  ignore_unreachable: true
  register: _masakari_forgotten
  changed_when: _masakari_forgotten.rc | default(1) == 0
  failed_when: false
  loop: >-
    {{
      _masakari_leftovers.files | default([]) | map(attribute='path') | map('basename') | map('regex_replace', '^masakari-|[.]service$', '')
        | select('in', _masakari_all_monitors) | list
    }}
