#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# test_alerts.sh PROGRAM USER SECONDS: sends a test message, unless one has been sent with this program and these settings. It prints
# "sent" if it has sent one.
set -eu
program=$1 user=$2 seconds=$3
sum=$(cat "$program" "$program.conf" | sha256sum)
[ "$sum" != "$(cat "$program.tested" 2>/dev/null)" ] || exit 0
cd /
printf '{"level": "info", "summary": "A test from %s: alerts reach you"}\n' "$(uname -n)" |
    timeout --verbose "$seconds" runuser -u "$user" -- "$program" >&2
umask 077
echo "$sum" >"$program.tested"
echo sent
