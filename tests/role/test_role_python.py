# SPDX-License-Identifier: Apache-2.0
"""The role takes over from Python services that run as the role for them sets them up, and gives
back to them."""
import json

import pytest
import yaml

from kit.host import wait_until
from kit.python_twin import MANAGE
from role import more_packages
from role.osa_cloud import CASE_LIMIT, HERE
from role.test_role import CONTROL, MONITORS, active

# It installs the Python services, and deploys.
pytestmark = [pytest.mark.xdist_group("role"), CASE_LIMIT, pytest.mark.full]

# In the words of the role for the Python services.
DATABASE = ("mysql+pymysql://masakari:{masakari_container_mysql_password}@{control_address}:3306"
            "/masakari?charset=utf8")
BROKER = "rabbit://masakari:{masakari_oslomsg_rpc_password}@{control_address}:5672/masakari?ssl=0"
API_CONF = f"""\
[DEFAULT]
enabled_apis = masakari_api
transport_url = {BROKER}# Enable to specify listening IP other than default
masakari_api_listen = {{control_address}}
masakari_api_listen_port = 15868
masakari_api_workers = 1
use_journal = true
auth_strategy = keystone
notification_driver = taskflow_driver
nova_catalog_admin_info = compute:nova:adminURL
nova_api_insecure = "False"
os_privileged_user_tenant = service
os_privileged_user_auth_url = http://{{control_address}}:5000
os_privileged_user_name = masakari
os_privileged_user_password = {{masakari_service_password}}
[wsgi]
api_paste_config = /etc/masakari/api-paste.ini
[keystone_authtoken]
auth_url = http://{{control_address}}:5000
auth_type = password
project_domain_id = default
user_domain_id = default
project_name = service
username = masakari
password = {{masakari_service_password}}
[database]
connection = {DATABASE}
[taskflow]
connection = {DATABASE}
[oslo_messaging_rabbit]
rabbit_quorum_queue = True
rabbit_transient_quorum_queue = True
rabbit_qos_prefetch_count = 10
use_queue_manager = True
hostname = infra1-masakari
rabbit_stream_fanout = True
[oslo_messaging_notifications]
driver = noop
"""
MONITORS_CONF = """\
[DEFAULT]
hostname = {host}
use_journal = true
[api]
region = RegionOne
api_interface = internal
auth_url = http://{control_address}:5000
project_name = service
project_domain_id = default
username = masakari
user_domain_id = default
password = {masakari_service_password}
[host]
disable_ipmi_check = False
corosync_multicast_interfaces = host0
corosync_multicast_ports = 5405
[process]
process_list_path = /etc/masakarimonitors/process_list.yaml
"""
# The other role runs the last one everywhere, and ours keeps it running.
PYTHON_MONITORS = [*MONITORS, "masakari-introspectiveinstancemonitor"]
SEGMENT = {"segment": {"name": "kept", "recovery_method": "auto", "service_type": "COMPUTE"}}


class PythonMasakari:
    """Debian's Python services on the control host and on the compute hosts."""

    def __init__(self, cloud):
        self.control = cloud.control
        self.compute = [cloud.site[name] for name in cloud.compute]
        self.settings = yaml.safe_load(self.control.read("/etc/site/group_vars/all.yml"))

    def start(self):
        """In place of whatever has these units, as a run of the other role does."""
        self.control.write("/etc/masakari/masakari.conf", API_CONF.format(**self.settings))
        self.control.run([HERE / "python_services.sh", *CONTROL], timeout=900)
        for host in self.compute:
            host.write("/etc/masakarimonitors/masakarimonitors.conf",
                       MONITORS_CONF.format(host=host.name, **self.settings))
            host.run(["systemctl", "start", "libvirtd"])
            host.run([HERE / "python_services.sh", *PYTHON_MONITORS], timeout=900)

    def runs(self):
        """Which of its programs run, as (host, program)."""
        found = []
        for host in [self.control, *self.compute]:
            said = host.run(["pgrep", "--list-full", "--full", "python3 [^ ]*/bin/masakari-"],
                            check=False).stdout
            found += {(host.name, line.rpartition("/bin/")[2].split()[0])
                      for line in said.splitlines()}
        return sorted(found)

    def runs_everywhere(self):
        """Whether all of them do."""
        wanted = [("infra1", name) for name in CONTROL]
        wanted += [(host.name, name) for host in self.compute for name in PYTHON_MONITORS]
        return self.runs() == sorted(wanted)

    def ask(self, token, path, *options):
        """Asks its API, which is not behind the load balancer: that speaks TLS. None: no answer."""
        done = self.control.run(
            ["curl", "--silent", "--fail", "--header", f"X-Auth-Token: {token}", "--header",
             "Content-Type: application/json", *options,
             f"http://{self.control.address}:15868/v1{path}"], check=False)
        return json.loads(done.stdout) if done.returncode == 0 else None


def segments(answer):
    """The names of the segments in an answer."""
    return sorted(each["name"] for each in (answer or {}).get("segments", []))


def queue(control):
    """The one through which API and engine talk, with its arguments."""
    said = control.run(["rabbitmqctl", "--quiet", "list_queues", "--vhost", "masakari",
                        "--formatter", "json", "name", "type", "arguments"]).stdout
    return next((each for each in json.loads(said) if each["name"] == "ha_engine"), None)


def test_it_takes_over_from_python_services_and_gives_back(deployed):
    control, python, token = deployed.control, PythonMasakari(deployed), deployed.token()
    more_packages.offer(deployed)
    control.run(["systemctl", "stop", *CONTROL])
    control.run(["mariadb", "-e", "DROP DATABASE masakari; CREATE DATABASE masakari"])
    control.run(["rabbitmqctl", "delete_vhost", "masakari"])
    control.run(["rabbitmqctl", "import_definitions", "/etc/rabbitmq/masakari.json"])
    python.start()
    control.run(["runuser", "-u", "masakari", "--", "/usr/bin/python3", "-c", MANAGE, "db",
                 "sync"])
    wait_until(lambda: python.ask(token, "/segments", "--data", json.dumps(SEGMENT)), 300,
               "the Python API to make a segment", interval=1)
    wait_until(python.runs_everywhere, 300, "all Python services to run", interval=1)
    before = wait_until(lambda: queue(control), 300, "the Python engine to listen", interval=1)

    control.run(["systemctl", "stop", "masakari-engine"])  # as the manual asks
    control.run(["sh", "-c", "rm -r /openstack/venvs/masakari-c-*"])
    halfway = deployed.play("--limit", "infra1", ok=False, masakari_masakari_conf_overrides={
        "host_failure": {"heartbeat_age": "long"}})
    assert "stays as it is" in halfway.text and "Unpack the programs" in halfway.changes()
    assert list(active(control, *CONTROL)) == ["masakari-api"]

    deployed.play()  # ends with a server that the engine brings back
    assert python.runs() == []
    for host, names in ((control, CONTROL), (python.compute[0], PYTHON_MONITORS)):
        assert list(active(host, *names)) == names
    status, said = deployed.ask("GET", "/v1/segments", deployed.token())
    assert (status, segments(json.loads(said))) == (200, ["kept", "openstack"])
    assert queue(control) == before
    assert "PRECONDITION_FAILED" not in control.run(["journalctl", "--unit=masakari-engine"]).stdout
    assert control.run(["ls", "/etc/sudoers.d"]).stdout.count("masakari") == 0

    python.start()
    wait_until(lambda: segments(python.ask(token, "/segments")) == ["kept", "openstack"], 300,
               "the Python API to answer", interval=1)
    assert [each["status"] for each in python.ask(token, "/notifications")["notifications"]]
    wait_until(python.runs_everywhere, 300, "all Python services to run", interval=1)
