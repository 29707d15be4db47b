---
# SPDX-License-Identifier: Apache-2.0
security:
  - The monitors get the Keystone account ``masakari-monitors``, which can only report, in place of the administrator ``masakari``. A run
    of the playbook moves them to it. Afterwards change ``masakari_service_password``, which was on every compute host.
  - The services verify RabbitMQ's certificate, by default with the authorities that the site has added to the system.
upgrade:
  - "``masakari_monitor_service_password`` is optional. Without it, the role generates a password and keeps it in Keystone. With users in
    LDAP, create the account yourself and set that variable."
  - If the control hosts do not trust the authority of RabbitMQ's certificate, the run stops and leaves the services as they are. Set
    ``masakari_oslomsg_rpc_ssl_ca_file``, or ``masakari_oslomsg_ssl_verify`` to false.
