---
# SPDX-License-Identifier: Apache-2.0
#
# The cluster is the operator's, and stays as it is. The host monitor only gets what it needs to ask it.

- name: Install what the host monitor calls
  ansible.builtin.package:
    name: "{{ _masakari_cluster_packages }}"
    state: present

- name: Look whether the host is a full member
  ansible.builtin.stat:
    path: /etc/corosync/uidgid.d
    get_checksum: false
  register: _masakari_corosync_users

- name: Let the host monitor ask Corosync
  ansible.builtin.import_tasks: masakari_corosync_access.yml
  when: _masakari_corosync_users.stat.exists
