#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# install_client.sh SOURCES PYTHON: installs the plugin for `openstack` into the virtual environment of that Python, unless it is
# there with the same code. It downloads nothing, and leaves the environment's other packages as they are.
set -eu
exec 2>&1
sources=$1 python=$2
[ -x "$python" ] || { echo "$python does not exist." && exit 1; }
site=$("$python" -c 'import sysconfig; print(sysconfig.get_path("purelib"))')
if diff -r --exclude=__pycache__ "$sources/masakari_c_client" "$site/masakari_c_client" >/dev/null 2>&1; then
    exit 0
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp -R "$sources/." "$work" # pip builds in the sources
umask 022
"$python" -m pip install --quiet --no-index --no-deps --no-build-isolation --force-reinstall "$work"
echo "The plugin was installed."
