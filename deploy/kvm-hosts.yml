---
# SPDX-License-Identifier: Apache-2.0
#
# Sets up the hosts of the inventory group `kvm`, so that they recover one another without OpenStack. See docs/install/libvirt.md.

# Ansible itself only warns of a play without hosts.
- name: Check the inventory
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Fail if the inventory has no KVM hosts
      ansible.builtin.fail:
        msg: "The inventory has no hosts in the group kvm. Write one as docs/install/libvirt.md shows, and name it with -i."
      when: groups['kvm'] | default([]) | length == 0

- name: Set up KVM hosts that recover one another
  hosts: kvm
  gather_facts: false
  any_errors_fatal: true
  vars:
    # For the tasks that this playbook shares with the role os_masakari.
    masakari_install_method: distro
    masakari_package_state: present
    masakari_cluster_group: kvm
    _masakari_monitor_group_name: kvm
  roles:
    - masakari_kvm
