# SPDX-License-Identifier: Apache-2.0
"""Upstream Masakari's own functional tests, as Debian's python3-masakari has them, against our API
and engine with real Keystone and Nova."""
import subprocess
import xml.etree.ElementTree as ElementTree

import pytest

from kit import host as kit_host
from kit.daemon import SYSTEM_PATH
from kit.product.recovery_site import cloud_site

TESTS = "masakari.tests.functional"
COUNT = 17  # of Masakari 14; newer releases have more


@pytest.fixture(name="site")
def fixture_site(cloud):
    with cloud_site(cloud) as site:
        # They stop a server through Nova, say that it has failed, and want it to be started.
        site.services.options["instance_failure"] = {"restart_stopped_instances": "true"}
        site.engine()
        cloud.keystone.register("masakari", "instance-ha",
                                f"http://127.0.0.1:{site.services.port}/v1/%(tenant_id)s")
        yield site


@pytest.fixture(name="one_host")
def fixture_one_host(cloud):
    """Nova puts all servers on the host that it lists first: the tests say that theirs is there."""
    hosts = [entry["hypervisor_hostname"]
             for entry in cloud.nova.call("GET", "/os-hypervisors")["hypervisors"]]
    for host in hosts[1:]:
        cloud.nova.enable(host, False)
    yield
    for host in hosts[1:]:
        cloud.nova.enable(host)


@pytest.mark.timeout(1800)  # many tests in one case
@pytest.mark.usefixtures("site", "one_host")
def test_upstreams_functional_tests(cloud, tmp_path):
    report = tmp_path / "report.xml"
    ran = subprocess.run(
        ["/usr/bin/python3", "-B", "-m", "pytest", "-c", "/dev/null", "--rootdir", tmp_path, "-q",
         "-p", "no:cacheprovider", "--disable-warnings", "--show-capture=no",
         f"--junitxml={report}", "--pyargs", TESTS],
        env=kit_host.environment(PATH=SYSTEM_PATH, **cloud.keystone.clouds_yaml(tmp_path)),
        cwd=tmp_path, capture_output=True, text=True, check=False)
    assert ran.returncode == 0, ran.stdout + ran.stderr
    cases = list(ElementTree.parse(report).getroot().iter("testcase"))
    skipped = [case.get("name") for case in cases if case.find("skipped") is not None]
    assert len(cases) >= COUNT and not skipped
