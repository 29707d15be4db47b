---
# SPDX-License-Identifier: Apache-2.0
#
# A program is restarted when something changed that it reads: itself, its unit, its configuration. What it reads again by
# itself (policy.yaml, process_list.yaml, its certificate) restarts nothing.
#
# One that does not start again fails the run a little later, where masakari_start.yml says why.

# A run that fails halfway still has its handlers run. A unit that it has not written yet may be that of a Python service,
# which the operator has stopped for this run.
- name: Find the units that start masakari-c
  ansible.builtin.find:
    paths: /etc/systemd/system
    patterns: "{{ _masakari_here | map('extract', masakari_services, 'service_name') | map('regex_replace', '$', '.service') }}"
    contains: X-Program *= *masakari-c
  register: _masakari_our_units
  when: _masakari_here | length > 0
  listen: &any_change
    - venv changed
    - cert installed
    - masakari programs changed
    - masakari.conf changed
    - masakarimonitors.conf changed
    - masakari-api unit changed
    - masakari-engine unit changed
    - masakari-hostmonitor unit changed
    - masakari-instancemonitor unit changed
    - masakari-introspectiveinstancemonitor unit changed
    - masakari-processmonitor unit changed

- name: Find out whether new programs are not ready to start
  ansible.builtin.stat:
    path: "{{ _masakari_restart_due }}"
  register: _masakari_not_ready
  listen: *any_change

- name: Restart masakari-api
  ansible.builtin.systemd_service:
    name: "{{ masakari_services['masakari-api']['service_name'] }}"
    state: restarted
    daemon_reload: true
  failed_when: false
  when: "'masakari-api' in _masakari_restartable"
  listen:
    - venv changed
    - masakari programs changed
    - masakari.conf changed
    - masakari-api unit changed

# It finds a new certificate within seconds, but nobody should have to wait for that.
- name: Reload the certificate of masakari-api
  ansible.builtin.systemd_service:
    name: "{{ masakari_services['masakari-api']['service_name'] }}"
    state: reloaded
  failed_when: false
  when: "'masakari-api' in _masakari_restartable"
  listen: cert installed

- name: Restart masakari-engine
  ansible.builtin.systemd_service:
    name: "{{ masakari_services['masakari-engine']['service_name'] }}"
    state: restarted
    daemon_reload: true
  failed_when: false
  when: "'masakari-engine' in _masakari_restartable"
  listen:
    - venv changed
    - masakari programs changed
    - masakari.conf changed
    - masakari-engine unit changed

- name: Restart masakari-hostmonitor
  ansible.builtin.systemd_service:
    name: "{{ masakari_services['masakari-hostmonitor']['service_name'] }}"
    state: restarted
    daemon_reload: true
  failed_when: false
  when: "'masakari-hostmonitor' in _masakari_restartable"
  listen:
    - venv changed
    - masakari programs changed
    - masakarimonitors.conf changed
    - masakari-hostmonitor unit changed

- name: Restart masakari-instancemonitor
  ansible.builtin.systemd_service:
    name: "{{ masakari_services['masakari-instancemonitor']['service_name'] }}"
    state: restarted
    daemon_reload: true
  failed_when: false
  when: "'masakari-instancemonitor' in _masakari_restartable"
  listen:
    - venv changed
    - masakari programs changed
    - masakarimonitors.conf changed
    - masakari-instancemonitor unit changed

- name: Restart masakari-introspectiveinstancemonitor
  ansible.builtin.systemd_service:
    name: "{{ masakari_services['masakari-introspectiveinstancemonitor']['service_name'] }}"
    state: restarted
    daemon_reload: true
  failed_when: false
  when: "'masakari-introspectiveinstancemonitor' in _masakari_restartable"
  listen:
    - venv changed
    - masakari programs changed
    - masakarimonitors.conf changed
    - masakari-introspectiveinstancemonitor unit changed

- name: Restart masakari-processmonitor
  ansible.builtin.systemd_service:
    name: "{{ masakari_services['masakari-processmonitor']['service_name'] }}"
    state: restarted
    daemon_reload: true
  failed_when: false
  when: "'masakari-processmonitor' in _masakari_restartable"
  listen:
    - venv changed
    - masakari programs changed
    - masakarimonitors.conf changed
    - masakari-processmonitor unit changed
