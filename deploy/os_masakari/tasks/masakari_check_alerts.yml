---
# SPDX-License-Identifier: Apache-2.0

- name: Check that the alert program exists
  ansible.builtin.assert:
    that: masakari_alerts_program in _masakari_shipped_alerts or (masakari_alerts_program is abs and masakari_alerts_program is file)
    fail_msg: >-
      masakari_alerts_program is {{ masakari_alerts_program }}: set it to mail, webhook, or the absolute path of a file on the
      deployment host
    quiet: true
  when: _masakari_has_alerts | bool

- name: Check that the alert program has a receiver
  ansible.builtin.assert:
    that: _masakari_shipped_alerts[masakari_alerts_program] in masakari_alerts_settings
    fail_msg: >-
      masakari_alerts_program is {{ masakari_alerts_program }}, which would tell nobody: add the key
      "{{ _masakari_shipped_alerts[masakari_alerts_program] }}" to masakari_alerts_settings
    quiet: true
  when:
    - _masakari_has_alerts | bool
    - masakari_alerts_program in _masakari_shipped_alerts

- name: Check the ports of the metrics
  ansible.builtin.assert:
    that: masakari_metrics_ports | difference(['api', 'engine'] + _masakari_all_monitors) | length == 0
    fail_msg: >-
      masakari_metrics_ports has {{ masakari_metrics_ports | difference(['api', 'engine'] + _masakari_all_monitors) | join(', ') }};
      known are api, engine, {{ _masakari_all_monitors | join(', ') }}
    quiet: true
