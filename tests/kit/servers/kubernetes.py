# SPDX-License-Identifier: Apache-2.0
"""A Kubernetes API on loopback: etcd, kube-apiserver, and the controller that marks dead nodes.

    with Kubernetes() as cluster:
        cluster.start_node("h1", zone="a")       # a node with that label, Ready from now on
        cluster.stop_node("h1")                  # its kubelet is silent: soon it is not Ready
        cluster.call("GET", "/api/v1/nodes")     # as an administrator

No kubelet runs: a thread does for all nodes what tells the API that they are alive.
"""
import datetime
import http.client
import json
import shutil
import ssl
import subprocess
import threading

from kit.daemon import Daemon, answers_http, run
from kit.host import KitError, short_directory
from kit.servers import pki, programs
from kit.services import free_port

ADMINISTRATOR = "kit"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
# Of a node that says nothing for so long nobody knows whether it is Ready.
GRACE_S = 10


class Kubernetes:
    """The API and its nodes; a context manager."""

    def __init__(self):
        self.dir = short_directory("kubernetes")
        self.port = free_port()
        authority = pki.Authority(self.dir / "pki")
        self.ca_file = authority.ca_file
        self._tls = ssl.create_default_context(cafile=self.ca_file)
        self._certificate = authority.issue("127.0.0.1")
        self._alive = set()
        self._is_over = threading.Event()
        self._kubelets = threading.Thread(target=self._renew_leases)
        self._etcd_port = free_port()
        self._etcd_url = f"http://127.0.0.1:{self._etcd_port}"
        self.etcd = self._etcd()
        self.api = self._api()
        self.controller = self._controller()

    def _daemon(self, name, *args, ready):
        return Daemon(name, [programs.find("kubernetes", name), *args], self.dir, ready)

    def _etcd(self):
        client, peer = self._etcd_url, f"http://127.0.0.1:{free_port()}"
        return self._daemon(
            "etcd", f"--data-dir={self.dir / 'etcd'}", "--unsafe-no-fsync",
            f"--listen-client-urls={client}", f"--advertise-client-urls={client}",
            f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}",
            f"--initial-cluster=default={peer}",
            ready=lambda: answers_http(self._etcd_port, "/health"))

    def _api(self):
        key, tokens = self.dir / "accounts.key", self.dir / "tokens.csv"
        subprocess.run(["openssl", "genrsa", "-out", key, "2048"], check=True, capture_output=True)
        tokens.write_text(f"{ADMINISTRATOR},admin,admin,system:masters\n", encoding="ascii")
        return self._daemon(
            "kube-apiserver", f"--etcd-servers={self._etcd_url}",
            "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
            f"--secure-port={self.port}", "--service-cluster-ip-range=10.0.0.0/24",
            "--endpoint-reconciler-type=none", f"--cert-dir={self.dir}",
            "--request-timeout=5s",
            f"--tls-cert-file={self._certificate[0]}",
            f"--tls-private-key-file={self._certificate[1]}", "--authorization-mode=RBAC",
            f"--token-auth-file={tokens}", "--service-account-issuer=https://kit",
            f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}",
            ready=self._is_ready)

    def _controller(self):
        config = self.dir / "kubeconfig"
        config.write_text(json.dumps({
            "clusters": [{"name": "kit", "cluster": {"server": f"https://127.0.0.1:{self.port}",
                                                     "certificate-authority": str(self.ca_file)}}],
            "users": [{"name": "kit", "user": {"token": ADMINISTRATOR}}],
            "contexts": [{"name": "kit", "context": {"cluster": "kit", "user": "kit"}}],
            "current-context": "kit"}), encoding="ascii")
        return self._daemon(
            "kube-controller-manager", f"--kubeconfig={config}", "--leader-elect=false",
            "--controllers=node-lifecycle-controller", "--secure-port=0",
            "--node-monitor-period=1s", f"--node-monitor-grace-period={GRACE_S}s",
            ready=lambda: True)

    def __enter__(self):
        try:
            for daemon in (self.etcd, self.api, self.controller):
                daemon.start()
            self._kubelets.start()
        except BaseException:
            self._close()
            raise
        return self

    def __exit__(self, *_):
        self._is_over.set()
        self._kubelets.join()
        self._close()

    def _close(self):
        for daemon in (self.controller, self.api, self.etcd):
            daemon.kill()
        shutil.rmtree(self.dir, ignore_errors=True)

    def restart(self):
        """Stops the API server in good order, lets the store forget the changes so far, and starts
        the server anew. The controller does not see that no node could say anything meanwhile."""
        self.controller.kill()
        self.api.stop()
        self.api.start()
        version = self.call("GET", "/api/v1/nodes")["metadata"]["resourceVersion"]
        run([programs.find("kubernetes", "etcdctl"), f"--endpoints={self._etcd_url}", "compact",
             version], self.dir, "etcdctl", {"ETCDCTL_API": "3"})
        self.controller.start()

    # -- its API

    def call(self, method, path, body=None, kind="application/json"):
        """What the API answers to an administrator."""
        connection = http.client.HTTPSConnection("127.0.0.1", self.port, timeout=60,
                                                 context=self._tls)
        try:
            connection.request(method, path, None if body is None else json.dumps(body),
                               {"Authorization": f"Bearer {ADMINISTRATOR}", "Content-Type": kind})
            response = connection.getresponse()
            answer = response.read().decode()
        finally:
            connection.close()
        if response.status >= 400:
            raise KitError(f"{method} {path} was answered {response.status}: {answer}")
        return json.loads(answer) if answer.startswith("{") else answer

    def _is_ready(self):
        try:
            return self.call("GET", "/readyz") == "ok"
        except (OSError, KitError):
            return False

    # -- its nodes

    def start_node(self, name, **labels):
        """A node that is Ready from now on; a new one if there is none of that name."""
        path = f"/api/v1/nodes/{name}"
        try:
            self.call("GET", path)
        except KitError:
            self.call("POST", "/api/v1/nodes", {"metadata": {"name": name, "labels": labels}})
            self.call("POST", LEASES, {"metadata": {"name": name}})
        self._renew(name)
        self._alive.add(name)
        self.call("PATCH", f"{path}/status", {"status": {"conditions": [
            {"type": "Ready", "status": "True", "reason": "KubeletReady",
             "lastHeartbeatTime": now()[:19] + "Z"}]}}, "application/strategic-merge-patch+json")

    def stop_node(self, name):
        """The kubelet of a node says nothing any more."""
        self._alive.remove(name)

    def _renew(self, name):
        self.call("PATCH", f"{LEASES}/{name}", {"spec": {
            "holderIdentity": name, "leaseDurationSeconds": 40, "renewTime": now()}},
                  "application/merge-patch+json")

    def _renew_leases(self):
        while not self._is_over.wait(1):
            for name in list(self._alive):
                try:
                    self._renew(name)
                except (OSError, KitError):
                    pass  # the API is away, and a kubelet would try again as well


def now():
    """This moment as Kubernetes writes it."""
    return datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
