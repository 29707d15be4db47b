---
# SPDX-License-Identifier: Apache-2.0
#
# Starts sbd on one host. Pacemaker relies on it only later, in masakari_watchdog_once.yml.

# With a disk, the members need the programs too: they write the message for a remote node.
- name: Install sbd
  ansible.builtin.package:
    name: "{{ masakari_watchdog_packages }}"
    state: "{{ masakari_package_state }}"
  register: _masakari_sbd_package
  when: masakari_watchdog_packages | length > 0

- name: Keep sbd from starting on a member without a watchdog
  ansible.builtin.systemd_service:
    name: sbd
    enabled: false
  when:
    - inventory_hostname not in _masakari_watchdog_hosts
    - _masakari_sbd_package is changed
    - not ansible_check_mode

- name: Set up sbd
  when: inventory_hostname in _masakari_watchdog_hosts
  vars:
    _masakari_is_member: "{{ inventory_hostname in _masakari_members }}"
    _masakari_sbd_unit: "{{ _masakari_is_member | bool | ternary('sbd', 'sbd_remote') }}"
  block:
    - name: Read the time-outs on the disks
      ansible.builtin.command:
        argv: [sbd, -d, "{{ item }}", dump]
      register: _masakari_sbd_headers
      changed_when: false
      failed_when: false
      loop: "{{ masakari_watchdog_disks }}"

    # The role initializes no disk: a mistyped name would destroy data.
    - name: Check the disks
      ansible.builtin.assert:
        that:
          - item.stdout | default('') is search('Timeout \(watchdog\) *. ' ~ masakari_watchdog_timeout ~ '\n')
          - item.stdout | default('') is search('Timeout \(msgwait\) *. ' ~ masakari_watchdog_wait ~ '\n')
        fail_msg: >-
          {{ item.item }} is not a disk of sbd with the time-outs of masakari_watchdog_timeout and masakari_watchdog_wait. If it holds
          nothing that you need, run on one host:
          sbd -d {{ item.item | quote }} -1 {{ masakari_watchdog_timeout }} -4 {{ masakari_watchdog_wait }} create
        quiet: true
      loop: "{{ _masakari_sbd_headers.results }}"
      loop_control:
        label: "{{ item.item }}"
      when: not ansible_check_mode

    - name: Write the settings of sbd
      ansible.builtin.template:
        src: sbd.j2
        dest: "{{ _masakari_sbd_settings }}"
        owner: root
        group: root
        mode: "0644"

    # Debian's package enables the unit without telling systemd, which would then start the cluster without sbd.
    - name: Start sbd with the cluster
      ansible.builtin.systemd_service:
        name: "{{ _masakari_sbd_unit }}"
        enabled: true
        daemon_reload: true
      when: not ansible_check_mode

    # By the files, and not by what this run has changed, so that a run that was interrupted is completed by the next one.
    - name: Check whether sbd runs with these settings  # noqa: command-instead-of-shell
      ansible.builtin.shell:
        cmd: "{{ _masakari_sbd_is_current }}"
      register: _masakari_sbd_current
      changed_when: false
      failed_when: false
      check_mode: false

    # Pacemaker would refuse to start with a time-out of sbd that is longer than its own wait.
    - name: Stop relying on the watchdogs while their settings change
      masakari_pacemaker:
        properties:
          stonith-watchdog-timeout: 0
      throttle: 1
      when: _masakari_sbd_current.rc == 2

    # sbd starts only together with the cluster. A host that leaves in good order is not fenced, and its instances keep running. The
    # next host waits until this one is back, so that the others keep their quorum.
    - name: Restart the cluster on this host  # noqa: risky-shell-pipe
      ansible.builtin.shell:
        cmd: |
          set -e
          systemctl stop {{ _masakari_is_member | bool | ternary('pacemaker corosync', 'pacemaker_remote') }}
          systemctl start {{ _masakari_is_member | bool | ternary('pacemaker', 'pacemaker_remote') }}
          for attempt in $(seq 90); do
              crm_mon --output-as=xml --include=none,nodes | grep -F {{ ('<node name="' ~ ansible_facts.nodename ~ '" ') | quote }} |
                  grep -q 'online="true".* pending="false"' && exit 0
              sleep 2
          done
          echo "the host has not joined the cluster again within three minutes" >&2
          exit 1
      changed_when: true
      throttle: 1
      any_errors_fatal: true
      when: _masakari_sbd_current.rc != 0
