# SPDX-License-Identifier: Apache-2.0
"""A MySQL server of its own, which does all that a kit.servers.mariadb.MariaDb does.

    with MySql("mysql9") as server:              # a name of tools/programs.txt

Users log in by caching_sha2_password, MySQL's default.
"""
import subprocess

from kit.host import KitError
from kit.servers import programs
from kit.servers.mariadb import MariaDb

OPTIONS = ("--mysqlx=OFF", "--innodb-flush-method=nosync", "--innodb-doublewrite=OFF",
           "--innodb-redo-log-capacity=8M", "--skip-log-bin")


class MySql(MariaDb):
    """One server. Without a directory, a new one is made and removed at the end."""

    def __init__(self, name, directory=None, options=()):
        super().__init__(directory, options=[*OPTIONS, *options])
        self.name = name

    def _server(self):
        return [programs.find(self.name, "mysqld"), "--no-defaults"]

    def _install(self):
        result = subprocess.run(
            [*self._server(), "--initialize-insecure", "--user=root",
             f"--datadir={self.dir / 'data'}", *OPTIONS], capture_output=True, text=True,
            timeout=300, check=False)
        if result.returncode != 0:
            raise KitError(f"mysqld --initialize failed: {result.stdout}{result.stderr}")
        self._made = True
