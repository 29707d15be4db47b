---
# SPDX-License-Identifier: Apache-2.0
# Stand-in for the role pki: an authority of its own on pki_setup_host signs what is asked for.

- name: Make the certificates
  delegate_to: "{{ pki_setup_host }}"
  when: pki_create_certificates
  vars:
    _ca: "{{ pki_dir }}/ca"
  block:
    - name: Make the directories
      ansible.builtin.file:
        path: "{{ pki_dir }}/{{ item }}"
        state: directory
        mode: "0700"
      loop: [certs/certs, certs/private]

    - name: Make the authority
      ansible.builtin.command:
        cmd: >-
          openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout {{ _ca }}.key -out {{ _ca }}.pem
          -days 365 -subj "/CN=test authority" -addext keyUsage=critical,keyCertSign,cRLSign
        creates: "{{ _ca }}.pem"

    - name: Make the requests
      ansible.builtin.command:
        cmd: >-
          openssl req -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj "/CN={{ item.cn }}"
          -keyout {{ pki_dir }}/certs/private/{{ item.name }}.key.pem -out {{ pki_dir }}/certs/{{ item.name }}.csr
          -addext "subjectAltName={{ item.san if openstack_release | default('33') is version('32', '<') else
            (item.san.dns | map('regex_replace', '^', 'DNS:') | list + item.san.ip | map('regex_replace', '^', 'IP:') | list) | join(',') }}"
        creates: "{{ (pki_regen_cert | length > 0) | ternary(omit, pki_dir ~ '/certs/' ~ item.name ~ '.csr') }}"
      loop: "{{ pki_certificates }}"

    - name: Sign them
      ansible.builtin.command:
        cmd: >-
          openssl x509 -req -in {{ pki_dir }}/certs/{{ item.name }}.csr -CA {{ _ca }}.pem -CAkey {{ _ca }}.key -days 365
          -copy_extensions copy -out {{ pki_dir }}/certs/certs/{{ item.name }}-chain.crt
        creates: "{{ (pki_regen_cert | length > 0) | ternary(omit, pki_dir ~ '/certs/certs/' ~ item.name ~ '-chain.crt') }}"
      loop: "{{ pki_certificates }}"

- name: Install the certificates
  ansible.builtin.copy:
    src: "{{ item.src }}"
    dest: "{{ item.dest }}"
    owner: "{{ item.owner }}"
    group: "{{ item.group }}"
    mode: "{{ item.mode }}"
  loop: "{{ pki_install_certificates }}"
  when: not ansible_check_mode or item.src is file
  diff: false
  notify: cert installed
