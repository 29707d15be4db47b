---
# SPDX-License-Identifier: Apache-2.0
#
# A file that a program refuses is not put in its place, so the services go on with the old one.

- name: Write and validate a configuration file
  block:
    - name: "Write {{ _masakari_kvm_file }}"
      ansible.builtin.copy:
        content: >-
          {{
            _masakari_kvm_sections | masakari_kvm_given | combine(lookup('ansible.builtin.vars', _masakari_kvm_overrides), recursive=true)
              | masakari_kvm_ini(_masakari_kvm_header ~ ' Put your own options into ' ~ _masakari_kvm_overrides ~ '.')
          }}
        dest: "{{ _masakari_kvm_file }}"
        owner: root
        group: masakari
        mode: "0640"
        validate: >-
          sh -c {{ lookup('ansible.builtin.file', role_path ~ '/../os_masakari/files/check_config.sh') | quote }} check_config.sh %s
          masakari /usr/bin False {{ _masakari_kvm_readers }}
      diff: false

  rescue:
    - name: Report the errors in the file
      ansible.builtin.fail:
        msg: >-
          {{ _masakari_kvm_file }} stays as it is, and so do the services:
          {{ (ansible_failed_result.stderr | default(ansible_failed_result.msg, true)).splitlines() | last }}.
          Correct the variable that sets it, such as {{ _masakari_kvm_overrides }}, and run the playbook again.
