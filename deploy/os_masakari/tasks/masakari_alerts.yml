---
# SPDX-License-Identifier: Apache-2.0
#
# The program is started anew for each alert, and reads the file that is named like itself. So a change restarts nothing.

- name: Write the settings of the alert program
  ansible.builtin.template:
    src: alert.conf.j2
    dest: "{{ masakari_etc_dir }}/alert.conf"
    owner: root
    group: "{{ masakari_system_group_name }}"
    mode: "0640"
  diff: false

- name: Link to the alert program that came with masakari-c
  ansible.builtin.file:
    src: "{{ _masakari_prefix }}/share/masakari-c/alerts/{{ masakari_alerts_program }}"
    dest: "{{ masakari_etc_dir }}/alert"
    state: link
    follow: false
    force: true
  when: masakari_alerts_program in _masakari_shipped_alerts

- name: Install the operator's alert program
  ansible.builtin.copy:
    src: "{{ masakari_alerts_program }}"
    dest: "{{ masakari_etc_dir }}/alert"
    owner: root
    group: "{{ masakari_system_group_name }}"
    mode: "0750"
  diff: false
  when: masakari_alerts_program not in _masakari_shipped_alerts
