# SPDX-License-Identifier: Apache-2.0
"""A private Glance: Debian's, with files as its store.

    glance = Glance(directory, mariadb, keystone)
    glance.prepare(); glance.start(); glance.register()
    image_id = glance.upload("tiny", raw_bytes)
"""
import pathlib

from kit.daemon import Daemon, answers_http, entry_point, run
from kit.host import KitError
from kit.keystone import PASSWORD, Keystone
from kit.python_twin import KeystoneRest
from kit.servers.mariadb import MariaDb
from kit.services import free_port, write_config

# Only version 2 of the API, behind Keystone's middleware.
PIPELINE = {
    "pipeline:glance-api": {"pipeline": "negotiate keystone context versions"},
    "filter:negotiate": {"paste.filter_factory": "glance.api.middleware.version_negotiation"
                                                 ":VersionNegotiationFilter.factory"},
    "filter:keystone": {"paste.filter_factory": "keystonemiddleware.auth_token:filter_factory",
                        "delay_auth_decision": "true"},
    "filter:context": {
        "paste.filter_factory": "glance.api.middleware.context:ContextMiddleware.factory"},
    "composite:versions": {"paste.composite_factory": "glance.api:root_app_factory",
                           "/": "index", "/v2": "v2"},
    "app:index": {"paste.app_factory": "glance.api.versions:create_resource"},
    "app:v2": {"paste.app_factory": "glance.api.v2.router:API.factory"},
}


class Glance(Daemon):
    """One glance-api. `url` is its endpoint."""

    def __init__(self, directory: pathlib.Path, database: MariaDb, keystone: Keystone) -> None:
        self.dir = directory
        self.database = database
        self.keystone = keystone
        self.port = free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.config = self.dir / "glance-api.conf"
        super().__init__("glance-api", self._program("api"), self.dir,
                         lambda: answers_http(self.port))

    def _program(self, name: str) -> list[str]:
        return self.keystone.openstack.command(
            [*entry_point(f"glance.cmd.{name}", f"glance-{name}"), "--config-file", self.config])

    def prepare(self) -> None:
        """Writes the configuration and creates the tables; needs only MariaDB."""
        (self.dir / "images").mkdir(parents=True)
        self.database.create("glance", password=PASSWORD)
        write_config(self.config, {
            "DEFAULT": {"bind_host": "127.0.0.1", "bind_port": self.port, "workers": 0,
                        "node_staging_uri": f"file://{self.dir}/staging"},
            "database": {"connection": self.database.url("glance", password=PASSWORD)},
            "glance_store": {"filesystem_store_datadir": self.dir / "images"},
            "keystone_authtoken": self.keystone.auth("glance"),
            "paste_deploy": {"config_file": write_config(self.dir / "paste.ini", PIPELINE)},
            "oslo_concurrency": {"lock_path": self.dir},
            "oslo_policy": {"policy_dirs": self.dir / "no-policy"},
        })
        run([*self._program("manage"), "db_sync"], self.dir, "glance-manage")

    def register(self) -> None:
        """Adds its user and endpoints to Keystone."""
        self.keystone.register("glance", "image", self.url)

    def upload(self, name: str, data: bytes, **properties: str) -> str:
        """Creates a public raw image and returns its id."""
        rest = KeystoneRest(self.port, self.keystone)
        rest.prefix = "/v2"
        image = rest.post("/images", {"name": name, "visibility": "public", "disk_format": "raw",
                                      "container_format": "bare", **properties})["id"]
        status, _, body = rest.call("PUT", f"/images/{image}/file", data,
                                    {"Content-Type": "application/octet-stream"})
        if status != 204:
            raise KitError(f"Glance answered the upload of {name} with {status}: {body}")
        return image
