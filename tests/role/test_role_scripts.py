# SPDX-License-Identifier: Apache-2.0
"""The scripts with which the role checks a new file, against the programs of this build."""
import getpass
import json
import subprocess

from fakes.fault_server import Answer
from fakes.nova import ModelNova
from kit.host import ROOT, wait_until
from kit.product.recovery_site import Site
from kit.services import program, write_config

BIN = program("masakari-status").parent
FILES = ROOT / "deploy/os_masakari/files"


class StrictNova(ModelNova):
    """Its Keystone refuses the old password."""

    def answer(self, request):
        if "old-password" in str(request.body):
            return Answer(401, {"error": {"code": 401, "message": "Unauthorized"}})
        return super().answer(request)


def run(*argv):
    return subprocess.run(argv, capture_output=True, text=True, timeout=300, check=False)


def check_config(path, *programs):
    return run("sh", FILES / "check_config.sh", path, getpass.getuser(), BIN, "True", *programs)


def test_a_new_password_is_taken_while_another_engine_has_the_old_one(tmp_path):
    with StrictNova() as nova, Site(nova) as site:
        site.segment_of("auto", "cmp1", "cmp2")
        new = write_config(tmp_path / "new.conf", site.services.options)
        site.services.options["DEFAULT"].update(host="infra2",
                                                os_privileged_user_password="old-password")
        site.services.options["checks"] = {"interval": 1}
        site.services.engine()
        status = [BIN / "masakari-status", "--config-file", new]
        wait_until(lambda: any(one.get("name") == "password_refused" for one in json.loads(
            run(*status, "doctor", "--json").stdout)), 120, "the finding of infra2", 0.5)
        taken = check_config(new, "masakari-api", "masakari-engine")
        assert taken.returncode == 0, taken.stderr
        refused = check_config(site.services.config_file(), "masakari-engine")
        assert refused.returncode == 1 and refused.stderr.startswith("PROBLEM Nova: ")


def test_a_monitor_is_configured_before_its_host_is_in_a_segment(tmp_path):
    with ModelNova() as nova, Site(nova) as site:
        (tmp_path / "list.yaml").write_text(
            "[{process_name: sshd, start_command: 'true', restart_command: 'true'}]\n")
        path = write_config(tmp_path / "monitors.conf", {
            "DEFAULT": {"hostname": "cmp9", "state_path": tmp_path},
            "api": {"auth_type": "none", "endpoint": f"http://127.0.0.1:{site.rest.port}/v1"},
            "process": {"process_list_path": tmp_path / "list.yaml"}})
        itself = run(BIN / "masakari-processmonitor", "--config-file", path, "--check")
        assert itself.returncode != 0 and "cmp9" in itself.stderr
        taken = check_config(path, "masakari-processmonitor")
        assert taken.returncode == 0, taken.stderr


def test_the_devices_of_the_template_are_taken(tmp_path):
    path = tmp_path / "fencing.conf"
    path.write_text('[cmp1]\nagent = "fence_ipmilan"\nip = "127.0.0.1"\nlanplus = "true"\n')
    taken = run("sh", FILES / "check_devices.sh", path, BIN)
    assert taken.returncode == 0, taken.stderr
    path.write_text('[cmp1]\nip = "127.0.0.1"\n')
    assert run("sh", FILES / "check_devices.sh", path, BIN).returncode != 0
