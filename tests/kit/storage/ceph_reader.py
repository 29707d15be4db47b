#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Reads RBD images for tests, which have neither Ceph's libraries nor a way to its network.

    ceph_reader.py SOCKET

A connection sends the line "POOL IMAGE OFFSET LENGTH" and gets the bytes, or none if there is no
such image. A read-only image takes no lock and leaves no watcher, so the guest does not notice.
"""
import contextlib
import socketserver
import sys

import rados
import rbd

CLUSTER = rados.Rados(conffile="")  # that of $CEPH_CONF


class Handler(socketserver.StreamRequestHandler):
    """One read."""

    def handle(self) -> None:
        pool, name, offset, length = self.rfile.readline().decode().split()
        with (contextlib.suppress(rbd.ImageNotFound), CLUSTER.open_ioctx(pool) as context,
              rbd.Image(context, name, read_only=True) as image):
            self.wfile.write(image.read(int(offset), int(length)))


if __name__ == "__main__":
    CLUSTER.connect()
    socketserver.ThreadingUnixStreamServer(sys.argv[1], Handler).serve_forever()
