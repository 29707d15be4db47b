---
# SPDX-License-Identifier: Apache-2.0
#
# With _masakari_conf_suffix, masakarimonitors.conf is written beside the one in use.

- name: Write and validate masakarimonitors.conf
  when:
    - _masakari_is_monitor
    - not _masakari_is_new_in_check
  block:
    - name: Write masakarimonitors.conf
      openstack.config_template.config_template:
        src: masakarimonitors.conf.j2
        dest: "{{ masakari_monitor_etc_dir }}/masakarimonitors.conf{{ _masakari_conf_suffix | default('') }}"
        owner: root
        group: "{{ masakari_system_group_name }}"
        mode: "0640"
        config_type: ini
        config_overrides: "{{ masakari_monitors_conf_overrides }}"
        validate: "{{ _masakari_check_monitors }}"
      environment: "{{ _masakari_without_proxy }}"
      diff: false
      notify: masakarimonitors.conf changed

  rescue:
    - name: Report the errors in masakarimonitors.conf
      ansible.builtin.fail:
        msg: >-
          {{ masakari_monitor_etc_dir }}/masakarimonitors.conf stays as it is, and so do the services:
          {{ (ansible_failed_result.stderr | default(ansible_failed_result.msg, true)).splitlines() | last }}.
          If a service is down, start it. Otherwise correct the password in user_secrets.yml, or the variable that sets the option, such as
          masakari_monitors_conf_overrides. Then run the playbook again.
      when: ansible_failed_result is defined  # any_errors_fatal brings the other hosts here too
