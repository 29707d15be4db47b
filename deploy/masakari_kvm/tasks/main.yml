---
# SPDX-License-Identifier: Apache-2.0

- name: Check the inventory and the hosts
  ansible.builtin.import_tasks: check.yml

# The later tasks need the programs that the earlier ones install, so they cannot be simulated.
- name: End a run with --check
  ansible.builtin.meta: end_play
  when: ansible_check_mode

- name: Install the packages
  ansible.builtin.import_tasks: packages.yml

- name: Create the keys
  ansible.builtin.import_tasks: keys.yml

- name: Configure libvirt
  ansible.builtin.import_tasks: libvirt.yml

- name: Replicate the database
  ansible.builtin.import_tasks: database.yml

- name: Form the cluster
  ansible.builtin.include_tasks: cluster.yml
  when: _masakari_kvm_has_cluster

- name: Give the engines the fence devices
  ansible.builtin.include_tasks: fencing.yml
  when: not _masakari_kvm_has_cluster

- name: Configure and start Masakari
  ansible.builtin.import_tasks: masakari.yml

- name: Check the result
  ansible.builtin.import_tasks: doctor.yml
