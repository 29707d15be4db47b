#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# install-packages.sh SET... : installs the packages of tools/packages.txt that are missing.
# Says what it installs and how far it is, does nothing (and needs no network) when all is there, and
# can be run again after any failure. On Enterprise Linux it knows only the set build.
set -eu

list=$(dirname "$0")/packages.txt
log=$(dirname "$0")/../build/logs/packages.log
security_list=/etc/apt/sources.list.d/debian-security.list
export DEBIAN_FRONTEND=noninteractive
export LC_ALL=C # what apt-cache prints is read below

say() { printf '%s\n' "$*"; }
die() { printf 'install-packages: %s\n' "$*" >&2; exit 1; }

# The lines of the wanted sets, without duplicates. The source archive brings its own Preact.
wanted() {
    bundled=
    [ ! -d "$(dirname "$0")/../vendor/preact" ] || bundled='/^build node-preact$/d'
    for set in "$@"; do
        sed -n -e "$bundled" -e "s/^$set  *//p" "$list"
    done | sort -u
}

# The packages of all lines on standard input, a line each.
names() { sed 's/|/\n/g' | sort -u; }

# Prints the lines of which no alternative is among the given names.
without() {
    while read -r line; do
        found=
        for package in $(printf '%s' "$line" | tr '|' ' '); do
            case " $1 " in *" $package "*) found=yes ;; esac
        done
        [ -n "$found" ] || printf '%s\n' "$line"
    done
}

missing() {
    there=$(wanted "$@" | names | xargs dpkg-query -l 2>/dev/null |
        sed -n 's/^.i *\([^ :]*\).*/\1/p' | tr '\n' ' ')
    wanted "$@" | without "$there"
}

# Sets `known` to those of the packages that apt could install.
ask_apt() {
    known=$(printf '%s\n' "$need" | names | xargs apt-cache policy 2>/dev/null |
        sed -n -e 's/^\([^ ].*\):$/\1/;t keep' -e '/^  Candidate: (none)/d' \
            -e '/^  Candidate: /{g;p;}' -e d -e ':keep' -e 'h;d' | tr '\n' ' ')
}

# Picks, for each missing line, the first alternative that apt knows.
candidates() {
    while read -r line; do
        first=${line%%|*}
        for package in $(printf '%s' "$line" | tr '|' ' '); do
            case " $known " in *" $package "*) first=$package; break ;; esac
        done
        printf '%s\n' "$first"
    done
}

# Runs apt-get and shows its progress; what else it says goes to the log.
apt() {
    say "==> apt-get $1"
    mkdir -p "$(dirname "$log")"
    : >"$log"
    {
        apt-get -q -o DPkg::Lock::Timeout=600 -o Dpkg::Use-Pty=0 -o APT::Status-Fd=3 "$@" \
            </dev/null 3>&1 2>&1 || echo failed
    } | progress || { tail -n 20 "$log"; return 1; }
}

# Reads what apt-get says. Its status lines, "pmstatus:<package>:<per cent>:<what it does>", become a
# line that moves on a terminal, else one for every tenth of the way; downloads are counted apart.
progress() {
    part='' shown=0 result=0
    while read -r line; do
        case $line in
            dlstatus:*:[0-9]*:* | pmstatus:*:[0-9]*:*) ;;
            failed) result=1; continue ;;
            'Waiting for cache lock'*) say "$line"; continue ;;
            *) printf '%s\n' "$line" >>"$log"; continue ;;
        esac
        text=${line##*:}
        percent=${line%:*} percent=${percent##*:} percent=${percent%%.*}
        if [ -t 1 ]; then
            printf '\r\033[K%5s %%  %.60s' "$percent" "$text"
        elif [ "${line%%:*}" != "$part" ] || [ "$percent" -ge $((shown + 10)) ]; then
            printf '%5s %%  %s\n' "$percent" "$text"
            part=${line%%:*} shown=$((percent / 10 * 10))
        fi
    done
    [ ! -t 1 ] || printf '\r\033[K'
    return "$result"
}

install_all() {
    list_of=$1
    set --
    for package in $list_of; do set -- "$@" "$package"; done
    apt install -y --no-install-recommends "$@"
}

# Some of the packages are daemons: they are installed, not started.
start_nothing() {
    guard=/usr/sbin/policy-rc.d
    if [ ! -e "$guard" ]; then
        trap 'rm -f "$guard"' EXIT
        trap 'exit 1' HUP INT TERM
        printf '#!/bin/sh\nexit 101\n' >"$guard"
        chmod 755 "$guard"
    fi
}

# Debian 12 has clang 22 only in its security suite, which a minimal system lacks.
add_security_suite() {
    suite=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
    sources=$(apt-get indextargets --format "\$(RELEASE) \$(REPO_URI)" 'Origin: Debian' | sort -u)
    mirror=$(printf '%s\n' "$sources" | sed -n "s|^$suite \(.*\)/\$|\1|p" | head -n 1)
    case $sources in *"$suite-security "*) return 1 ;; esac
    [ -n "$mirror" ] || return 1
    say "==> adding $suite-security to apt's sources, in $security_list"
    printf 'deb %s-security %s-security main\n' "$mirror" "$suite" >"$security_list"
    apt update || { rm -f "$security_list"; return 1; }
}

install_with_dnf() {
    [ "$*" = build ] || die "with dnf only the set build can be installed, not '$*'; use a Debian for this target"
    set --
    for package in $(wanted dnf-build); do
        rpm --query --quiet --whatprovides "$package" >/dev/null || set -- "$@" "$package"
    done
    [ $# -gt 0 ] || return 0
    [ "$(id -u)" = 0 ] || die "packages are missing. As root, run: dnf install$(printf " '%s'" "$@")"
    say "==> installing: $*"
    dnf install -y --setopt=install_weak_deps=False "$@" </dev/null ||
        die 'dnf could not install the packages. They need the repositories CRB and HighAvailability:' \
            'dnf config-manager --set-enabled crb highavailability'
}

[ $# -gt 0 ] || die 'usage: install-packages.sh SET... (build, lint, test, demo)'
if command -v dnf >/dev/null && ! command -v apt-get >/dev/null; then
    install_with_dnf "$@"
    exit
fi
command -v dpkg-query >/dev/null || die 'this machine has neither apt nor dnf; install what tools/packages.txt lists'
for set in "$@"; do
    grep -q "^$set " "$list" || die "no package set '$set' in $list"
done
need=$(missing "$@")
[ -n "$need" ] || exit 0
say "==> packages that are missing: $(printf '%s\n' "$need" | wc -l) ($*)"
ask_apt
if [ "$(id -u)" != 0 ]; then
    say 'As root, run:'
    say "  apt-get install --no-install-recommends $(printf '%s\n' "$need" | candidates | tr '\n' ' ')"
    exit 1
fi
if [ -n "$(printf '%s\n' "$need" | without "$known")" ]; then
    apt update || say 'going on with the old lists'
    ask_apt
fi
if [ -n "$(printf '%s\n' "$need" | without "$known")" ] && add_security_suite; then
    ask_apt
fi
packages=$(printf '%s\n' "$need" | candidates | tr '\n' ' ')
say "==> installing: $packages"
start_nothing
if ! install_all "$packages"; then
    say '==> that failed; once more with fresh package lists'
    apt update
    install_all "$packages"
fi
left=$(missing "$@")
[ -z "$left" ] || die "still missing: $left"
