---
# SPDX-License-Identifier: Apache-2.0

- name: Stop because of these problems
  ansible.builtin.fail:
    msg: "{{ _masakari_kvm_problems + [_masakari_kvm_so_far | default('Nothing was changed.')] }}"
  run_once: true
  when: _masakari_kvm_problems | length > 0
