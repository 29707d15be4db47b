---
# SPDX-License-Identifier: Apache-2.0
#
# The plugin on one host. Recoveries do not depend on it, so nothing here fails the run.

- name: Install the plugin from the role's sources
  delegate_to: "{{ _masakari_client_host }}"
  ignore_unreachable: true
  vars:
    # Earlier releases have none.
    _masakari_client: "{{ _masakari_sources | map('regex_replace', '$', '/client') | select('directory') | first | default('') }}"
  when: _masakari_client | length > 0
  block:
    - name: Copy the sources of the plugin
      ansible.builtin.copy:
        src: "{{ item }}"
        dest: "{{ masakari_c_build_dir }}/client/{{ item | relpath(_masakari_client) | dirname }}/"
        mode: "0644"
        directory_mode: "0755"
      loop: >-
        {{
          query('ansible.builtin.fileglob',
            _masakari_client ~ '/*.toml', _masakari_client ~ '/*.md', _masakari_client ~ '/masakari_c_client/*.py') | sort
        }}
      loop_control:
        label: "{{ item | basename }}"

    - name: Install the plugin
      ansible.builtin.script:
        cmd: install_client.sh {{ (masakari_c_build_dir ~ '/client') | quote }} {{ masakari_client_python | quote }}
      register: _masakari_client_installed
      changed_when: "'The plugin was installed.' in _masakari_client_installed.stdout | default('')"

  rescue:
    - name: Warn that the plugin is missing
      ansible.builtin.debug:
        msg: >-
          {{ _masakari_client_host }} lacks the commands `openstack ha`:
          {{ ansible_failed_result.stdout | default(ansible_failed_result.msg, true) | trim }}
          Correct masakari_client_python, or set masakari_client_hosts to [].
