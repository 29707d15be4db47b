---
# SPDX-License-Identifier: Apache-2.0
#
# The files that the sections of masakari_ceph_sections name. They are not in /etc/ceph, which other services of the host may use.
# The agent reads them each time it runs, so a change restarts nothing.

- name: Write the engine's ceph.conf
  ansible.builtin.copy:
    content: "{{ _masakari_ceph_conf }}"
    dest: "{{ masakari_etc_dir }}/ceph.conf"
    owner: root
    group: "{{ masakari_system_group_name }}"
    mode: "0640"
  when: _masakari_ceph_conf | length > 0

- name: Write the keyring of the Ceph user client.fence
  ansible.builtin.copy:
    content: |
      [client.fence]
      key = {{ masakari_ceph_fencing_key | trim }}
    dest: "{{ masakari_etc_dir }}/ceph.client.fence.keyring"
    owner: root
    group: "{{ masakari_system_group_name }}"
    mode: "0640"
  diff: false
