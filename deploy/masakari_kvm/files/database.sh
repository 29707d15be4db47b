#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# database.sh FILE: creates Masakari's database and its user, who gets the password in that file. No command line has the password.
set -eu
password=$(cat "$1")

if ! MYSQL_PWD=$password mariadb --no-defaults --host=127.0.0.1 --user=masakari --execute='DO 1' masakari 2>/dev/null; then
    mariadb <<END
CREATE DATABASE IF NOT EXISTS masakari;
CREATE USER IF NOT EXISTS 'masakari'@'127.0.0.1' IDENTIFIED BY '$password';
ALTER USER 'masakari'@'127.0.0.1' IDENTIFIED BY '$password';
GRANT ALL ON masakari.* TO 'masakari'@'127.0.0.1';
END
    echo created
fi
