---
# SPDX-License-Identifier: Apache-2.0
#
# Engines that store their state in different formats cannot share a database. While an engine of an older format holds a lease,
# `db sync` changes nothing and ends with status 75. The APIs and monitors keep running, and notifications wait in their table.

- name: Migrate the database schema
  ansible.builtin.command:
    cmd: "{{ _masakari_db_sync }}"
  become: true
  become_user: "{{ masakari_system_user_name }}"
  register: _masakari_synced
  changed_when: false
  failed_when: _masakari_synced.rc not in [0, 75]
  when: not ansible_check_mode  # there may be no such user yet

- name: Convert the tables while no engine runs
  when: _masakari_synced.rc | default(0) == 75
  vars:
    _masakari_engine_unit: "{{ masakari_services['masakari-engine']['service_name'] }}"
    _masakari_stopped_engines: >-
      {{
        _masakari_engines.results | selectattr('stdout', 'defined') | rejectattr('stdout', 'in', ['inactive', 'failed'])
          | map(attribute='item')
      }}
  block:
    # The lease of an engine whose host is off expires by itself.
    - name: Find the running engines
      ansible.builtin.command:
        argv: "{{ ['systemctl', 'show', '--property=ActiveState', '--value', _masakari_engine_unit] }}"
      register: _masakari_engines
      changed_when: false
      ignore_unreachable: true
      delegate_to: "{{ item }}"
      loop: "{{ groups[masakari_services['masakari-engine']['group']] | default([]) }}"

    - name: Stop the engines of the old release on all control hosts
      ansible.builtin.systemd_service:
        name: "{{ _masakari_engine_unit }}"
        state: stopped
      delegate_to: "{{ item }}"
      loop: "{{ _masakari_stopped_engines }}"

    - name: Convert the tables once the last lease has expired
      ansible.builtin.command:
        cmd: "{{ _masakari_db_sync }}"
      become: true
      become_user: "{{ masakari_system_user_name }}"
      register: _masakari_converted
      until: _masakari_converted.rc != 75
      retries: 40
      delay: 3
      changed_when: true

    - name: Warn about engines that this run leaves stopped
      ansible.builtin.debug:
        msg: >-
          The engine of {{ _masakari_stopped_engines | difference(ansible_play_hosts) | join(', ') }} stays stopped, because it
          cannot work with the converted database. Run the playbook on these hosts too.
      when: _masakari_stopped_engines | difference(ansible_play_hosts) | length > 0

  rescue:
    - name: Start the old engines of the other hosts again
      ansible.builtin.systemd_service:
        name: "{{ _masakari_engine_unit }}"
        state: started
      delegate_to: "{{ item }}"
      loop: "{{ _masakari_stopped_engines | difference([inventory_hostname]) }}"

    - name: Report why the tables were not converted
      ansible.builtin.fail:
        msg: >-
          The database was not converted, and the other control hosts keep the old release:
          {{ _masakari_converted.stderr | default(ansible_failed_result.msg | default('')) }}.
          Stop every masakari-engine that is not in the inventory or that Ansible cannot reach, and run the playbook again.
