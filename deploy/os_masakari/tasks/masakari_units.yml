---
# SPDX-License-Identifier: Apache-2.0
#
# The role systemd_service writes the units. It gets the settings of the units that came with the programs, with their sandboxes,
# and on top of them what the deployment decides. Each unit is one file, which the role for the Python services overwrites on the
# way back.

- name: Read the units that came with the programs
  ansible.builtin.slurp:
    src: "{{ _masakari_prefix }}/lib/systemd/system/{{ item }}"
  loop: "{{ _masakari_shipped_names }}"
  register: _masakari_shipped
  failed_when: _masakari_shipped is failed and not ansible_check_mode

- name: Write the units, unless --check has not installed the programs
  when: _masakari_shipped.results | rejectattr('content', 'defined') | length == 0
  vars:
    systemd_user_name: "{{ masakari_system_user_name }}"
    systemd_group_name: "{{ masakari_system_group_name }}"
    systemd_slice_name: masakari
    systemd_tempd_prefix: openstack
    systemd_service_restart_changed: false
    systemd_services: "{{ _masakari_systemd_services }}"
  block:
    - name: Note the checksums of the units
      ansible.builtin.find: &find_units
        paths: /etc/systemd/system
        patterns: "{{ _masakari_unit_owners | list }}"
        get_checksum: true
      register: _masakari_units_before

    - name: Write the units
      ansible.builtin.include_role:
        name: systemd_service
        apply:
          tags:
            - masakari-config
            - post-install
            - systemd-service

    - name: Read the checksums of the units again
      ansible.builtin.find: *find_units
      register: _masakari_units_after

    # systemd_service only says that some unit has changed, and a change must restart no other service.
    - name: List the services whose units have changed
      ansible.builtin.debug:
        msg: "The unit of {{ item }} has changed"
      changed_when: true
      loop: >-
        {{
          _masakari_units_after.files | rejectattr('checksum', 'in', _masakari_units_before.files | map(attribute='checksum'))
            | map(attribute='path') | map('basename') | map('extract', _masakari_unit_owners) | unique
        }}
      notify: "{{ item }} unit changed"
