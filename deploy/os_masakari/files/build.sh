#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# build.sh SOURCES.tar.gz RESULT.tar.gz SYSTEM: builds masakari-c, and packs it with pack_build.sh. SYSTEM, such as
# debian-13-x86_64, is what the result is for, and has to be what this machine is.
set -eu
sources=$1 result=$2 system=$3
. /etc/os-release
here="$ID-${VERSION_ID%%.*}-$(uname -m)"
if [ "$here" != "$system" ]; then
    echo "this machine is $here and cannot build for $system: set masakari_c_build_host to one that is" >&2
    exit 1
fi
work=$(mktemp -d "${TMPDIR:-/var/tmp}/masakari-c.XXXXXX")
trap 'rm -rf "$work"' EXIT
mkdir "$work/sources"
tar --extract --gzip --file "$sources" --directory "$work/sources"
make -C "$work/sources" install DESTDIR="$work/tree" PREFIX=/usr >&2
"$(dirname "$0")/pack_build.sh" "$work/tree/usr" "$result"
