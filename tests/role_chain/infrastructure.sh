#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# infrastructure.sh ADDRESS VIP MAILDIR: gives a booted host a certificate authority, and MariaDB and RabbitMQ with TLS, which is
# OpenStack-Ansible's default. They share the certificate /etc/ssl/site.pem with HAProxy. A mail server puts all mail into MAILDIR.
set -eu
address=$1 vip=$2 maildir=$3
pki=/etc/openstack_deploy/pki
pem=/etc/ssl/site.pem

ip address add "$vip/24" dev br-mgmt

mkdir -p "$pki"
request() { openssl req -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes "$@"; }
request -x509 -keyout "$pki/ca.key" -out "$pki/ca.pem" -subj '/CN=test authority' -addext keyUsage=critical,keyCertSign,cRLSign
request -keyout "$pki/site.key" -subj "/CN=$vip" -addext "subjectAltName=IP:$vip,IP:$address" |
    openssl x509 -req -CA "$pki/ca.pem" -CAkey "$pki/ca.key" -copy_extensions copy -out "$pki/site.crt"
cat "$pki/site.crt" "$pki/site.key" >"$pem"

cat >/etc/rabbitmq/rabbitmq.conf <<EOF
listeners.tcp = none
listeners.ssl.default = $address:5671
ssl_options.certfile = $pem
ssl_options.keyfile = $pem
ssl_options.verify = verify_none
EOF
cat >/etc/mysql/mariadb.conf.d/99-site.cnf <<EOF
[mysqld]
bind-address = $vip
skip-name-resolve
ssl-cert = $pem
ssl-key = $pem
innodb-flush-log-at-trx-commit = 0
EOF
systemctl start mariadb rabbitmq-server
systemd-run --unit=smtp python3 -m aiosmtpd --nosetuid --listen "$address:25" --class aiosmtpd.handlers.Mailbox "$maildir"

mariadb --skip-ssl --execute "GRANT ALL ON *.* TO admin@'%' IDENTIFIED BY 'admin-secret' WITH GRANT OPTION"
cat >"$HOME/.my.cnf" <<EOF
[client]
user = admin
password = admin-secret
EOF
