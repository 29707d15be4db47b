---
# SPDX-License-Identifier: Apache-2.0

# The checks have refused any other cluster.
- name: Discard the cluster of one host that Debian's packages start  # noqa: command-instead-of-module
  ansible.builtin.shell:
    cmd: systemctl stop pacemaker corosync && rm -f /var/lib/pacemaker/cib/*
  changed_when: true
  when: _masakari_kvm_survey.cluster.name != 'kvm'

- name: Install the key of Corosync
  ansible.builtin.copy:
    src: "{{ _masakari_kvm_keys }}/authkey"
    remote_src: true
    dest: /etc/corosync/authkey
    mode: "0400"
  diff: false

- name: Write the configuration of Corosync
  ansible.builtin.template:
    src: "{{ role_path }}/../os_masakari/templates/corosync.conf.j2"
    dest: /etc/corosync/corosync.conf
    mode: "0644"
  vars:
    _masakari_corosync_header: "{{ _masakari_kvm_header }}"
    _masakari_member_addresses: "{{ _masakari_kvm_site.addresses }}"
    _masakari_member_ids: "{{ _masakari_kvm_site.node_ids }}"

# Corosync talks only to members that its configuration has. One command is for all members.
- name: Announce new hosts to the members
  ansible.builtin.command:
    cmd: corosync-cfgtool -R
  changed_when: _masakari_kvm_site.members | sort != _masakari_kvm_hosts | sort
  when: inventory_hostname in _masakari_kvm_site.members[:1]

- name: Start Corosync and Pacemaker
  ansible.builtin.script:
    cmd: apply.sh {{ item }}
  loop: [corosync, pacemaker]
  register: _masakari_kvm_applied
  changed_when: "'changed:' in _masakari_kvm_applied.stdout"

- name: Set up the watchdog
  ansible.builtin.include_role:
    name: os_masakari
    tasks_from: masakari_watchdog.yml
  when: masakari_watchdog | bool

- name: Give Pacemaker the fence devices
  ansible.builtin.include_role:
    name: os_masakari
    tasks_from: masakari_cluster_once.yml
  when: _masakari_is_last_of_cluster
