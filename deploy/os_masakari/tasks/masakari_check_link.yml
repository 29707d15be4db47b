---
# SPDX-License-Identifier: Apache-2.0
#
# Corosync takes a new link from a reload, but refuses a file in which a member lacks the link or has changed its address on it.
# A member with such a file might not start again.

- name: Check the second link of Corosync
  when:
    - inventory_hostname in _masakari_members
    - _masakari_has_second_link
  any_errors_fatal: true
  block:
    # Cached facts may be older than the network.
    - name: Read the addresses of the member
      ansible.builtin.setup:
        gather_subset: "!all,!min,network"

    - name: Read the links that Corosync uses now
      ansible.builtin.command:
        cmd: corosync-cmapctl nodelist.
      register: _masakari_node_list
      changed_when: false
      failed_when: false
      check_mode: false

    - name: Check the addresses of the second link
      ansible.builtin.fail:
        msg: "{{ _masakari_link_problems }}"
      when: _masakari_link_problems | length > 0
      vars:
        _masakari_link_problems: >-
          {{
            _masakari_second_addresses | masakari_link_problems(_masakari_member_addresses, _masakari_node_list.stdout | default(''),
              {inventory_hostname: ansible_facts.all_ipv4_addresses | default([]) + ansible_facts.all_ipv6_addresses | default([])})
          }}
