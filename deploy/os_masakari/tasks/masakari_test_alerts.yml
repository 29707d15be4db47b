---
# SPDX-License-Identifier: Apache-2.0
#
# A failure ends the run only in masakari_protection.yml, so that a wrong mail server leaves no host without its monitors.

- name: Send a test message, if the alert program or its settings are new
  ansible.builtin.command:
    argv:
      - sh
      - -c
      - "{{ lookup('ansible.builtin.file', 'test_alerts.sh') }}"
      - test_alerts.sh
      - "{{ masakari_etc_dir }}/alert"
      - "{{ masakari_system_user_name }}"
      - "{{ masakari_alerts_timeout }}"
  register: _masakari_alert_test
  changed_when: _masakari_alert_test.stdout == 'sent'
  failed_when: false
  when:
    - masakari_require_alerts | bool
    - masakari_alerts_program | length > 0
    - not ansible_check_mode
