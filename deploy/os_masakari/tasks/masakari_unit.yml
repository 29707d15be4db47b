---
# SPDX-License-Identifier: Apache-2.0
#
# The unit that came with the program has its sandbox. What the deployment decides is put on top, in one file, which the
# role for the Python services writes over on the way back.

- name: Look for the unit that came with the program
  ansible.builtin.stat:
    path: "{{ _masakari_prefix }}/lib/systemd/system/{{ _masakari_unit }}.service"
    get_checksum: false
  register: _masakari_shipped_unit

- name: Write the unit
  openstack.config_template.config_template:
    src: "{{ _masakari_prefix }}/lib/systemd/system/{{ _masakari_unit }}.service"
    remote_src: true
    dest: "/etc/systemd/system/{{ masakari_services[_masakari_unit]['service_name'] }}.service"
    owner: root
    group: root
    mode: "0644"
    config_type: ini
    config_overrides: >-
      {{ _masakari_unit_settings | combine(_masakari_libvirt, masakari_services[_masakari_unit]['config_overrides'], recursive=true) }}
  vars:
    _masakari_libvirt: >-
      {{ _masakari_unit.endswith('instancemonitor') | ternary({'Service': {'SupplementaryGroups': masakari_monitor_libvirt_group}}, {}) }}
    _masakari_unit_settings:
      Unit:
        X-Program: masakari-c  # see handlers/main.yml
      Service:
        ExecStart: "{{ masakari_services[_masakari_unit]['execstarts'] }}"
        User: "{{ masakari_system_user_name }}"
        Group: "{{ masakari_system_group_name }}"
        ConfigurationDirectoryMode: "0750"
        Slice: masakari.slice
  when: _masakari_shipped_unit.stat.exists or not ansible_check_mode
  notify: "{{ _masakari_unit }} unit changed"
