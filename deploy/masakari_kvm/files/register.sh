#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# register.sh HOST FILE: adds this host to the segment kvm unless it is in a segment, and makes sure that FILE has a valid token.
set -eu
host=$1 file=$2

if ! masakari-status hosts --stored "$host" >/dev/null 2>&1; then
    # If this fails for another reason than that the segment exists, so does the next command.
    masakari-manage segment add kvm 2>/dev/null || true
    masakari-manage host add "$host" --segment kvm --type KVM
    echo "changed: added $host"
fi
if [ ! -s "$file" ] || ! masakari-manage token check <"$file" >/dev/null 2>&1; then
    # A host that was installed anew has lost its token.
    masakari-manage token revoke "monitors-$host" 2>/dev/null || true
    install -g masakari -m 0640 /dev/null "$file"
    masakari-manage token create "monitors-$host" --role monitor --host "$host" --output "$file"
    echo "changed: created a token"
fi
