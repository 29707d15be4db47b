#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# check-machine.sh [OS-RELEASE] : ends with one sentence if the demo cannot run on this machine.
# `make demo` calls it before anything is installed, so it uses no program that a system may lack.
set -eu

refuse() { printf '%s\n' "$*" >&2; exit 1; }

release_file=${1:-/etc/os-release}
field() { sed -n "s/^$1=//p" "$release_file" 2>/dev/null | tr -d "\"'"; }

# Debian's testing and unstable have no VERSION_ID, and may try.
case $(field ID)-$(field VERSION_ID)-$(uname -m) in
    debian-1[2-9]-x86_64 | debian--x86_64) ;;
    *)
        name=$(field PRETTY_NAME)
        refuse "The demo needs Debian 12 or 13 on x86_64, and this is ${name:-$(uname -s)} on" \
            "$(uname -m): run 'make demo' as root in a virtual machine with Debian."
        ;;
esac
[ "$(id -u)" = 0 ] ||
    refuse "The demo needs root to install packages and to make namespaces: run 'sudo make demo'."
