---
# SPDX-License-Identifier: Apache-2.0

- name: Give the engine its alert program
  ansible.builtin.include_role:
    name: os_masakari
    tasks_from: masakari_alerts.yml
  when: masakari_alerts_program | length > 0

- name: Read the password of the database
  ansible.builtin.slurp:
    src: "{{ _masakari_kvm_keys }}/database-password"
  register: _masakari_kvm_password
  no_log: true

- name: Write masakari.conf
  ansible.builtin.include_tasks: configuration.yml
  vars:
    _masakari_kvm_file: "{{ masakari_etc_dir }}/masakari.conf"
    _masakari_kvm_sections: "{{ _masakari_kvm_control_conf }}"
    _masakari_kvm_overrides: masakari_masakari_conf_overrides
    _masakari_kvm_readers: masakari-api masakari-engine

# It prints nothing. After an upgrade the packages have run it already.
- name: Create the tables
  ansible.builtin.command:
    cmd: runuser -u masakari -- masakari-manage db sync
  run_once: true
  changed_when: false

- name: Let the API outlast the instance monitor, which reports a shutdown of its host
  ansible.builtin.include_tasks: drop_in.yml
  vars:
    _masakari_kvm_drop_in: masakari-instancemonitor.service.d/api.conf
    _masakari_kvm_settings:
      Unit: {After: masakari-api.service}

# The engines have to know the URI of a new host before it is in the segment.
- name: Start the APIs and the engines, one after the other
  ansible.builtin.include_tasks: in_turn.yml
  vars:
    _masakari_kvm_turn: "{{ _masakari_kvm_step.0 }}"
    _masakari_kvm_service: "{{ _masakari_kvm_step.1 }} {{ masakari_etc_dir }}/masakari.conf /etc/pki/libvirt/clientcert.pem"
  loop: "{{ _masakari_kvm_hosts | product(['masakari-api', 'masakari-engine']) | list }}"
  loop_control:
    loop_var: _masakari_kvm_step

- name: Put each host into the segment, and give its monitors a token
  ansible.builtin.script:
    cmd: register.sh {{ inventory_hostname | quote }} {{ masakari_monitor_etc_dir }}/token
  throttle: 1
  register: _masakari_kvm_registered
  changed_when: "'changed:' in _masakari_kvm_registered.stdout"

- name: Write masakarimonitors.conf
  ansible.builtin.include_tasks: configuration.yml
  vars:
    _masakari_kvm_file: "{{ masakari_monitor_etc_dir }}/masakarimonitors.conf"
    _masakari_kvm_sections: "{{ _masakari_kvm_monitors_conf }}"
    _masakari_kvm_overrides: masakari_monitors_conf_overrides
    _masakari_kvm_readers: "{{ _masakari_kvm_monitors | join(' ') }}"

- name: Start the monitors
  ansible.builtin.script:
    cmd: apply.sh {{ item }} {{ masakari_monitor_etc_dir }}/masakarimonitors.conf
  loop: "{{ _masakari_kvm_monitors }}"
  register: _masakari_kvm_applied
  changed_when: "'changed:' in _masakari_kvm_applied.stdout"
