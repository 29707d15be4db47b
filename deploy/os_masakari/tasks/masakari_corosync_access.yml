---
# SPDX-License-Identifier: Apache-2.0

- name: Authorize the host monitor's user in Corosync
  ansible.builtin.copy:
    content: |
      # Written by Ansible, for masakari-hostmonitor.
      uidgid {
        uid: {{ masakari_system_user_name }}
        gid: {{ masakari_system_group_name }}
      }
    dest: /etc/corosync/uidgid.d/masakari
    owner: root
    group: root
    mode: "0644"
