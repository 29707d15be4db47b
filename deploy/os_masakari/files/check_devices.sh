#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# check_devices.sh FILE BIN: whether the engine in the directory BIN would start with a new file of fence devices.
# masakari.conf may not exist yet, so the engine gets a configuration that needs no other service.
set -eu
directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
install -m 400 "$1" "$directory/fencing.conf"
cat >"$directory/masakari.conf" <<END
[DEFAULT]
state_path = $directory
compute_driver = libvirt
[database]
connection = sqlite:///$directory/masakari.sqlite
[fencing]
devices_file = $directory/fencing.conf
END
"$2/masakari-manage" --config-file "$directory/masakari.conf" db sync >/dev/null
"$2/masakari-engine" --config-file "$directory/masakari.conf" --check
