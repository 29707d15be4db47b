# SPDX-License-Identifier: Apache-2.0
"""Instances of a BootedCloud, whose guests count on their disks and notice a second writer."""
from kit.host import wait_until
from kit.kvm.witness import NovaWitness, Witness
from kit.nova import FLAVOR_ID
from kit.real_chain.chain import NovaRest
from kit.storage.ceph import VOLUME_POOL
from role_chain.booted_cloud import LIMIT_S, BootedCloud


class Guest:
    """A new instance, which has no mark for Masakari. Its disk is a volume, or else local."""

    def __init__(self, cloud: BootedCloud, name: str, host: str, has_volume: bool) -> None:
        self._cloud = cloud
        self.name = name
        self.host = host
        disk = {"imageRef": cloud.image_id} if not has_volume else {"block_device_mapping_v2": [{
            "boot_index": 0, "source_type": "image", "uuid": cloud.image_id,
            "destination_type": "volume", "volume_size": 1}]}
        # A new token, because Nova looks for Cinder in the catalog of the caller's.
        self.id = NovaRest(cloud.nova, "admin", "admin").post("/servers", {"server": {
            "name": name, "flavorRef": FLAVOR_ID, "networks": "none", "host": host, **disk,
        }})["server"]["id"]
        self.disk = (self._volume() if has_volume
                     else NovaWitness(cloud.hypervisors[host].local_disk(self.id)))
        self.writer: str | None = None
        self._count = 0
        self.wait_next_writer()
        self.wait_active()

    def _volume(self) -> Witness:
        volume, = wait_until(
            lambda: self._cloud.nova.server(self.id)["os-extended-volumes:volumes_attached"],
            LIMIT_S, f"the volume of {self.name}", 1)
        return self._cloud.storage.ceph.disk(VOLUME_POOL, f"volume-{volume['id']}")

    def has_next_writer(self) -> bool:
        """Whether the guest has booted again and written. Its counter must never fall."""
        count, writer = self.disk.count(), self.disk.writer()
        assert count >= self._count, f"{self.name} has lost the contents of its disk"
        self._count = count
        return writer != self.writer

    def wait_next_writer(self) -> None:
        """Waits for has_next_writer()."""
        wait_until(self.has_next_writer, LIMIT_S, f"{self.name} to boot and write", interval=0.5)

    def wait_active(self) -> None:
        """After a boot, waits until Nova shows the instance where it runs; updates `host`."""
        def active_host() -> str | None:
            server = self._cloud.nova.server(self.id)
            is_active = (server["status"], server["OS-EXT-STS:task_state"]) == ("ACTIVE", None)
            # An evacuated instance is ACTIVE a moment before Nova changes its host.
            host = server["OS-EXT-SRV-ATTR:host"]
            return host if is_active and self._cloud.hypervisors[host].qemus(self.id) else None

        self.writer = self.disk.writer()
        self.host = wait_until(active_host, LIMIT_S, f"{self.name} to be ACTIVE where it runs", 1)
        self.check_undisturbed()

    def check_undisturbed(self) -> None:
        """The same boot of the guest still writes, on `host` and nowhere else."""
        count = self.disk.count()
        wait_until(lambda: self.disk.count() > count, LIMIT_S, f"{self.name} to write", 0.2)
        assert not self.has_next_writer(), f"{self.name} was restarted"
        assert not self.disk.twice(), f"two QEMUs have written to the disk of {self.name} at once"
        hosts = [name for name, hypervisor in self._cloud.hypervisors.items()
                 for _ in hypervisor.qemus(self.id)]
        assert hosts == [self.host], f"Nova has {self.name} on {self.host}, QEMU runs on {hosts}"

    def crash(self) -> None:
        """SIGKILL for its QEMU."""
        hypervisor = self._cloud.hypervisors[self.host]
        hypervisor.host.run(["kill", "-KILL", *hypervisor.qemus(self.id)])
