---
# SPDX-License-Identifier: Apache-2.0
#
# Runs the checks of os_masakari on all hosts, and deploys nothing. The playbook openstack.osa.masakari reaches the same checks only
# after it has built a cluster and taken an API out of HAProxy.

- name: Check the inventory
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Check that Masakari has hosts
      ansible.builtin.assert:
        that: groups[item.group] | default([]) | length > 0
        fail_msg: >-
          The group {{ item.group }} has no host. Name the hosts under {{ item.key }}, with the hyphen, in
          /etc/openstack_deploy/conf.d/masakari.yml.
        quiet: true
      loop:
        - {group: masakari_api, key: masakari-infra_hosts}
        - {group: masakari_monitor, key: masakari-monitor_hosts}

- name: Check the variables and the hosts
  hosts: masakari_all
  gather_facts: true
  gather_subset: ["!all", min]
  user: root
  vars:
    _masakari_is_preflight: true
    # As in the cluster play, where only user_variables.yml can override it, and no variable of a group.
    pacemaker_corosync_install: true
  tasks:
    - name: Read the variables of os_masakari
      ansible.builtin.import_role:
        name: os_masakari
        tasks_from: masakari_variables.yml

    - name: Run the checks of os_masakari
      ansible.builtin.import_role:
        name: os_masakari
        tasks_from: masakari_check.yml
  environment: "{{ deployment_environment_variables | default({}) }}"
