---
# SPDX-License-Identifier: Apache-2.0
#
# The end of a run. One host does this for all, also for those that the run has left out.

# Both commands run as root, who may ask Pacemaker where the control hosts are its members.
- name: Ask Masakari which hosts it protects
  vars:
    _masakari_status: "{{ [masakari_bin ~ '/masakari-status'] + masakari_config_options | split }}"
    _masakari_expected: >-
      {%- set names = [] -%}
      {%- for host, name in _masakari_compute_names.items() -%}
      {%-   set _ = names.append(name or host) -%}
      {%- endfor -%}
      {{ names }}
    _masakari_unfenceable: "{{ ansible_play_hosts_all | map('extract', hostvars, '_masakari_mute') | map('default', []) | flatten }}"
  block:
    - name: Wait until the monitors of all hosts have checked in
      ansible.builtin.command:
        argv: "{{ _masakari_status + ['hosts', '--stored', '--json'] }}"
      delegate_to: "{{ _masakari_control_host }}"
      ignore_unreachable: true
      register: _masakari_hosts
      until: not _masakari_hosts | masakari_awaits_check_ins(ansible_play_hosts) or _masakari_hosts.attempts | default(1) >= 12
      retries: 12
      delay: 5
      changed_when: false
      failed_when: false

    - name: Check each part of the protection
      ansible.builtin.command:
        argv: "{{ _masakari_doctor + ['--json'] }}"
      delegate_to: "{{ _masakari_control_host }}"
      ignore_unreachable: true
      register: _masakari_links
      until: not _masakari_links | masakari_is_settling or _masakari_links.attempts | default(1) >= 4
      retries: 4
      delay: 15
      changed_when: false
      failed_when: false

    - name: Compare that with the inventory
      ansible.builtin.set_fact:
        _masakari_unprotected: "{{ _masakari_expected | masakari_unprotected(_masakari_hosts, _masakari_links, _masakari_unfenceable) }}"
        _masakari_unfenced: "{{ _masakari_hosts | masakari_unfenced(_masakari_links, _masakari_unfenceable) if masakari_require_fencing | bool else [] }}"

- name: Say what the heartbeat and the blocklist still need
  ansible.builtin.debug:
    msg: "{{ _masakari_notices }}"
  vars:
    _masakari_notices: "{{ ansible_play_hosts_all | map('extract', hostvars, '_masakari_ceph_notices') | map('default', []) | flatten | unique }}"
  when: _masakari_notices | length > 0

- name: Report the protection of the hosts
  ansible.builtin.debug:
    msg: "{{ _masakari_unprotected | default('All hosts are protected.', true) }}"
  when: (not masakari_require_protection | bool if _masakari_unprotected else not _masakari_unfenced)

- name: Fail because a host cannot be fenced, or nobody would be told
  ansible.builtin.fail:
    msg: >-
      {{ (_masakari_unfenced + _masakari_untold) | join(' ') }} The services are deployed. To accept this, set
      {{ ((['masakari_require_fencing'] if _masakari_unfenced else []) + (['masakari_require_alerts'] if _masakari_untold else [])) | join(' and ') }}
      to false.
  when: (_masakari_unfenced + _masakari_untold) | length > 0

- name: Fail because hosts are not protected
  ansible.builtin.fail:
    msg: "{{ _masakari_unprotected | join(' ') }} This fails the run because masakari_require_protection is true."
  when: _masakari_unprotected | length > 0 and masakari_require_protection | bool
