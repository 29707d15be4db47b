---
# SPDX-License-Identifier: Apache-2.0
#
# What the integrated repository and user_secrets.yml set, for the hosts of test_role.py.
control_address: 10.99.0.1
external_lb_vip_address: 10.99.0.100
internal_lb_vip_address: 10.99.0.100
masakari_service_proto: https
openstack_service_backend_ssl: true
management_address: "{{ address }}"
openstack_service_bind_address: "{{ management_address }}"
openstack_db_setup_python_interpreter: /usr/bin/python3
openstack_service_setup_host_python_interpreter: /usr/bin/python3
install_method: source
package_state: present
venv_tag: 31.0.0
service_region: RegionOne
galera_address: "{{ control_address }}"
oslomsg_rpc_servers: "{{ control_address }}"
memcached_servers: "{{ control_address }}:11211"
memcached_encryption_key: 2d5f0a6c9b
haproxy_socket: /run/haproxy/admin.sock
keystone_service_adminuri: "http://{{ control_address }}:5000"
keystone_service_internaluri: "http://{{ control_address }}:5000"
keystone_service_adminuri_insecure: false
masakari_git_repo: https://opendev.org/openstack/masakari
masakari_git_install_branch: 950cbd92e5e4e06b2be3b29ba020f5af22e9341d
masakari_service_password: 5ec4e7-5e4v1ce
masakari_container_mysql_password: 5ec4e7-da7aba5e
masakari_oslomsg_rpc_password: 5ec4e7-b40ke4
masakari_monitor_corosync_multicast_interface: host0
container_cidr: 10.99.0.0/24
masakari_canary: {image: cirros, flavor: m1.tiny}
# As in the sample user_variables.yml: the load balancer is exempt, Masakari's hosts are not. Nothing listens at
# the proxy's address, so a request through it fails.
deployment_environment_variables:
  http_proxy: http://127.0.0.1:3128
  https_proxy: http://127.0.0.1:3128
  no_proxy: "localhost,127.0.0.1,{{ internal_lb_vip_address }}"
