# SPDX-License-Identifier: Apache-2.0
"""A guest's disk that tells who writes on it. The guest boots from it, and its program (witness.S)
writes the name of its run there again and again.

    disk = Witness(path)
    host.start_guest(guest.firmware("a", devices=[disk.device()]))
    disk.wait_writer()                # the name of the run that writes now
    disk.twice()                      # whether two have written at a time
"""
import pathlib
import struct
import typing

from kit.host import BUILD, wait_until

SECTOR = 512
NAME_BYTES = 8
PROGRAM = BUILD / "tests" / "kit" / "witness.bin"
NOVA_PROGRAM = BUILD / "tests" / "kit" / "nova_guest.bin"
IMAGE_BYTES = 1 << 20
QCOW2_L1_FIELD = 40  # where the header has the position of the first-level table
QCOW2_POSITION = 0x00fffffffffffe00  # the bits of a table entry that are no flags


class Witness:
    """See above."""

    def __init__(self, path):
        self.path = pathlib.Path(path)
        with open(self.path, "wb") as disk:
            disk.write(PROGRAM.read_bytes())
            disk.truncate(IMAGE_BYTES)

    def device(self, lock=False):
        """The disk for a domain's XML. Without the lock QEMU lets two guests have it: whoever
        starts them has to keep them apart."""
        return (f"<disk type='file' device='disk'><driver name='qemu' type='raw'/>"
                f"<source file='{self.path}'/><target dev='hda' bus='ide'/>"
                f"{'' if lock else '<shareable/>'}</disk>")

    def _sector(self, number: int) -> bytes:
        with open(self.path, "rb") as disk:
            disk.seek(number * SECTOR)
            return disk.read(SECTOR)

    def _name(self, sector):
        name = self._sector(sector)[:NAME_BYTES]
        return name.hex() if any(name) else None

    def count(self) -> int:
        """How often all runs together have written."""
        return int.from_bytes(self._sector(1)[NAME_BYTES:NAME_BYTES + 4], "little")

    def writer(self):
        """The run that has written last, or None."""
        return self._name(1)

    def wait_writer(self, but=None, timeout=120, interval=0.01):
        """Waits until another run than `but` writes, and returns its name."""
        return wait_until(lambda: self.writer() not in (None, but) and self.writer(), timeout,
                          f"a guest to write on {self.path}", interval)

    def twice(self):
        """Whether a run that was writing has found another's name."""
        return self._name(2) is not None


class NovaWitness(Witness):
    """The qcow2 disk that Nova makes from image(). It reads as empty until the guest has written,
    and while Nova replaces it."""

    def __init__(self, path: pathlib.Path) -> None:
        self.path = path

    @staticmethod
    def image(program: pathlib.Path = NOVA_PROGRAM) -> bytes:
        """The raw image for Glance."""
        return program.read_bytes().ljust(IMAGE_BYTES, b"\0")

    @staticmethod
    def _first_cluster(disk: typing.BinaryIO) -> int:
        """Follows the header to the first- and second-level tables; 0 if nothing is allocated."""
        position = QCOW2_L1_FIELD
        for _ in range(3):
            disk.seek(position)
            position = struct.unpack(">Q", disk.read(8).ljust(8, b"\0"))[0] & QCOW2_POSITION
            if position == 0:
                break
        return position

    def _sector(self, number: int) -> bytes:
        try:
            with open(self.path, "rb") as disk:
                cluster = self._first_cluster(disk)
                disk.seek(cluster + number * SECTOR)
                return disk.read(SECTOR) if cluster else b""
        except FileNotFoundError:
            return b""
