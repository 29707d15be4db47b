# SPDX-License-Identifier: Apache-2.0
"""A model of a BMC that speaks Redfish over TLS, on a port of the loopback.

    with RedfishBmc(pki.Authority(directory).issue("bmc"), host.system_uuid) as bmc:
        write_devices(path, {"h1": bmc.device()})    # for Debian's fence_redfish
        bmc.switched()                               # ["off"]: the power commands so far

It has a system for each UUID that it is given, and redirects its root to a path with a slash.
These attributes give it the traits of real ones, and can be changed at any time:

    takes_s = 2                  each answer takes that long
    n_busy = 1                   so many of the next requests get the status 503
    is_read_only = True          the account may not switch the power
    baseboards = {"HGX": uuid}   further systems, listed last, that say "On" and have no actions
"""
import base64
import http.server
import json
import pathlib
import ssl
import threading
import time

from kit.servers.bmc import PASSWORD, USER

AGENT = "fence_redfish"
SYSTEMS = "/redfish/v1/Systems"
LOGIN = "Basic " + base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()


class RedfishBmc(http.server.ThreadingHTTPServer):
    """`uuids` may be any JSON values, and can be changed. `clients` has the User-Agent of each
    request. The one in `refused` gets the status 503."""

    def __init__(self, certificate: tuple[pathlib.Path, pathlib.Path], *uuids: object) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*certificate)
        self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.uuids = list(uuids)
        self.clients: list[str] = []
        self.refused: str | None = None
        self.resets: list[str] = []
        self.takes_s: float = 0
        self.n_busy = 0
        self.is_read_only = False
        self.baseboards: dict[str, str] = {}

    def __enter__(self) -> "RedfishBmc":
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def handle_error(self, *_: object) -> None:
        """An agent that is killed leaves its connection."""

    def device(self) -> dict[str, object]:
        """Its section of fencing.conf."""
        return {"agent": AGENT, "ip": "127.0.0.1", "ipport": self.server_port, "username": USER,
                "password": PASSWORD, "ssl_insecure": 1}

    def switched(self) -> list[str]:
        """The power commands so far."""
        return [reset.removeprefix("Force").lower() for reset in self.resets]

    def resources(self) -> dict[str, object]:
        """By path."""
        systems = {f"{SYSTEMS}/{number}": {
            "UUID": uuid, "PowerState": "Off" if self.resets[-1:] == ["ForceOff"] else "On",
            "Actions": {"#ComputerSystem.Reset": {"target": f"{SYSTEMS}/{number}/reset"}}}
            for number, uuid in enumerate(self.uuids, 1)}
        systems |= {f"{SYSTEMS}/{name}": {"UUID": uuid, "PowerState": "On"}
                    for name, uuid in self.baseboards.items()}
        return {"/redfish/v1/": {"Systems": {"@odata.id": SYSTEMS}},
                SYSTEMS: {"Members": [{"@odata.id": path} for path in systems]}, **systems}


class _Handler(http.server.BaseHTTPRequestHandler):
    server: RedfishBmc

    def do_GET(self) -> None:
        self.server.clients.append(self.headers["User-Agent"])
        resource = self.server.resources().get(self.path)
        if self.headers["Authorization"] != LOGIN:
            self._answer(401)
        elif self.server.n_busy > 0:
            self.server.n_busy -= 1
            self._answer(503)
        elif self.headers["User-Agent"] == self.server.refused:
            self._answer(503)
        elif self.path == "/redfish/v1":
            self._answer(308, Location="/redfish/v1/")
        else:
            self._answer(200 if resource else 404, resource)

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if not self.server.is_read_only:
            self.server.resets.append(body["ResetType"])
        self._answer(403 if self.server.is_read_only else 200)

    def _answer(self, status: int, body: object = None, **headers: str) -> None:
        time.sleep(self.server.takes_s)
        text = json.dumps(body or {}).encode()
        self.send_response(status)
        for name, value in {"Content-Length": str(len(text)), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_: object) -> None:
        pass
