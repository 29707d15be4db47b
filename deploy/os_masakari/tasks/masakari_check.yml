---
# SPDX-License-Identifier: Apache-2.0

- name: Look for secrets that are missing
  ansible.builtin.assert:
    that: lookup('ansible.builtin.vars', item, default='') | string | length > 0
    fail_msg: "{{ item }} is not set: add it to user_secrets.yml and run scripts/pw-token-gen.py"
    quiet: true
  loop: "{{ _masakari_secrets }}"

- name: Check that an artifact comes with its checksum
  ansible.builtin.assert:
    that: masakari_c_artifact_url | length == 0 or masakari_c_artifact_checksum | length > 0
    fail_msg: "masakari_c_artifact_checksum is not set: set it to sha256: and the sum of the file that masakari_c_artifact_url names"
    quiet: true

- name: Check the list of monitors
  ansible.builtin.assert:
    that: masakari_monitors | difference(_masakari_all_monitors) | length == 0
    fail_msg: >-
      masakari_monitors has {{ masakari_monitors | difference(_masakari_all_monitors) | join(', ') }}; known are
      {{ _masakari_all_monitors | join(', ') }}
    quiet: true

- name: Check the size of the cluster
  ansible.builtin.assert:
    that: masakari_cluster_mode != 'cluster' or _masakari_members | length <= masakari_cluster_max_members | int
    fail_msg: >-
      {{ masakari_cluster_group }} has {{ _masakari_members | length }} hosts, more than masakari_cluster_max_members
      ({{ masakari_cluster_max_members }}): Corosync is made for small clusters. Set masakari_cluster_mode: remote, as "More than 16
      compute hosts" in docs/install/openstack-ansible.md says. If a cluster of that size runs well already, raise
      masakari_cluster_max_members.
    quiet: true

# Pacemaker knows a host by its own name, and Masakari by Nova's. The host monitor takes them for one if only case or domain differ.
- name: Check that the cluster and Nova mean the same host
  ansible.builtin.assert:
    that: (masakari_monitor_hostname | lower).split('.')[0] == (ansible_facts['nodename'] | lower).split('.')[0]
    fail_msg: >-
      The cluster would report the death of {{ ansible_facts['nodename'] }}, and nobody would recover the servers of
      {{ masakari_monitor_hostname }} (masakari_monitor_hostname). Give the host the name that it has in Nova, or keep a cluster with
      Nova's names yourself, and set masakari_cluster_mode: external.
    quiet: true
  when:
    - masakari_cluster_mode in ['cluster', 'remote']
    - "'masakari-hostmonitor' in _masakari_here"

- name: Check the extra processes
  ansible.builtin.assert:
    that: masakari_monitors_process_overrides is not mapping or masakari_monitors_process_overrides | length == 0
    fail_msg: >-
      masakari_monitors_process_overrides has to be a list of processes, which replaces process_list.yaml. To add
      processes, use masakari_process_list_extra.
    quiet: true

- name: Say which variables have no effect, or another name
  ansible.builtin.debug:
    msg: "{{ _masakari_notices }}"
  vars:
    _masakari_set: "{{ query('ansible.builtin.varnames', '^masakari_') }}"
    _masakari_notices: >-
      {%- set notices = [] -%}
      {%- for name, reason in _masakari_without_effect.items() if name in _masakari_set -%}
      {%-   set _ = notices.append(name ~ ' has no effect: ' ~ reason) -%}
      {%- endfor -%}
      {%- for name, usual in _masakari_python_sources.items()
            if name in _masakari_set and not lookup('ansible.builtin.vars', name).endswith(usual) -%}
      {%-   set _ = notices.append(name ~ ' has no effect: it names sources in Python; set masakari_c_git_repo') -%}
      {%- endfor -%}
      {%- for name, new in _masakari_renamed.items() if name in _masakari_set -%}
      {%-   set _ = notices.append(name ~ ' is now called ' ~ new) -%}
      {%- endfor -%}
      {%- if 'masakari_monitor' in group_names and not _masakari_is_compute -%}
      {%-   set _ = notices.append('no monitors here: ' ~ inventory_hostname ~ ' is in the group masakari_monitor but not in '
              ~ 'nova_compute, so it has no servers to watch') -%}
      {%- endif -%}
      {{ notices }}
  when: _masakari_notices | length > 0
