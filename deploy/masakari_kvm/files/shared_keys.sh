#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# shared_keys.sh DIRECTORY: creates those of the keys that all hosts share which are missing there.
set -eu
umask 077
mkdir -p "$1"
cd "$1"

# create FILE COMMAND...: the file gets its name only when it is complete.
create() {
    file=$1
    shift
    [ ! -s "$file" ] || return 0
    "$@" >"$file.new"
    mv "$file.new" "$file"
    echo "created $file"
}

create authkey head -c 256 /dev/urandom
create database-password openssl rand -hex 16
create ca.key openssl genrsa 3072
# The authority outlasts the certificates of the hosts, which are renewed.
create ca.pem openssl req -x509 -key ca.key -days 36500 -subj "/CN=KVM hosts" -addext keyUsage=keyCertSign
