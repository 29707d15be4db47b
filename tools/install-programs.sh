#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# install-programs.sh [--check] [NAME...] : installs programs of tools/programs.txt from conda-forge and
# npm, all or the named ones, each into $MSK_PROGRAMS/NAME (build/programs/NAME by default).
# Does nothing (and needs no network) when they are there in the wanted version.
# With --check it installs nothing, and fails if it would need a conda that this machine lacks.
set -eu

tools=$(dirname "$0")
programs=${MSK_PROGRAMS:-$tools/../build/programs}

die() { printf 'install-programs: %s\n' "$*" >&2; exit 1; }

packages_of() { sed -n "s/^$1  *//p" "$tools/programs.txt"; }

is_installed() { [ "$(cat "$programs/$1/installed" 2>/dev/null)" = "$(packages_of "$1")" ]; }

explain_conda() {
    cat >&2 <<END
install-programs: tests need programs from conda-forge that are not installed:$missing.
micromamba, mamba and conda are all missing: install one of them, then run this again.
  1. Download the installer of Miniforge from https://conda-forge.org/download/
  2. bash Miniforge3-Linux-*.sh -b -p ~/miniforge3
  3. export PATH=\$PATH:~/miniforge3/condabin
'make check' needs only Debian's packages.
END
}

install() {
    place=$programs/$1 packages=$(packages_of "$1")
    from_npm=$(printf '%s\n' "$packages" | sed -n 's/.* npm: //p')
    printf '==> installing from conda-forge: %s\n' "$packages"
    rm -rf "$place"
    printf '%s\n' "${packages%% npm: *}" |
        xargs "$conda" create -y -p "$place" --override-channels -c conda-forge ||
        die "conda-forge did not give $packages: see above"
    [ -z "$from_npm" ] || printf '%s\n' "$from_npm" |
        PATH="$place/bin:$PATH" xargs npm install --prefix "$place" --ignore-scripts --no-audit --no-fund ||
        die "npm did not give $from_npm: see above"
    printf '%s\n' "$packages" >"$place/installed"
}

only_check=
[ "${1-}" != --check ] || { only_check=yes; shift; }
names=$*
[ -n "$names" ] || names=$(sed -n 's/^\([a-z0-9]*\) .*/\1/p' "$tools/programs.txt")
missing=
for name in $names; do
    [ -n "$(packages_of "$name")" ] || die "no program '$name' in $tools/programs.txt"
    is_installed "$name" || missing="$missing $name"
done
[ -n "$missing" ] || exit 0
conda=$(command -v micromamba || command -v mamba || command -v conda) || { explain_conda; exit 1; }
[ -z "$only_check" ] || exit 0

mkdir -p "$programs"
exec 9>"$programs/lock"
flock 9 # another run may be installing the same
for name in $missing; do
    is_installed "$name" || install "$name"
done
