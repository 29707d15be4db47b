---
# SPDX-License-Identifier: Apache-2.0
#
# A member that encrypts and one that does not are no cluster, and either half could fence the other. So a run that leaves
# members out changes nothing of that.

# A member that is off says nothing.
- name: Query the encryption setting of each member
  ansible.builtin.command:
    cmd: corosync-cmapctl totem.
  register: _masakari_totem
  changed_when: false
  failed_when: false
  ignore_unreachable: true
  check_mode: false
  delegate_to: "{{ item }}"
  loop: "{{ _masakari_members }}"

- name: Check that no member is cut off
  ansible.builtin.assert:
    that: _masakari_cut_off | length == 0
    fail_msg: >-
      {{ _masakari_cut_off | join(', ') }}: not in this run, and not known to have masakari_cluster_encryption:
      {{ masakari_cluster_encryption | bool | lower }}. Encryption changes on all members of the cluster at once. Run the playbook
      without --limit, or set masakari_cluster_encryption: {{ (not masakari_cluster_encryption | bool) | lower }} until then.
    quiet: true
  any_errors_fatal: true
