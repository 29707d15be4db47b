# SPDX-License-Identifier: Apache-2.0
"""masakari-status among real services."""
from kit.product.doctor import doctor, one
from kit.product.findings import watch
from kit.product.recovery_site import cloud_site


def test_the_doctor_understands_real_services(cloud):
    with cloud_site(cloud) as site:
        names = list(cloud.nova.services())
        site.segment_of("auto", *names)
        watch(site.services, *names)
        guest = cloud.nova.boot("looked-after", names[0])
        try:
            site.engine()
            _, lines = doctor(site.services)
        finally:
            cloud.nova.delete(guest)
    for subject in ("database", "engine", "broker", "Keystone", "Nova", "names", "protection",
                    "room"):
        one(lines, "OK", subject)
    one(lines, "OK", "permissions", "Nova allows 12 of the 12 calls")
    one(lines, "WARNING", "disks", "looked-after")
    assert not any(line.startswith("PROBLEM") for line in lines), lines


def test_the_doctor_names_what_novas_policy_refuses_and_changes_nothing(cloud):
    """The policy refuses these rules to the engine's account, and allows the role `recovery` to
    list and show instances without making it an administrator."""
    refused = ("os-instance-actions:list", "os-server-diagnostics", "servers:migrations:index",
               "os-evacuate", "os-services:update", "os-migrations:index", "os-aggregates:index",
               "os-aggregates:add_host", "os-hypervisors:list-detail", "servers:allow_all_filters",
               "os-instance-actions:show")
    rules = {f"os_compute_api:{rule}": "!" for rule in (*refused, "os-extended-server-attributes")}
    rules |= {f"os_compute_api:servers:{rule}": "role:admin or role:recovery"
              for rule in ("detail", "detail:get_all_tenants", "show")}
    nova = cloud.nova
    cloud.keystone.user("no-admin", "service", "recovery")

    def records():
        services = {host: (service["status"], service["forced_down"])
                    for host, service in nova.services().items()}
        return [services, *(nova.call("GET", path) for path in (
            f"/servers/{guest}", f"/servers/{guest}/os-instance-actions",
            f"/os-migrations?instance_uuid={guest}", "/os-aggregates"))]

    with cloud_site(cloud) as site, nova.api_with_policy("strict", rules) as region:
        options = site.services.options
        options["host_failure"]["add_reserved_host_to_aggregate"] = "true"
        guest = nova.boot("tried-on", next(iter(nova.services())))
        try:
            before = records()
            _, allowed = doctor(site.services)
            options["DEFAULT"]["os_region_name"] = region
            _, strict = doctor(site.services)
            options["DEFAULT"]["os_privileged_user_name"] = "no-admin"
            _, no_admin = doctor(site.services)
            assert records() == before
        finally:
            nova.delete(guest)
    one(allowed, "OK", "permissions", "Nova allows 14 of the 14 calls")
    for rule in refused:
        is_mild = rule.startswith(("os-server-diagnostics", "servers:",
                                   "os-instance-actions:show"))
        one(strict, "WARNING" if is_mild else "PROBLEM", "permissions", f":{rule} in Nova's policy")
    for call in ("GET /servers/detail", "GET /servers/{id}"):
        one(strict, "PROBLEM", "permissions", f"OS-EXT-SRV-ATTR:host in {call}")
    one(no_admin, "PROBLEM", "permissions", "os-services:list")
    one(no_admin, "PROBLEM", "permissions", "with 404", "context_is_admin")
    one(no_admin, "WARNING", "permissions", "lacks the role admin (it has: recovery)")
