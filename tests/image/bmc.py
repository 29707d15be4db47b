# SPDX-License-Identifier: Apache-2.0
"""A Redfish BMC that cuts the power of one throw-away host, for the image's own fence_redfish."""
import base64
import http.server
import json
import ssl
import threading
from typing import Any

from kit.host import Host
from kit.servers.pki import Authority
from kit.services import in_network

SYSTEM = "/redfish/v1/Systems/1"
PASSWORD = "geheim-17"


class Bmc:
    """Listens on the loopback of `seen_from` while it is open."""

    def __init__(self, host: Host, seen_from: Host) -> None:
        class Handler(http.server.BaseHTTPRequestHandler):
            """The two requests that the agent makes."""

            def answer(self, body: dict[str, Any]) -> None:
                """Tells nothing to a client with another password."""
                self.send_response(200 if self.is_admin() else 401)
                self.end_headers()
                self.wfile.write(json.dumps(body if self.is_admin() else {}).encode())

            def is_admin(self) -> bool:
                """Whether the request has the password."""
                login = base64.b64encode(f"admin:{PASSWORD}".encode()).decode()
                return self.headers["Authorization"] == f"Basic {login}"

            def do_GET(self) -> None:
                """The power state."""
                self.answer({"PowerState": "On" if host.is_on() else "Off",
                             "Actions": {"#ComputerSystem.Reset": {"target": f"{SYSTEM}/Reset"}}})

            def do_POST(self) -> None:
                """A reset."""
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                if self.is_admin() and body["ResetType"] == "ForceOff":
                    host.crash()
                self.answer({})

        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*Authority(seen_from.dir / "bmc").issue("bmc"))
        self._server = in_network(seen_from.init_pid, lambda: http.server.ThreadingHTTPServer(
            ("127.0.0.1", 0), Handler))
        self._server.socket = context.wrap_socket(self._server.socket, server_side=True)

    def __enter__(self) -> "Bmc":
        threading.Thread(target=self._server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self._server.shutdown()
        self._server.server_close()

    def device(self, password: str = PASSWORD) -> dict[str, Any]:
        """Its section of [fencing] devices_file."""
        return {"agent": "fence_redfish", "ip": "127.0.0.1", "ipport": self._server.server_port,
                "username": "admin", "password": password, "ssl_insecure": 1, "systems_uri": SYSTEM}
