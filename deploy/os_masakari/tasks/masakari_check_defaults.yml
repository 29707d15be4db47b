---
# SPDX-License-Identifier: Apache-2.0
#
# masakari_defaults and masakari_ceph_fencing_key. This comes first, because the default of masakari_cluster_mode depends on it.

- name: Check the set of defaults
  ansible.builtin.assert:
    that: not _masakari_has_defaults or masakari_defaults | string in _masakari_default_sets
    fail_msg: >-
      masakari_defaults is {{ masakari_defaults }}, and there is no such set of defaults. Set it to
      {{ _masakari_default_sets | map('to_json') | join(' or ') }}, or remove it.
    quiet: true

- name: Survey the compute hosts
  ansible.builtin.include_tasks:
    file: masakari_survey.yml
    apply:
      tags:
        - always
  when: hostvars['localhost']['_masakari_kept_mode'] is not defined

# The role takes no cluster apart, and must not take over one whose fencing it does not know.
- name: Check that the role can choose the mode of the cluster
  ansible.builtin.assert:
    that: masakari_cluster_mode != 'undecided'
    fail_msg: >-
      {% if _masakari_in_other_cluster %}Corosync or Pacemaker is running or enabled on {{ _masakari_in_other_cluster | join(', ') }},
      in a cluster that this role has not configured, and masakari_cluster_mode is not set. To keep that cluster, set
      masakari_cluster_mode to cluster or external. To go without one, add the line `export ANSIBLE_SKIP_TAGS=pacemaker-corosync` to
      /etc/openstack_deploy/user.rc, and follow "Leave an existing cluster" in docs/install/openstack-ansible-clusters.md.{% else %}Ansible
      reaches no compute host, so the role cannot tell whether they have a cluster. Start them, or set masakari_cluster_mode.{% endif %}
    quiet: true
  vars:
    _masakari_in_other_cluster: "{{ _masakari_answers.values() | selectattr('cluster', 'eq', 'other') | map(attribute='item') | list }}"

- name: Check the engines' access to Ceph
  when:
    - _masakari_has_ceph_key
    - inventory_hostname in _masakari_engine_hosts
  block:
    - name: Check the key of the Ceph user
      ansible.builtin.assert:
        that: masakari_ceph_fencing_key | string | trim is match('A[A-Za-z0-9+/]{37,}={0,2}$')
        fail_msg: >-
          masakari_ceph_fencing_key is no key of Ceph. Set it to what `ceph auth get-key client.fence` prints, which is one word that
          begins with A.
        quiet: true

    - name: Check that the devices for Ceph inherit no options of a BMC
      ansible.builtin.assert:
        that: not masakari_engine_fence_devices.DEFAULT | default({}) or 'agent' in masakari_engine_fence_devices.DEFAULT
        fail_msg: >-
          DEFAULT in masakari_engine_fence_devices names no agent, so the devices of masakari_ceph_fencing_key would get its options
          too. Name the agent of most hosts there, and give a device with another agent all its options.
        quiet: true

    # A fenced host stays off, and needs its device to leave the blocklist again.
    - name: Read what earlier runs knew of the hosts that are down
      ansible.builtin.command:
        argv: [cat, "{{ masakari_etc_dir }}/ceph-hosts.json"]
      register: _masakari_earlier_ceph_hosts
      changed_when: false
      failed_when: false
      check_mode: false

    - name: Check that the compute hosts use Ceph
      ansible.builtin.assert:
        that: _masakari_ceph_conf | length > 0 or _masakari_earlier_ceph_hosts.rc == 0
        fail_msg: >-
          masakari_ceph_fencing_key is set, but no compute host that Ansible reaches has a {{ _masakari_ceph_dir }}/ceph.conf that names a
          cluster. Deploy Nova with Ceph first, or remove the key.
        quiet: true

    # Once, because each use of a variable would read all hosts again.
    - name: Collect the names and addresses of the compute hosts
      ansible.builtin.set_fact:
        _masakari_ceph_records: "{{ _masakari_ceph_findings }}"

    - name: Check that no two hosts have the same address
      ansible.builtin.assert:
        that: _masakari_ceph_hosts | masakari_ceph_problems | length == 0
        fail_msg: "{{ _masakari_ceph_hosts | masakari_ceph_problems | join(' ') }}"
        quiet: true

    - name: Note the hosts that Ceph cannot fence, for the end of the run
      ansible.builtin.set_fact:
        _masakari_ceph_notices: "{{ _masakari_ceph_hosts | masakari_ceph_notices }}"

- name: Note a compute host that has no pool for its heartbeat
  ansible.builtin.set_fact:
    _masakari_ceph_notices:
      - >-
        NO POOL: the role has found no Ceph pool in the variables of Nova and Cinder, so a host writes its storage heartbeat only once
        it has had an instance in Ceph; remedy: set masakari_storage_probes, such as [rbd:volumes].
      - "{{ _masakari_ceph_notices | default([]) }}"
  when:
    - _masakari_has_ceph_key
    - inventory_hostname in _masakari_computes
    - masakari_storage_probes | select('match', 'rbd:') | list | length == 0
    - masakari_monitors_conf_overrides.storage.probes is not defined
