# SPDX-License-Identifier: Apache-2.0
"""A Consul cluster on loopback: one agent in server mode for each host.

    with Consul("h1", "h2", "h3") as cluster:
        cluster.address("h1")                # "127.0.0.1:…", of its HTTP API
        cluster.kill("h3"); cluster.start("h3")

The others notice a killed agent after some seconds. With secure=True ACLs deny all by default, and
cluster.https_address("h1") wants a client certificate of cluster.authority.
"""
import json
import shutil
import uuid

from kit.daemon import Daemon
from kit.host import KitError, short_directory, wait_until
from kit.servers import pki, programs
from kit.services import Rest, free_port

ALIVE, LEFT = 1, 3


class Consul:
    """The cluster; a context manager."""

    def __init__(self, *hosts, secure=False):
        self.dir = short_directory("consul")
        self.authority = pki.Authority(self.dir / "pki") if secure else None
        self._root_token = str(uuid.uuid4())
        self._headers = {"X-Consul-Token": self._root_token} if secure else {}
        self._https = {host: free_port() if secure else -1 for host in hosts}
        self._serf = {host: free_port() for host in hosts}
        self._http = {host: free_port() for host in hosts}
        self._agents = {host: self._agent(host) for host in hosts}

    def _agent(self, host):
        """An agent that keeps its place in the cluster over a restart."""
        config = self.dir / f"{host}.json"
        config.write_text(json.dumps({
            "node_name": host, "server": True, "bootstrap_expect": len(self._serf),
            "data_dir": str(self.dir / host), "bind_addr": "127.0.0.1",
            "retry_join": [f"127.0.0.1:{port}" for port in self._serf.values()],
            "retry_interval": "1s", "rejoin_after_leave": True, "disable_update_check": True,
            "performance": {"raft_multiplier": 1},
            "ports": {"serf_lan": self._serf[host], "http": self._http[host],
                      "https": self._https[host],
                      "server": free_port(), "serf_wan": -1, "dns": -1, "grpc": -1},
            **(self._security(host) if self.authority else {}),
        }), encoding="ascii")
        return Daemon(f"consul-{host}", [programs.find("consul", "consul"), "agent",
                                         f"-config-file={config}"], self.dir,
                      ready=lambda: self._is_ready(host))

    def _security(self, host):
        cert, key = self.authority.issue(host)
        return {"ca_file": str(self.authority.ca_file), "cert_file": str(cert),
                "key_file": str(key), "verify_incoming_https": True, "primary_datacenter": "dc1",
                "acl": {"enabled": True, "default_policy": "deny",
                        "tokens": {"master": self._root_token, "agent": self._root_token}}}

    def https_address(self, host: str) -> str:
        """As address(), of a secure cluster."""
        return f"127.0.0.1:{self._https[host]}"

    def new_token(self, rules: str) -> str:
        """An ACL token with a policy of these rules."""
        api = Rest(next(iter(self._http.values())))
        policy = {"Name": uuid.uuid4().hex, "Rules": rules}
        wait_until(lambda: api.call("PUT", "/acl/policy", policy, self._headers)[0] == 200, 60,
                   "Consul's ACLs to start", 0.2)
        token = {"Policies": [{"Name": policy["Name"]}]}
        return str(api.call("PUT", "/acl/token", token, self._headers)[2]["SecretID"])

    def __enter__(self):
        try:
            for agent in self._agents.values():
                agent.launch()
            for agent in self._agents.values():
                agent.wait_ready()
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        """Kills the agents and removes their directory."""
        self.kill(*self._agents)
        shutil.rmtree(self.dir, ignore_errors=True)

    def address(self, host):
        """Where the agent of a host answers, as [consul] agent_… names it."""
        return f"127.0.0.1:{self._http[host]}"

    def _members(self, host, state):
        """The hosts that the agent of `host` sees in a state."""
        status, _, members = Rest(self._http[host]).call("GET", "/agent/members",
                                                         headers=self._headers)
        return {member["Name"] for member in (members if status == 200 else [])
                if member["Status"] == state}

    def _is_ready(self, host):
        """Whether the agent of a host knows a leader and sees all others."""
        try:
            return (self._members(host, ALIVE) == set(self._agents)
                    and Rest(self._http[host]).get("/status/leader") != "")
        except (OSError, KitError):
            return False

    def wait_failed(self, witness, *hosts):
        """Waits until the agent of one host sees these others as failed."""
        wait_until(lambda: not self._members(witness, ALIVE) & set(hosts), 60,
                   f"{hosts} to be failed")

    def wait_left(self, witness, host):
        """Waits until the agent of one host lists another as left."""
        wait_until(lambda: host in self._members(witness, LEFT), 120, f"{host} to have left", 0.1)

    def kill(self, *hosts):
        """SIGKILL for the agents of these hosts, at once."""
        for host in hosts:
            self._agents[host].kill()

    def start(self, *hosts):
        """Starts agents that were killed, with the data that they had."""
        for host in hosts:
            self._agents[host].launch()
