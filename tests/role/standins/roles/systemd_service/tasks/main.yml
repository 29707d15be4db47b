---
# SPDX-License-Identifier: Apache-2.0
# Stand-in for the role systemd_service: services that it does not load, with overrides and sockets.

- name: Write the services
  openstack.config_template.config_template:
    src: service.j2
    dest: "/etc/systemd/system/{{ item.service_name }}.service"
    mode: "0644"
    config_type: ini
    config_overrides: "{{ item.config_overrides }}"
  loop: "{{ systemd_services }}"
  loop_control:
    label: "{{ item.service_name }}"
  register: _services

- name: Write the sockets
  ansible.builtin.copy:
    content: |
      [Socket]
      {% for key, value in item.1.options.items() %}
      {{ key }}={{ value }}
      {% endfor %}
      [Install]
      WantedBy=sockets.target
    dest: "/etc/systemd/system/{{ item.1.socket_name }}.socket"
    mode: "0644"
  loop: "{{ systemd_services | subelements('sockets', skip_missing=true) }}"
  loop_control:
    label: "{{ item.1.socket_name }}"
  register: _sockets

- name: Have systemd read them
  ansible.builtin.systemd_service:
    daemon_reload: true
  when: "true in [_services is changed, _sockets is changed]"
