#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# check_config.sh FILE USER BIN WITH_LOGINS PROGRAM...: whether the programs in the directory BIN would work with a new
# configuration file. They check it as their own user. WITH_LOGINS is True or False: whether to try the file's accounts in
# Keystone, Nova and the broker. $MONITOR_LOGIN is the role's _masakari_monitor_login. The last line of the standard error has the
# reason for a refusal.
#
# Ansible gets this text as the `validate` of a file, in which a percent sign would be a placeholder.
file=$1 user=$2 bin=$3 with_logins=$4
shift 4

# Ansible's own temporary directory is closed to other users.
directory=$(mktemp -d) || exit 1
trap 'rm -rf "$directory"' EXIT
chmod 711 "$directory" && install -o "$user" -m 400 "$file" "$directory/new.conf" && cd / || exit 1

run() {
    name=$1
    shift
    said=$(runuser -u "$user" -- "$bin/$name" --config-file "$directory/new.conf" "$@" 2>&1)
}

refuse() {
    echo "$1" >&2
    exit 1
}

refuse_if_said() {
    found=$(echo "$said" | grep -E -m 1 "$1") && refuse "$found"
}

is_control=false
for program in "$@"; do
    run "$program" --check
    status=$?
    case $program in
    masakari-api | masakari-engine)
        is_control=true
        # The tables are created or upgraded later.
        [ $status = 0 ] || echo "$said" | tail -n 1 | grep -q 'db sync' || refuse "$said"
        ;;
    *)
        # libvirt, the cluster and the API may come up later, and the host may join its segment later. What a monitor refuses ends
        # with status 78.
        [ $status != 78 ] || refuse "$said"
        refuse_if_said '^Notifications cannot be delivered now: \[api\] '
        [ "$with_logins" = False ] || refuse_if_said 'Keystone at .* refused a token .*\(40[01]\)'
        # The role's account has to pass the whole check. It does not if a policy file other than the role's overrides its rules.
        [ "$with_logins" = False ] || [ "${MONITOR_LOGIN-}" != monitor ] || refuse_if_said 'the API answered .* with 403'
        ;;
    esac
done
if $is_control && [ "$with_logins" = True ]; then
    problems='^PROBLEM (broker|Keystone|Nova):'
    # A busy service or a dropped connection is no reason to refuse the file. A wrong password is
    # not tried again, as Keystone may lock the account.
    for pause in 0 5 10; do
        sleep $pause
        run masakari-status doctor --timeout 120
        # Neither says anything about this file: what the engines of other hosts have found, which may still have an old
        # password, and compute hosts that are down.
        said=$(echo "$said" | grep -v -E '^PROBLEM [A-Za-z]+: (on [^ ]+, |Nova shows nova-compute as down)')
        echo "$said" | grep -E "$problems" | grep -q -v -E '\(40[01]\)' || break
    done
    refuse_if_said "$problems"
fi
exit 0
