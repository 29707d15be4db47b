# SPDX-License-Identifier: Apache-2.0
"""A real systemd on a throw-away host, with a D-Bus and the units of the test alone.

    with Systemd(host) as systemd:
        systemd.unit("victim.service", "[Service]\nExecStart=/usr/bin/sleep 1000\n")
        systemd.ctl("start", "victim")

It is process 1 of a namespace of its own: what is to see the same processes has to run in one of
its units, or through run().
"""
import pathlib
import shutil
import signal
import subprocess

from kit.host import KitError, environment, wait_until

UNITS = ("basic.target", "sysinit.target", "shutdown.target", "sockets.target", "umount.target")
BUS_SOCKET = "/run/dbus/system_bus_socket"
BUS_CONFIG = f"""\
<!DOCTYPE busconfig PUBLIC "-//freedesktop//DTD D-Bus Bus Configuration 1.0//EN"
 "http://www.freedesktop.org/standards/dbus/1.0/busconfig.dtd">
<busconfig>
  <type>system</type>
  <listen>unix:path={BUS_SOCKET}</listen>
  <auth>EXTERNAL</auth>
  <policy context="default">
    <allow user="*"/><allow own="*"/><allow eavesdrop="true"/>
    <allow send_destination="*" eavesdrop="true"/>
  </policy>
</busconfig>
"""
BUS_SERVICE = """\
[Unit]
DefaultDependencies=no
Requires=dbus.socket
[Service]
Type=notify
NotifyAccess=main
ExecStart=/usr/bin/dbus-daemon --config-file={config} --address=systemd: --nofork --nopidfile \
--systemd-activation
"""
# Its stop never ends, so systemd stays in the middle of its shutdown.
SLOW_UNIT = """\
[Unit]
DefaultDependencies=no
Conflicts=shutdown.target
Before=shutdown.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/true
ExecStop=/bin/sleep 1000
TimeoutStopSec=1000
"""
# Its control groups are below one of its own, and go with it.
BOOT = """\
#!/bin/sh
set -e
umount -R /sys/fs/cgroup 2>/dev/null || true
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mkdir -p /sys/fs/cgroup/{group}
echo $$ >/sys/fs/cgroup/{group}/cgroup.procs
exec unshare --cgroup --mount --pid --fork --kill-child=SIGKILL --mount-proc sh -c '
umount /sys/fs/cgroup; mount -t cgroup2 cgroup2 /sys/fs/cgroup
exec env -i container=lxc PATH=/usr/sbin:/usr/bin:/sbin:/bin SYSTEMD_UNIT_PATH={units} \
/lib/systemd/systemd --system --log-target=console --show-status=no'
"""
REMOVE = """\
while ! find /sys/fs/cgroup/{group} -depth -type d -exec rmdir '{{}}' + 2>/dev/null &&
      test -d /sys/fs/cgroup/{group}; do sleep 0.05; done
"""


class Systemd:
    """See above."""

    def __init__(self, host):
        self.host = host
        self.units = host.dir / "units"
        self._group = host.dir.name
        self._process = None
        self._pid = None

    def __enter__(self):
        self.units.mkdir()
        for name in UNITS:
            shutil.copy(pathlib.Path("/lib/systemd/system", name), self.units)
        config = self.host.dir / "bus.conf"
        config.write_text(BUS_CONFIG, encoding="ascii")
        self.unit("dbus.socket", "[Unit]\nDefaultDependencies=no\n"
                                 f"[Socket]\nListenStream={BUS_SOCKET}\n", reload=False)
        self.unit("dbus.service", BUS_SERVICE.format(config=config), reload=False)
        self.unit("default.target", "[Unit]\nRequires=dbus.service\nAfter=dbus.service\n",
                  reload=False)
        boot = self.host.dir / "boot"
        boot.write_text(BOOT.format(group=self._group, units=self.units), encoding="ascii")
        boot.chmod(0o755)
        self._process = self.host.spawn(["unshare", "--mount", boot], name="systemd")
        self._pid = wait_until(self._find, 60, "systemd to be started")
        wait_until(lambda: self.run(["systemctl", "is-active", "-q", "default.target"],
                                    check=False).returncode == 0, 60, "systemd to be up")
        return self

    def __exit__(self, *_):
        self._process.signal(signal.SIGKILL)
        self._process.popen.wait(timeout=60)
        self.host.run(["unshare", "--mount", "sh", "-c",
                       "umount -R /sys/fs/cgroup 2>/dev/null; "
                       "mount -t cgroup2 cgroup2 /sys/fs/cgroup; "
                       + REMOVE.format(group=self._group)])

    def _find(self):
        """systemd, as seen from outside: the only child of unshare."""
        self._process.must_live()
        for pid in pathlib.Path(f"/proc/{self._process.pid}/task/{self._process.pid}/children"
                                ).read_text(encoding="ascii").split():
            try:
                command_line = pathlib.Path(f"/proc/{pid}/cmdline").read_bytes()
            except OSError:  # one of the shell's, which has ended
                continue
            if command_line.startswith(b"/lib/systemd/"):
                return pid
        return None

    def unit(self, name, text, reload=True):
        """Writes a unit."""
        (self.units / name).write_text(text, encoding="utf-8")
        if reload:
            self.ctl("daemon-reload")

    def begin_shutdown(self) -> None:
        """From now on systemd says that its host is stopping."""
        self.unit("slow.service", SLOW_UNIT)
        self.ctl("start", "slow")
        self.unit("going-down.target", "[Unit]\nDefaultDependencies=no\nWants=shutdown.target\n")
        self.ctl("start", "--no-block", "going-down.target")

    def run(self, argv, check=True):
        """Runs a command among the processes of systemd."""
        done = subprocess.run(["nsenter", f"--target={self._pid}", "--mount", "--pid", "--net",
                               "--cgroup", "--", *map(str, argv)], capture_output=True, text=True,
                              timeout=120, check=False, env=environment())
        if check and done.returncode != 0:
            raise KitError(f"{argv} ended with status {done.returncode}:"
                           f" {done.stdout}{done.stderr}")
        return done

    def ctl(self, *args):
        """systemctl; returns what it printed."""
        return self.run(["systemctl", *args]).stdout.strip()
