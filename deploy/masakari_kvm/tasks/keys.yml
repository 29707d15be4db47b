---
# SPDX-License-Identifier: Apache-2.0
#
# Each host keeps all shared keys, so a new host gets them whichever of the others is left. That exposes no more than the host's own
# certificate does, which gives full control of all hosts.

- name: Create the shared keys on one host
  ansible.builtin.script:
    cmd: shared_keys.sh {{ _masakari_kvm_keys }}
  delegate_to: "{{ _masakari_kvm_site.key_holder }}"
  run_once: true
  register: _masakari_kvm_made
  changed_when: "'created' in _masakari_kvm_made.stdout"

- name: Read the shared keys
  ansible.builtin.shell:
    cmd: set -o pipefail; tar --create ca.key authkey database-password ca.pem | base64 --wrap=0
    chdir: "{{ _masakari_kvm_keys }}"
    executable: /bin/bash
  delegate_to: "{{ _masakari_kvm_site.key_holder }}"
  run_once: true
  register: _masakari_kvm_archive
  changed_when: false
  no_log: true

- name: Give the shared keys to each host
  ansible.builtin.command:
    argv: [sh, -c, "{{ lookup('ansible.builtin.file', 'take_keys.sh') }}", take_keys.sh, "{{ _masakari_kvm_keys }}"]
    stdin: "{{ _masakari_kvm_archive.stdout }}"
  register: _masakari_kvm_taken
  changed_when: "'installed' in _masakari_kvm_taken.stdout"
  no_log: true

- name: Create and install the certificate of each host
  ansible.builtin.script:
    cmd: host_keys.sh {{ _masakari_kvm_keys }} {{ inventory_hostname | quote }}
  register: _masakari_kvm_certificate
  changed_when: "'installed' in _masakari_kvm_certificate.stdout"
