---
# SPDX-License-Identifier: Apache-2.0
#
# A cluster of control hosts, for masakari_cluster_mode: remote.

- name: Make the cluster of control hosts
  hosts: masakari_engine
  gather_facts: true
  user: root
  pre_tasks:
    # OpenStack-Ansible keeps only the least of facts.
    - name: Gather the addresses of the hosts
      ansible.builtin.setup:
        gather_subset: "!all,network"
  roles:
    - role: pacemaker_corosync
      vars:
        pacemaker_corosync_group: masakari_engine
        pacemaker_corosync_ring_interface: "{{ masakari_monitor_corosync_multicast_interface | default('br-mgmt') }}"
