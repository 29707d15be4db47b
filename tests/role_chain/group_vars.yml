---
# SPDX-License-Identifier: Apache-2.0
#
# What the inventory of OpenStack-Ansible sets for all hosts.
ansible_python_interpreter: /usr/bin/python3
management_address: "{{ ansible_host }}"
container_cidr: 10.99.0.0/24
external_lb_vip_address: "{{ internal_lb_vip_address }}"
openstack_service_bind_address: "{{ management_address }}"
openstack_service_publicuri_proto: https
package_state: present
venv_tag: "{{ openstack_release }}"
galera_address: "{{ internal_lb_vip_address }}"
galera_use_ssl: true
oslomsg_rpc_servers: "{{ hostvars[groups['rabbitmq_all'][0]].management_address }}"
oslomsg_rpc_port: 5671
oslomsg_rpc_use_ssl: true
masakari_monitor_corosync_multicast_interface: br-mgmt
# For the stand-ins.
control_address: 127.0.0.1
haproxy_socket: /run/haproxy.stat
