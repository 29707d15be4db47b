---
# SPDX-License-Identifier: Apache-2.0
# Stand-in for openstack.osa.service_setup: the variables that the role os_masakari hands over.

- name: Make the service, its user and its endpoints
  ansible.builtin.command:
    argv:
      - "{{ _service_setup_host_python_interpreter }}"
      - "{{ role_path }}/files/keystone.py"
    stdin: "{{ _wanted | to_json }}"
  delegate_to: "{{ _service_setup_host }}"
  register: _made
  changed_when: _made.stdout | default('') | length > 0
  environment:
    no_proxy: "{{ control_address }}"  # a real Keystone is behind the load balancer, which is exempt
  no_log: true
  vars:
    _wanted:
      project: "{{ _service_project_name }}"
      new_project: "{{ _project_name | default('') }}"
      region: "{{ _service_region | default('RegionOne') }}"
      catalog: "{{ _service_catalog | default([]) }}"
      users: "{{ _service_users }}"
      endpoints: "{{ _service_endpoints | default([]) }}"
      update_password: "{{ service_update_password | default(false) }}"
