# SPDX-License-Identifier: Apache-2.0
"""Storage outages, reboots and fencing, with the mounts, users and file modes of the deployers."""
import json
import shutil
import sqlite3

import pytest

from image.bmc import PASSWORD, Bmc
from image.deployments import (ENDPOINT, NOVA_DIR, NOVA_ID, PORT, Helm, Kolla, publish_volume,
                               settings, start_libvirt)
from kit.host import Host, short_directory, wait_until
from kit.kvm import guest
from kit.kvm.witness import Witness
from kit.machines.systemd import Systemd
from kit.pacemaker.fencing import write_devices
from kit.services import Rest

pytestmark = [pytest.mark.full, pytest.mark.xdist_group("image"), pytest.mark.timeout(2400)]
each_tool = pytest.mark.parametrize("tool", [Kolla, Helm])
MARKED = guest.ha_metadata(HA_Enabled="True")
DISK = f"{NOVA_DIR}/instances/vm/disk"


def start_control(deployment, *engine_options):
    """The API, with the deployment's host in a segment, and the engine."""
    deployment.db_sync()
    api = deployment.start("masakari-api")
    engine = deployment.start("masakari-engine", *engine_options)
    deployment.wait_log(api, "is ready")
    deployment.wait_log(engine, "is ready")
    return engine


def start_monitor(deployment, *options):
    monitor = deployment.start("masakari-instancemonitor", *options)
    deployment.wait_log(monitor, "connected to libvirt at")
    return monitor


def events(rest, status=None):
    return [one["payload"].get("vir_domain_event") for one in rest.notifications()
            if status in (None, one["status"])]


def wait_finished(rest, event):
    wait_until(lambda: event in events(rest, "finished"), 180, f"{event} to be finished", 0.2)


def lines_with(lines, *words):
    return [line for line in lines if all(word in line for word in words)]


def make_full_disk(host):
    """A qcow2 overlay with Nova's owner and mode, whose first write finds no room."""
    base = Witness(host.dir / "base.img").path
    host.run(["sh", "-ec", f"""
        mkdir -p {NOVA_DIR}/instances; cd {NOVA_DIR}/instances
        mount -t tmpfs -o size=4m,mode=755 none "$PWD"; cd "$PWD"; mkdir vm
        qemu-img create -q -f qcow2 -b {base} -F raw {DISK}
        chmod 644 {DISK}; chown -R {NOVA_ID}:{NOVA_ID} .
        cat /dev/zero >filler || true"""])
    return host.path(f"{NOVA_DIR}/instances/filler")


@each_tool
@pytest.mark.parametrize("has_our_mounts", [True, False], ids=["mounted", "hidden"])
def test_an_instance_is_protected_again_after_io_errors(tool, has_our_mounts, host, store):
    start_libvirt(host, tool.user_id)
    deployment, rest = tool(host, store, ENDPOINT), Rest(PORT, host)
    deployment.has_our_mounts = has_our_mounts
    filler = make_full_disk(host)
    start_control(deployment)
    rest.segment_with_host(host.name)
    monitor = start_monitor(deployment)
    host.start_guest(guest.firmware("vm", metadata=MARKED, devices=[
        "<disk type='file' device='disk'><driver name='qemu' type='qcow2'/>"
        f"<source file='{DISK}'/><target dev='hda' bus='ide'/></disk>"]))
    paused = host.qemu_pid("vm")

    if has_our_mounts:
        deployment.wait_log(monitor, f"{DISK}: its file system is full")
    else:
        deployment.wait_log(monitor, f"its storage cannot be checked: {DISK}")
    assert "STORAGE_RESTORED" not in events(rest)
    filler.unlink()
    wait_until(lambda: host.virsh("domstate", "vm") == "running", 120, "the guest to go on", 0.5)
    wait_finished(rest, "RESUME_AFTER_IO_ERRORS")
    assert host.qemu_pid("vm") == paused

    host.kill_guest("vm")
    wait_until(lambda: host.qemu_pid("vm"), 120, "the restart", 0.2)
    hidden = f"disks such as {DISK} are not visible"
    findings = deployment.doctor(monitor, "--only", "instancemonitor")
    assert len(lines_with(findings, "WARNING", hidden)) == int(not has_our_mounts), findings
    assert not lines_with(findings, "PROBLEM") and not lines_with(findings, "state_path"), findings
    # This host has no systemd.
    assert lines_with(findings, "WARNING", "an orderly shutdown of the host is not recognized")
    log = deployment.log(monitor)
    assert log.count(hidden) == int(not has_our_mounts)
    assert log.count("an orderly shutdown of the host is not recognized") == 1
    assert log.count("the QEMU processes are not watched") == 1


@pytest.fixture(name="rebooting")
def host_with_a_disk(store):
    """A host whose directory outlives it."""
    directory = short_directory("h1")
    with Host("h1", dir=directory, binds=[store]) as made:
        yield made
    shutil.rmtree(directory, ignore_errors=True)


def forget_boot(directory):
    """A container has the boot ID of this machine, so the saved one is changed instead."""
    path, = directory.glob("**/instancemonitor/running.json")
    path.write_text(json.dumps({**json.loads(path.read_text()), "boot_id": guest.new_uuid()}))


def wait_remembered(directory, uuid):
    wait_until(lambda: any(uuid in path.read_text()
                           for path in directory.glob("**/instancemonitor/running.json")),
               120, "the monitor to save its state", 0.5)


@each_tool
@pytest.mark.parametrize("how", ["power cut", "orderly"])
def test_an_instance_runs_again_after_a_reboot(tool, how, rebooting, store):
    """All containers end with the host, and are made anew from their volumes."""
    host, uuid = rebooting, guest.new_uuid()
    xml = guest.firmware("vm", uuid=uuid, metadata=MARKED)
    volumes = host.dir / ("containers/volumes" if tool is Kolla else "mounts")
    start_libvirt(host, tool.user_id)
    deployment, rest = tool(host, store, ENDPOINT), Rest(PORT, host)
    start_control(deployment)
    rest.segment_with_host(host.name)
    host.path("/etc/hostname").write_text(host.name)  # systemd applies it, and SASL's realm is it
    with Systemd(host) as systemd:
        monitor = start_monitor(deployment)
        host.start_guest(xml)
        wait_remembered(volumes, uuid)
        wait_known(deployment, uuid)
        if how == "orderly":
            findings = deployment.doctor(monitor, "--only", "instancemonitor")
            assert {line.split()[0] for line in findings} == {"OK"}, findings
            systemd.begin_shutdown()
            host.virsh("destroy", "vm")
            wait_finished(rest, "HOST_SHUTTING_DOWN")
    host.crash()
    forget_boot(volumes)

    with Host(host.name, dir=host.dir, binds=[store]) as booted:
        booted.run(["find", "/run/libvirt", "-mindepth", "1", "-delete"])
        start_libvirt(booted, tool.user_id)
        (host.dir / "vm.xml").write_text(xml)
        booted.virsh("define", host.dir / "vm.xml")
        deployment = tool(booted, store, ENDPOINT)
        start_control(deployment)
        start_monitor(deployment)
        wait_until(lambda: booted.qemu_pid("vm"), 180, "the instance to be started", 0.5)
        wait_finished(Rest(PORT, booted), "START_AFTER_HOST_BOOT")


def wait_known(deployment, uuid):
    """Waits until the engine has recorded an instance as running."""
    def is_known():
        path = deployment.database / "masakari.sqlite"
        with sqlite3.connect(f"file:{path}?mode=ro", uri=True, timeout=60) as database:
            return database.execute("SELECT 1 FROM masakari_c_placements WHERE wish = 'running'"
                                    " AND instance_uuid = ?", (uuid,)).fetchone()
    wait_until(is_known, 120, "the engine to know the instance", 0.2)


def publish_secret(host, devices, mode):
    text = write_devices(host.dir / "devices", devices).read_text()
    publish_volume(host, "/run/secret", {"fencing.conf": text}, mode)


def mount_secret(helm, devices):
    """Applies fencing.yaml. Returns the options of podman."""
    values = settings("openstack-helm/fencing.yaml")
    mounts = values["pod"]["mounts"]["masakari_engine"]["masakari_engine"]
    helm.control.update(values["conf"]["masakari"])
    publish_secret(helm.host, devices, mounts["volumes"][0]["secret"]["defaultMode"])
    return [f"--volume=/run/secret:{mounts['volumeMounts'][0]['mountPath']}:ro"]


def mount_file(kolla, devices):
    """As the guide of 0.6.0 had it. Returns the options of podman."""
    directory = kolla.directory("masakari-fencing", 0o755)
    kolla.host.run(["chown", kolla.user_id, write_devices(directory / "fencing.conf", devices)])
    kolla.control["fencing"] = {"devices_file": "/etc/masakari-fencing/fencing.conf"}
    return [f"--volume={directory}:/etc/masakari-fencing:ro"]


@each_tool
def test_a_failed_host_is_fenced_and_evacuated(tool, store):
    """The engine runs on h1, and h2 fails. The Secret is corrected while the engine runs."""
    with Host("h2") as failing, Host("h1", binds=[store, failing.dir]) as host, \
            Bmc(failing, seen_from=host) as bmc:
        for each in (host, failing):
            start_libvirt(each, tool.user_id)
        deployment, rest = tool(host, store, ENDPOINT), Rest(PORT, host)
        deployment.control["libvirt"] = {"host_uris": ",".join(
            ["h1:qemu:///system", "h2:qemu+unix:///system?socket=/run/h2/libvirt-sock"])}
        options = (mount_secret(deployment, {"h2": bmc.device("outdated")}) if tool is Helm
                   else mount_file(deployment, {"h2": bmc.device()}))
        engine = start_control(deployment, *options, f"--volume={failing.dir}/libvirt:/run/h2")
        segment, _ = rest.segment_with_host("h1")
        rest.post(f"/segments/{segment}/hosts", {"host": {
            "name": "h2", "type": "KVM", "control_attributes": "none"}})
        uuid = guest.new_uuid()
        failing.start_guest(guest.firmware("vm", uuid=uuid, metadata=MARKED))
        wait_known(deployment, uuid)
        if tool is Helm:
            assert lines_with(deployment.doctor(engine), "PROBLEM fencing")
            publish_secret(host, {"h2": bmc.device()}, 0o644)
        findings = deployment.doctor(engine)
        assert lines_with(findings, "OK", "the fence devices of 1 of 2 hosts answer"), findings

        failing.run(["sh", "-c", "kill -STOP $(cat /run/libvirtd.pid)"])
        now = host.run(["date", "-u", "+%FT%T"]).stdout.strip()
        rest.post("/notifications", {"notification": {
            "type": "COMPUTE_HOST", "hostname": "h2", "generated_time": now, "payload": {
                "event": "STOPPED", "cluster_status": "OFFLINE", "host_status": "NORMAL"}}})
        wait_until(lambda: host.qemu_pid("vm"), 180, "the evacuation", 0.2)
        assert not failing.is_on()
        assert PASSWORD not in deployment.log(engine)


@pytest.mark.parametrize("is_patched", [False, True])
def test_an_engine_in_a_pod_says_if_it_does_not_know_its_node(is_patched, host, store):
    start_libvirt(host, Helm.user_id)
    helm = Helm(host, store, ENDPOINT)
    pod = settings("openstack-helm/engine-patch.yaml")["spec"]["template"]["spec"]
    patch = [f"--env={pod['containers'][0]['env'][0]['name']}=h1"] if is_patched else []
    engine = start_control(helm, *mount_secret(helm, {}), *patch)
    text = "does not know the node of its pod"
    assert helm.log(engine).count(text) == int(not is_patched)
    assert len(lines_with(helm.doctor(engine), "WARNING container", text)) == int(not is_patched)
