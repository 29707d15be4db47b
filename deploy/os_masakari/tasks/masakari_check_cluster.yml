---
# SPDX-License-Identifier: Apache-2.0
#
# The role pacemaker_corosync has made this host a member or a remote node before os_masakari runs.

- name: Find the Corosync key
  ansible.builtin.stat:
    path: "/etc/{{ (inventory_hostname in _masakari_members) | ternary('corosync', 'pacemaker') }}/authkey"
    get_checksum: false
  register: _masakari_corosync_key

- name: Check that there is a cluster
  ansible.builtin.assert:
    that: _masakari_corosync_key.stat.exists
    fail_msg: >-
      masakari_cluster_mode is {{ masakari_cluster_mode }}, but {{ inventory_hostname }} is not in a cluster. Run
      {{ (masakari_cluster_mode == 'remote') | ternary(role_path ~ '/examples/cluster.yml',
        'the role pacemaker_corosync on the group ' ~ masakari_cluster_group ~ ', as the playbook openstack.osa.masakari does '
          ~ 'unless its tag pacemaker-corosync is skipped or pacemaker_corosync_install is false') }},
      or set masakari_cluster_mode to external, engine or none.
    quiet: true
  when:
    - not ansible_check_mode
    # Before the playbook, the cluster may still be built by its cluster play, or by examples/cluster.yml.
    - not _masakari_is_preflight | default(false) or masakari_cluster_mode == 'cluster' and 'pacemaker-corosync' in ansible_skip_tags

# A run with --limit knows nothing of the others, and the first control host nothing of the next. One that was fenced stays off.
- name: Gather the names and addresses of the other members
  ansible.builtin.setup:
    gather_subset: "!all,network"
  ignore_unreachable: true
  delegate_to: "{{ item }}"
  delegate_facts: true
  loop: "{{ _masakari_unknown }}"

- name: Check the names and node IDs of the members
  ansible.builtin.fail:
    msg: "{{ _masakari_members_problem }}"
  when:
    - inventory_hostname in _masakari_members
    - _masakari_members_problem | default('', true) | length > 0

- name: Check the second link
  ansible.builtin.import_tasks: masakari_check_link.yml
