---
# SPDX-License-Identifier: Apache-2.0
#
# Included once for each host. Unlike `throttle`, that ends the run at the first host that fails, and the others keep their service.

- name: "Start or restart {{ _masakari_kvm_service.split() | first ~ ' on ' ~ _masakari_kvm_turn }}"
  ansible.builtin.script:
    cmd: apply.sh {{ _masakari_kvm_service }}
  delegate_to: "{{ _masakari_kvm_turn }}"
  run_once: true
  register: _masakari_kvm_applied
  changed_when: "'changed:' in _masakari_kvm_applied.stdout"
