# SPDX-License-Identifier: Apache-2.0
"""A cluster whose hosts run guests, without OpenStack: Corosync, Pacemaker, libvirtd and host
monitors, our API, and an engine that evacuates guests.

    with GuestCluster() as it:
        disk = it.start_guest("h3", "guest")     # a kit Witness: the guest writes on it
        it.cluster.crash("h3")
        disk.wait_writer(but=disk.writer())      # it runs elsewhere
"""
from kit import guest
from kit.host import tail, wait_until
from kit.host_monitoring import HostMonitoring
from kit.kvm_hosts import guest_known
from kit.services import Services
from kit.witness import Witness


class GuestCluster(HostMonitoring):
    """See above. Entering it starts everything."""

    def __init__(self, *args, **kwargs):
        super().__init__(*args, **kwargs)
        self.api = None
        self.engines = None
        self.disks = []

    def _machines(self) -> list[str]:
        """The hosts that are QEMU machines; their libvirtd is reached only over the network."""
        return list(getattr(self.cluster, "machines", ()))

    def __enter__(self):
        super().__enter__()
        try:
            ordinary = [name for name in self.cluster.names if name not in self._machines()]
            for name in ordinary:
                self.cluster[name].libvirtd(tcp=bool(self._machines()))
            self.engines.engine()
            self.start_monitors(ordinary)
        except BaseException:
            self.__exit__(None)
            raise
        return self

    def __exit__(self, failure, *args):
        if failure is not None:  # pytest shows it with the failure
            print(tail(self.engines.dir / "log" / "masakari-engine.log", 40))
        self.engines.stop()
        written = [disk.path.name for disk in self.disks if disk.twice()]
        super().__exit__(failure, *args)
        assert not written, f"two guests at a time wrote on each of {written}"

    def start_api(self, mode="202"):
        """Our API in place of its stand-in."""
        directory = self.cluster.dir / "site"  # which all hosts see
        directory.mkdir()
        self.api = Services(directory, host=self.cluster.switch)
        self.engines = Services(directory, host=self.cluster.switch if self._machines() else None)
        self.api.options["DEFAULT"]["masakari_api_listen"] = "0.0.0.0"
        self.api.options["libvirt"] = {"host_uris": ",".join(
            f"{name}:qemu+tcp://{self.cluster.address(name)}/system" if self._machines()
            else f"{name}:{host.libvirt_uri()}" for name, host in self.cluster.hosts.items())}
        self.engines.options = self.api.options
        self.api.db_sync()
        self.api.api()
        segment, _ = self.api.rest.segment_with_host(self.cluster.names[0])
        for name in self.cluster.names[1:]:
            self.api.rest.post(f"/segments/{segment}/hosts", {"host": {
                "name": name, "type": "KVM", "control_attributes": "none"}})

    def start_guest(self, host, name):
        """Starts a guest; returns its disk once it writes there and the engine knows it."""
        uuid = guest.new_uuid()
        disk = Witness(self.cluster.dir / f"{name}.img")
        self.disks.append(disk)
        self.cluster[host].start_guest(guest.firmware(name, uuid=uuid, devices=[disk.device()]))
        self.cluster[host].virsh("autostart", name)
        disk.wait_writer()
        wait_until(lambda: guest_known(self.engines, host, uuid), 60, f"{name} to be known", 0.05)
        return disk
