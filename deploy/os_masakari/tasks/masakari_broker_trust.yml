---
# SPDX-License-Identifier: Apache-2.0
#
# The services cannot compare a broker's IP address with its certificate, and without that comparison anybody's certificate from a public
# authority would pass. So such a broker is verified only by the authorities that the site has added, such as OpenStack-Ansible's own.

- name: Find the authorities that the site has added to the system
  ansible.builtin.command:
    argv: [find, -L, "{{ _masakari_site_authorities_dir }}", -type, f, -exec, grep, -l, BEGIN CERTIFICATE, "{}", +]
  register: _masakari_site_authorities
  changed_when: false
  failed_when: false
  check_mode: false

- name: Write broker-ca.pem
  when: _masakari_site_authorities.stdout_lines | default([]) | length > 0
  block:
    - name: Join the authorities
      ansible.builtin.command:
        argv: "{{ ['sed', '-n', '/BEGIN CERTIFICATE/,/END CERTIFICATE/p'] + _masakari_site_authorities.stdout_lines | sort }}"
      register: _masakari_joined
      changed_when: false
      check_mode: false

    - name: Write broker-ca.pem, which the services read for each connection
      ansible.builtin.copy:
        content: "{{ _masakari_joined.stdout }}\n"
        dest: "{{ masakari_etc_dir }}/broker-ca.pem"
        mode: "0644"
