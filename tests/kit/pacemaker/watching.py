# SPDX-License-Identifier: Apache-2.0
"""What the tests of the host monitor on a real cluster share."""
import pytest

from kit.machines.debian import Debian
from kit.pacemaker.host_monitoring import HostMonitoring

# The first run makes an image of Debian 13 and builds the monitor there.
PACEMAKER_3 = pytest.param("trixie", marks=[pytest.mark.full, pytest.mark.timeout(3600)])
FULL = pytest.param(None, marks=pytest.mark.full)
# Whoever reports too much needs time to do it: longer than a monitor waits for its turn.
QUIET_S = 12


def monitoring(release, *args, **kwargs):
    """On this machine's Debian, or on another release."""
    return HostMonitoring(*args, debian=Debian(release).make() if release else None, **kwargs)


def fencings(it):
    """(action, plug) of everything that the power switch was told to do."""
    return [(action, plug) for _, action, plug, _ in it.cluster.power.runs
            if action in ("off", "reboot")]


def stays(it, *wanted):
    """No more reports come, although all monitors had their turn."""
    it.wait_idle(QUIET_S)
    assert it.reports() == list(wanted)
