#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# host_keys.sh DIRECTORY NAME: gives this host one certificate, which it uses as a server and as a client, and puts the keys where
# libvirt and Galera read them. DIRECTORY has the shared keys.
set -eu
cd "$1"
name=$2
renew_seconds=$((60 * 86400)) # doctor warns 30 days before a certificate expires

if ! openssl verify -CAfile ca.pem -verify_hostname "$name" -attime $(($(date +%s) + renew_seconds)) host.pem >/dev/null 2>&1; then
    (
        umask 077
        rm -f host.pem
        openssl req -x509 -newkey rsa:3072 -nodes -days 3650 -subj "/CN=$name" -CA ca.pem -CAkey ca.key -keyout host.key \
            -out host.new -addext "subjectAltName=DNS:$name" -addext basicConstraints=CA:FALSE \
            -addext keyUsage=digitalSignature,keyEncipherment -addext extendedKeyUsage=serverAuth,clientAuth
        mv host.new host.pem
    )
fi

# put FILE GROUP MODE PATH: an unchanged file keeps its time, so that apply.sh restarts nothing.
put() {
    if ! cmp -s "$1" "$4" || [ "$(stat --format '%G %a' "$4")" != "$2 $3" ]; then
        install -D -g "$2" -m "$3" "$1" "$4"
        echo "installed $4"
    fi
}

put ca.pem root 644 /etc/pki/CA/cacert.pem
for role in server client; do
    put host.pem root 644 "/etc/pki/libvirt/${role}cert.pem"
    put host.key masakari 640 "/etc/pki/libvirt/private/${role}key.pem" # the engine is a client
done
put host.key mysql 640 /etc/mysql/galera.key
