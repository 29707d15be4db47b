#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# pack_build.sh TREE RESULT.tar.gz: packs the installed programs, units and manual pages in TREE, which has bin/, lib/ and
# share/. It adds share/masakari-c/packages/PROGRAM, the packages with the libraries that each program needs on this system.
set -eu
tree=$1 result=$2
mkdir -p "$tree/share/masakari-c/packages"
for program in "$tree"/bin/*; do
    ldd "$program" | sed -n 's/.*=> \(\/[^ ]*\).*/\1/p' | xargs readlink -f | xargs dpkg-query --search |
        sed 's/:.*//' | sort -u >"$tree/share/masakari-c/packages/${program##*/}"
done
tar --create --directory "$tree" --sort=name --mtime=@0 --owner=0 --group=0 . | gzip --no-name >"$result.new"
mv "$result.new" "$result"
