---
# SPDX-License-Identifier: Apache-2.0

- name: Check that the watchdog's time-outs are safe
  ansible.builtin.assert:
    that: item.holds
    fail_msg: "{{ item.otherwise }}"
    quiet: true
  loop:
    - name: cluster
      holds: "{{ masakari_cluster_mode in ['cluster', 'remote'] }}"
      otherwise: >-
        masakari_watchdog needs masakari_cluster_mode cluster or remote. In a cluster that you manage yourself, set up sbd by hand.
    # A member has no quorum and no DC while Corosync forms a new membership, which takes the token and the consensus time-out.
    - name: time-out
      holds: "{{ masakari_watchdog_timeout | int >= 5 and masakari_watchdog_timeout | int * 1000 > masakari_cluster_token_ms | int * 2.2 }}"
      otherwise: >-
        masakari_watchdog_timeout is {{ masakari_watchdog_timeout }}, so the failure of one host could reset healthy ones. Make it a
        whole number of seconds, at least 5 and more than 2.2 times masakari_cluster_token_ms.
    - name: wait
      holds: "{{ masakari_watchdog_wait | int >= 2 * masakari_watchdog_timeout | int }}"
      otherwise: >-
        masakari_watchdog_wait is {{ masakari_watchdog_wait }}, so a host could count as fenced while its instances still run.
        Make it at least twice masakari_watchdog_timeout, which is {{ masakari_watchdog_timeout }}.
    # There, sbd waits for a pacemakerd that does not exist, and feeds the watchdog meanwhile.
    - name: remote node
      holds: "{{ masakari_watchdog_disks | length > 0 or inventory_hostname in _masakari_members }}"
      otherwise: >-
        {{ inventory_hostname }} is a remote node, which sbd never resets without a disk. Set masakari_watchdog_disks.
    - name: members
      holds: "{{ masakari_watchdog_disks | length > 0 or _masakari_members | length >= 3 }}"
      otherwise: >-
        With fewer than three members, a host that is cut off keeps its quorum, and its watchdog does not reset it. Add a member, or
        set masakari_watchdog_disks.
    - name: machine
      holds: "{{ ansible_facts.virtualization_tech_guest | default([]) | intersect(['container', 'lxc', 'docker', 'podman']) | length == 0 }}"
      otherwise: >-
        {{ inventory_hostname }} is a container, where sbd would reset the machine around it. Set masakari_watchdog to false for it.
  loop_control:
    label: "{{ item.name }}"

- name: Find the watchdog device
  ansible.builtin.stat:
    path: "{{ masakari_watchdog_device }}"
    follow: true
    get_checksum: false
    get_mime: false
    get_attributes: false
  register: _masakari_watchdog_device

- name: Check that there is a watchdog
  ansible.builtin.assert:
    that: _masakari_watchdog_device.stat.ischr | default(false) and masakari_watchdog_device != '/dev/null'
    fail_msg: >-
      {{ masakari_watchdog_device }} of {{ inventory_hostname }} is not a watchdog device. Load the driver of its watchdog at boot, such
      as iTCO_wdt or ipmi_watchdog, or correct masakari_watchdog_device.
    quiet: true
