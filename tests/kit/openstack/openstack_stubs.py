#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What Nova asks of Neutron and Glance, on one port: a Neutron with one network, whose ports have
no addresses, and a Glance with one image. Images that Nova makes (shelving does) are that one under
other ids.

    openstack_stubs.py PORT
"""
import http.server
import json
import re
import sys
import urllib.parse
import uuid

IMAGE_ID = "6d61736b-6172-4963-8069-6d6167650001"
# Nova takes no network without a subnet, and asks for those of a port's addresses alone.
NETWORK = {"id": "6d61736b-6172-4963-806e-657477720001", "name": "private", "status": "ACTIVE",
           "admin_state_up": True, "shared": True, "tenant_id": "kit", "mtu": 1500,
           "subnets": ["6d61736b-6172-4963-8073-75626e740001"]}
PORTS = {}


def image(image_id):
    """The one image under the id that was asked for."""
    return {
        "id": image_id, "name": "tiny", "status": "active", "visibility": "public", "tags": [],
        "container_format": "bare", "disk_format": "raw", "size": 1024, "virtual_size": 1024,
        "min_disk": 0, "min_ram": 0, "owner": "kit", "protected": False, "os_hidden": False,
        "checksum": "0" * 32, "created_at": "2026-01-01T00:00:00Z",
        "updated_at": "2026-01-01T00:00:00Z", "schema": "/v2/schemas/image",
        "file": f"/v2/images/{image_id}/file", "self": f"/v2/images/{image_id}",
    }


def answer_ports(method, port_id, device, values):
    """(status, body) for a request to /v2.0/ports. `device`: the guest whose ports are listed."""
    if method == "POST":
        port_id = str(uuid.uuid4())
        PORTS[port_id] = {"id": port_id, "status": "ACTIVE", "fixed_ips": [],
                          "mac_address": f"fa:16:3e:{port_id[:2]}:{port_id[2:4]}:{port_id[4:6]}"}
    elif port_id is None:
        return 200, {"ports": [port for port in list(PORTS.values())
                               if port.get("device_id") == device]}
    if port_id not in PORTS:
        return 404, {"NeutronError": {"type": "PortNotFound", "message": port_id, "detail": ""}}
    if method == "DELETE":
        del PORTS[port_id]
        return 204, None
    PORTS[port_id].update(values)
    return 201 if method == "POST" else 200, {"port": PORTS[port_id]}


def answer(method, path, query, body):
    """(status, body) for a request. `query`: {name: value}."""
    found = re.fullmatch(r"/v2/images/([0-9a-f-]{36})", path)
    if found:
        return 200, image(found[1])
    if (method, path) == ("POST", "/v2/images"):
        return 201, image(str(uuid.uuid4()))
    if path == "/v2/images":
        return 200, {"images": [image(IMAGE_ID)], "first": path, "schema": "/v2/schemas/images"}
    if path == "/v2/schemas/image":
        return 200, {"name": "image", "properties": {name: {} for name in image(IMAGE_ID)},
                     "additionalProperties": {"type": "string"}}
    if path == "":
        return 200, {"versions": [{"id": "v2.0", "status": "CURRENT", "links": []}]}
    found = re.fullmatch(r"/v2\.0/ports(?:/([0-9a-f-]{36}))?", path)
    if found:
        return answer_ports(method, found[1], query.get("device_id"), body.get("port", {}))
    if path == "/v2.0/networks":
        is_asked_for = query.get("id") in (None, NETWORK["id"])
        return 200, {"networks": [NETWORK] if is_asked_for else []}
    if path == f"/v2.0/networks/{NETWORK['id']}":
        return 200, {"network": NETWORK}
    if path.startswith("/v2.0/quotas/"):
        return 200, {"quota": {"port": -1}}
    found = re.fullmatch(r"/v2\.0/([a-z-]+)", path)
    if found and method == "GET":
        return 200, {found[1].replace("-", "_"): []}
    if method == "DELETE":
        return 204, None
    return 404, {"NeutronError": {"type": "NotFound", "message": path, "detail": ""}}


class Handler(http.server.BaseHTTPRequestHandler):
    """Every method and path by answer()."""
    protocol_version = "HTTP/1.1"

    def handle_any(self):
        """Reads the request and answers."""
        sent = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        is_json = "json" in (self.headers.get("Content-Type") or "")
        path, _, query = self.path.partition("?")
        status, body = answer(self.command, path.rstrip("/"), dict(urllib.parse.parse_qsl(query)),
                              json.loads(sent) if sent and is_json else {})
        data = b"" if body is None else json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_HEAD = do_POST = do_PUT = do_DELETE = handle_any

    def log_message(self, format, *args):
        """One line a request, on stdout."""
        print(format % args, flush=True)


class Server(http.server.ThreadingHTTPServer):
    """Many callers at once."""
    daemon_threads = True
    request_queue_size = 128


if __name__ == "__main__":
    Server(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
