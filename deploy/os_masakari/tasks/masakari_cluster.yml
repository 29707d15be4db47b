---
# SPDX-License-Identifier: Apache-2.0
#
# The role pacemaker_corosync has installed Corosync and Pacemaker and handed out Corosync's key. Its corosync.conf stays as
# it is, so that it finds nothing to change either; Corosync reads a file of ours.

- name: Look for Corosync
  ansible.builtin.stat:
    path: /etc/corosync/authkey
    get_checksum: false
  register: _masakari_corosync_key

- name: Check that there is a cluster
  ansible.builtin.assert:
    that: _masakari_corosync_key.stat.exists
    fail_msg: >-
      {{ inventory_hostname }} has no Corosync. Run the role pacemaker_corosync on the group {{ masakari_cluster_group }}, as the
      playbook openstack.osa.masakari does, or set masakari_cluster_mode to external or none.
    quiet: true
  when:
    - inventory_hostname in _masakari_members
    - not ansible_check_mode

- name: Look at the members that this run leaves out
  ansible.builtin.include_tasks:
    file: masakari_cluster_encryption.yml
    apply:
      tags:
        - masakari-config
        - masakari-cluster
  when:
    - inventory_hostname == (ansible_play_hosts | select('in', _masakari_members) | first | default(''))
    - _masakari_members | difference(ansible_play_hosts) | length > 0

# A run with --limit knows nothing of the others, and the first control host nothing of the next. One that was fenced stays off.
- name: Ask the others for their names and addresses
  ansible.builtin.setup:
    gather_subset: "!all,network"
  ignore_unreachable: true
  delegate_to: "{{ item }}"
  delegate_facts: true
  loop: "{{ _masakari_unknown }}"

- name: Check the names and numbers of the members
  ansible.builtin.fail:
    msg: "{{ _masakari_members_problem }}"
  when:
    - inventory_hostname in _masakari_members
    - _masakari_members_problem | default('', true) | length > 0

# In one go: on a host without pacemaker_remote, what the host monitor calls brings a full Pacemaker along.
- name: Install what the host monitor and the fence devices call
  ansible.builtin.package:
    name: >-
      {{
        _masakari_cluster_packages + (_masakari_fence_devices | length > 0) | ternary(masakari_fence_packages, [])
          + (inventory_hostname in _masakari_remote_nodes) | ternary(['pacemaker-remote'], [])
      }}
    state: "{{ masakari_package_state }}"

- name: Let the host monitor ask Corosync
  ansible.builtin.import_tasks: masakari_corosync_access.yml
  when: inventory_hostname in _masakari_members

- name: Write the configuration of Corosync
  ansible.builtin.template:
    src: corosync.conf.j2
    dest: /etc/corosync/masakari.conf
    owner: root
    group: root
    mode: "0644"
  when:
    - inventory_hostname in _masakari_members
    - masakari_cluster_encryption | bool

- name: Let Corosync read it
  ansible.builtin.lineinfile:
    path: "{{ _masakari_corosync_options }}"
    regexp: ^COROSYNC_OPTIONS=
    line: COROSYNC_OPTIONS="-c /etc/corosync/masakari.conf"
    state: "{{ masakari_cluster_encryption | bool | ternary('present', 'absent') }}"
    create: true
    owner: root
    group: root
    mode: "0644"
  when: inventory_hostname in _masakari_members

- name: Make the compute hosts remote nodes
  ansible.builtin.include_tasks:
    file: masakari_cluster_remote.yml
    apply:
      tags:
        - masakari-config
        - masakari-cluster
  when: masakari_cluster_mode == 'remote'

- name: Bring the cluster as a whole up to date
  ansible.builtin.include_tasks:
    file: masakari_cluster_once.yml
    apply:
      tags:
        - masakari-config
        - masakari-cluster
  when: _masakari_is_last_of_cluster
