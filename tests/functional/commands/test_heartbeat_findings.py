# SPDX-License-Identifier: Apache-2.0
"""What doctor makes of the storage heartbeats, with a stand-in for the agent. tests/ceph has the
real one."""
from fakes.nova import ModelNova
from kit.pacemaker.fencing import write_devices
from kit.product.doctor import doctor, one
from kit.product.findings import check_in
from kit.product.recovery_site import Site

SUBJECT = "storage heartbeat"
FSID = "5f1c0e52-7a34-4c1e-9b0a-0d6f3f6c119e"
HOSTS = ("good", "stuck", "cloned", "gone", "refused", "older")
AGENT = """#!/bin/sh
grep ^object= | nl -v0 | while read -r index _ _ object; do
    case ${object##*.} in
    good) echo "heartbeat $index read 1 masakari.beat 1 $(date +%s) works 1" ;;
    stuck) echo "heartbeat $index read 1 masakari.beat 1 7 works 1" ;;
    cloned) echo "heartbeat $index read 1 masakari.beat 1 $(date +%s) works 2" ;;
    *) echo "heartbeat $index missing 1 the object does not exist" ;;
    esac
done
"""


def test_doctor_says_why_a_heartbeat_is_of_no_use():
    with ModelNova(hosts=HOSTS) as nova, Site(nova, host="ctl1") as site:
        services = site.services
        site.segment_of("auto", *HOSTS)
        check_in(services, "older")
        assert not [line for line in doctor(services)[1] if f"{SUBJECT}:" in line]

        check_in(services, "refused", storage_heartbeat={"works": False, "cause": "no key"})
        for host in HOSTS[:4]:
            check_in(services, host, storage_heartbeat={
                "works": True, "counter": 1, "fsid": FSID, "pool": "vms",
                "object": f"masakari.beat.{host}"})
        lines = doctor(services)[1]
        one(lines, "WARNING", SUBJECT, "refused is not written (no key)")
        one(lines, "WARNING", SUBJECT, "no device is configured", *HOSTS[:5])

        agent = services.dir / "fence_ceph_blocklist"
        agent.write_text(AGENT)
        agent.chmod(0o755)
        services.options["fencing"] |= {"agents_dir": services.dir, "devices_file": write_devices(
            services.dir / "fencing.conf",
            {"* heartbeat": {"agent": agent.name, "heartbeat_only": "true"}})}
        lines = doctor(services)[1]
        one(lines, "OK", SUBJECT, "advances on 1 of 6 hosts")
        one(lines, "WARNING", SUBJECT, "of stuck does not advance")
        one(lines, "WARNING", SUBJECT, "of cloned has another boot ID")
        one(lines, "WARNING", SUBJECT, "of gone cannot be read (the object does not exist)")
        assert len([line for line in lines if f"{SUBJECT}:" in line]) == 5
