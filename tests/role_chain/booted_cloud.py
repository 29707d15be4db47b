# SPDX-License-Identifier: Apache-2.0
"""A cloud as it is before Masakari is deployed: booted hosts around the real chain's Nova.

    with BootedCloud() as cloud:
        cloud.add_container("infra1", "infra1-masakari", "10.99.0.11", ["br-mgmt"])
        cloud.hypervisors["compute1"].cut_power()

Keystone, Glance, Placement and the control planes of Nova and Cinder listen on this machine's
loopback. Each host and container reaches them through relays on the same ports of its own loopback.
Volumes are in Ceph, and the disks that Nova makes from images are local.
"""
import contextlib
import email
import email.message
import email.policy
import json
import pathlib
import shutil
import uuid
from collections.abc import Iterable

from kit.cloud import Cloud
from kit.host import KEEP, short_directory, wait_until
from kit.keystone import WITH_CACHE
from kit.kvm.witness import NovaWitness
from kit.machines.booted import NETWORK, BootedHost, Site
from kit.machines.debian import IMAGES, Debian
from kit.machines.openstack import Unpacked
from kit.openstack.glance import Glance
from kit.real_chain.chain import LibvirtNova
from kit.servers.relay import Relay
from role.osa_cloud import VIP
from role_chain.hypervisor import INSTANCES, Hypervisor
from role_chain.lxc_container import LXC, Container
from role_chain.storage import LINK, Storage, storage_address

HERE = pathlib.Path(__file__).resolve().parent
INFRA = ("infra1", "infra2")
COMPUTE = ("compute1", "compute2", "compute3")
LIMIT_S = 600  # for any one step
# The hosts reach no mirror. The role itself installs the last three packages.
ON_INFRA, ON_COMPUTE = ["lxc", "python3-aiosmtpd"], ["qemu-block-extra"]
NOT_IN_IMAGE = [*ON_INFRA, *ON_COMPUTE, "fence-agents-ipmilan", "ipmitool", "librados2"]
MAIL_SERVER = "smtp.example.org"  # on the first host
MAILDIR = "/var/mail/operators"
MIRROR = IMAGES / "role-chain-mirror"


class BridgedSite(Site):
    """Each host has its addresses on br-mgmt and br-storage, as OpenStack-Ansible expects."""

    def _prepare(self) -> None:
        super()._prepare()
        for host in self.hosts.values():
            host.write("/etc/machine-id", f"{uuid.uuid4().hex}\n")
            host.write("/etc/apt/sources.list", f"deb [trusted=yes] file:{MIRROR} ./\n")
            with open(host.path("/etc/hosts"), "a", encoding="ascii") as names:
                names.write(f"{self[INFRA[0]].address} {MAIL_SERVER}\n")
            host.path("/etc/systemd/network/10-site.network").unlink()
            for link, bridge, address in (("host0", "br-mgmt", host.address),
                                          (LINK, "br-storage", storage_address(host.address))):
                for name, text in {
                    f"{link}.network": f"[Match]\nName={link}\n[Network]\nBridge={bridge}\n",
                    f"{bridge}.netdev": f"[NetDev]\nName={bridge}\nKind=bridge\n",
                    f"{bridge}.network": f"[Match]\nName={bridge}\n[Network]\n"
                                         f"LinkLocalAddressing=no\nAddress={address}/24\n",
                }.items():
                    host.write(f"/etc/systemd/network/10-{name}", text)


class BootedCloud:
    """Entering it starts everything. The hosts can read the directories `binds`."""

    image_id: str

    def __init__(self, binds: Iterable[pathlib.Path] = ()) -> None:
        image, openstack = Debian().make(), Unpacked("openstack", "ceph").make()
        image.fetch(NOT_IN_IMAGE, MIRROR)
        self.dir = short_directory("role-chain")
        self.control = Cloud(self.dir, nova=False, openstack=openstack)
        self.keystone = self.control.keystone
        self.keystone.more_options = {
            **WITH_CACHE, "credential": {"key_repository": self.keystone.dir / "keys"}}
        glance = Glance(self.dir / "glance", self.control.mariadb, self.keystone)
        self.nova = self.control.nova = LibvirtNova(self.control, glance, INSTANCES)
        account = self.keystone.auth("nova")
        self.nova.more_options = {
            "cinder": account, "service_user": {**account, "send_service_user_token": "true"}}
        # Python keeps Nova's compiled modules in the last share.
        self.site = BridgedSite(
            image, [*INFRA, *COMPUTE], dir=self.dir, binds=[image.path, MIRROR, *binds],
            shares={LXC: self.dir / "lxc", openstack.path: openstack.path})
        self.storage = Storage(self.site, self.control, glance)
        self.hypervisors: dict[str, Hypervisor] = {}
        self.containers: list[Container] = []
        self._ports = [self.control.rabbitmq.port, self.keystone.port, glance.port, self.nova.port,
                       self.nova.placement_port, self.nova.stubs_port, self.storage.cinder.port]
        self._cleanup = contextlib.ExitStack()

    def __enter__(self) -> "BootedCloud":
        if not KEEP:
            self._cleanup.callback(shutil.rmtree, self.dir, ignore_errors=True)
        try:
            self._start_control_plane()
            self._boot_hosts()
            self._start_storage()
            self._install_hypervisors()
            self._install_infrastructure()
            self.wait_in_service()
        except BaseException:
            self._cleanup.close()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self._cleanup.close()

    def _start_control_plane(self) -> None:
        self._cleanup.enter_context(self.control)
        # The kit has registered Masakari, which is the role's job here.
        for kind in ("users", "services"):
            entry, = self.keystone.admin("GET", f"/{kind}?name=masakari")[kind]
            self.keystone.admin("DELETE", f"/{kind}/{entry['id']}")
        self.image_id = self.nova.glance.upload("counter", NovaWitness.image())

    def _boot_hosts(self) -> None:
        (self.dir / "lxc").mkdir()
        self._cleanup.callback(self.site.close)
        self.site.up()
        for host in self.site.hosts.values():
            host.run(["apt-get", "update"])
            host.run(["env", "DEBIAN_FRONTEND=noninteractive", "eatmydata", "apt-get", "install",
                      "--yes", "--no-install-recommends",
                      *(ON_INFRA if host.name in INFRA else ON_COMPUTE)], timeout=LIMIT_S)

    def _start_storage(self) -> None:
        self._cleanup.callback(self.storage.close)
        self.storage.start([*self._ports, self.control.mariadb.port])
        for host in self.site.hosts.values():
            self.storage.plug_in(host)

    def _install_hypervisors(self) -> None:
        for number, name in enumerate(COMPUTE, 201):
            hypervisor = Hypervisor(self.site, name, f"{NETWORK}.{number}", self._ports,
                                    self.storage)
            self.hypervisors[name] = hypervisor
            self._cleanup.callback(hypervisor.close)
            hypervisor.install(self.nova)

    def _install_infrastructure(self) -> None:
        first = self.site[INFRA[0]]
        first.run([HERE / "infrastructure.sh", first.address, VIP, MAILDIR], timeout=LIMIT_S)
        self._connect(first)
        clouds = pathlib.Path(self.keystone.clouds_yaml(self.dir)["OS_CLIENT_CONFIG_FILE"])
        admin, = json.loads(clouds.read_bytes())["clouds"].values()
        first.write("/etc/openstack/clouds.yaml", json.dumps({"clouds": {"default": admin}}))

    def _connect(self, machine: BootedHost | Container) -> None:
        for port in self._ports:
            self._cleanup.enter_context(Relay(port, machine))

    def add_container(self, host: str, name: str, address: str, bridges: list[str]) -> None:
        """Starts a container, and appends it to `containers`."""
        container = Container(self.site[host], name, address)
        container.start(self.site.image, bridges, [MIRROR])
        container.run(["apt-get", "update"])
        self._connect(container)
        self.containers.append(container)

    def trust(self, name: str, certificate: str) -> None:
        """Adds an authority to those of all hosts and containers."""
        for machine in (*self.site.hosts.values(), *self.containers):
            machine.run(["tee", f"/usr/local/share/ca-certificates/{name}.crt"], input=certificate)
            machine.run(["update-ca-certificates"])

    def wait_in_service(self) -> None:
        """Waits until Nova places instances on all compute hosts."""
        wait_until(lambda: self.nova.takes_instances(*COMPUTE), LIMIT_S,
                   "the compute hosts to take instances", interval=3)

    def mails(self) -> list[email.message.EmailMessage]:
        """All that the mail server has got, the oldest first."""
        paths = self.site[INFRA[0]].path(MAILDIR).glob("new/*")
        return [email.message_from_bytes(path.read_bytes(), policy=email.policy.default)
                for path in sorted(paths, key=lambda path: path.stat().st_mtime_ns)]
