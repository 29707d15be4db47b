---
# SPDX-License-Identifier: Apache-2.0

- name: "Create the directory of {{ _masakari_kvm_drop_in }}"
  ansible.builtin.file:
    path: "/etc/systemd/system/{{ _masakari_kvm_drop_in | dirname }}"
    state: directory
    mode: "0755"

- name: "Write {{ _masakari_kvm_drop_in }}"
  ansible.builtin.copy:
    content: "{{ _masakari_kvm_settings | masakari_kvm_ini(_masakari_kvm_header) }}"
    dest: "/etc/systemd/system/{{ _masakari_kvm_drop_in }}"
    mode: "0644"

- name: Reload the units
  ansible.builtin.systemd_service:
    daemon_reload: true
