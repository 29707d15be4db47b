---
# SPDX-License-Identifier: Apache-2.0
#
# The cluster is the operator's, and stays as it is. The host monitor only gets what it needs to ask it.

- name: Install the cluster tools for the host monitor
  ansible.builtin.package:
    name: "{{ _masakari_cluster_packages }}"
    state: present

- name: Check whether the host is a full member
  ansible.builtin.stat:
    path: /etc/corosync/uidgid.d
    get_checksum: false
  register: _masakari_corosync_users

- name: Give the host monitor access to Corosync
  ansible.builtin.import_tasks: masakari_corosync_access.yml
  when: _masakari_corosync_users.stat.exists
