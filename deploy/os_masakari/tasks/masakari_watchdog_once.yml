---
# SPDX-License-Identifier: Apache-2.0
#
# Pacemaker takes a lost host for reset without checking, so it is told only of hosts where sbd is seen to run.

- name: Read the time-out of the running sbd on each host
  ansible.builtin.shell:
    cmd: "{{ _masakari_sbd_is_current }} && sed -n 's/^SBD_WATCHDOG_TIMEOUT=//p' {{ _masakari_sbd_settings }}"
  register: _masakari_sbd_timeouts
  changed_when: false
  failed_when: false
  ignore_unreachable: true
  check_mode: false
  delegate_to: "{{ item }}"
  loop: "{{ _masakari_watchdog_hosts | reject('in', _masakari_nameless) }}"

- name: Enable watchdog fencing in Pacemaker
  vars:
    _masakari_armed: >-
      {%- set names = [] -%}
      {%- for one in _masakari_sbd_timeouts.results if 0 < 2 * one.stdout | default(0) | int <= masakari_watchdog_wait | int -%}
      {%-   set _ = names.append(hostvars[one.item].ansible_facts.nodename) -%}
      {%- endfor -%}
      {{ names | sort }}
    _masakari_has_disks: "{{ masakari_watchdog_disks | length > 0 }}"
    _masakari_watchdog_id: "{{ _masakari_has_disks | bool | ternary('sbd', 'watchdog') }}"
    # The "off" of fence_sbd does not wait if an earlier message is still on the disk; its "reboot" always does.
    _masakari_disk_parameters:
      devices: "{{ masakari_watchdog_disks | join(',') }}"
      power_timeout: "{{ masakari_watchdog_wait | int + 10 }}"
      pcmk_off_action: reboot
      pcmk_off_timeout: "{{ masakari_watchdog_wait | int + 30 }}"
      pcmk_reboot_timeout: "{{ masakari_watchdog_wait | int + 30 }}"
  block:
    # An empty list of hosts would mean all hosts to Pacemaker.
    - name: Check that sbd runs on some host
      ansible.builtin.assert:
        that: _masakari_armed | length > 0 or ansible_check_mode
        fail_msg: sbd does not run with the role's settings on any host with masakari_watchdog. See journalctl -u sbd -u sbd_remote there.
        quiet: true

    - name: Set the watchdog as a fence device, and as the level after a host's own device
      masakari_pacemaker:
        resources:
          - id: "{{ _masakari_watchdog_id }}"
            agent: stonith:fence_{{ _masakari_watchdog_id }}
            meta:
              failure-timeout: 60s
            parameters: >-
              {{ _masakari_has_disks | bool | ternary(_masakari_disk_parameters, {}) | combine({'pcmk_host_list': _masakari_armed | join(' ')}) }}
        levels: >-
          {%- set levels = {} -%}
          {%- for name in _masakari_fence_devices | map('first') | select('in', _masakari_armed) -%}
          {%-   set _ = levels.update({name: ['fence-' ~ name, _masakari_watchdog_id]}) -%}
          {%- endfor -%}
          {{ levels }}
        # Pacemaker's default time-out for a fencing is 60 s.
        properties: >-
          {{
            {'stonith-enabled': true, 'stonith-watchdog-timeout': _masakari_has_disks | bool | ternary(0, masakari_watchdog_wait | int)}
              | combine((masakari_watchdog_wait | int > 30) | ternary({'stonith-timeout': masakari_watchdog_wait | int + 30}, {}))
          }}
      delegate_to: "{{ _masakari_live_member }}"
      when: _masakari_armed | length > 0
