# SPDX-License-Identifier: Apache-2.0
"""A password was changed in Keystone and in masakari.conf, and the services still have the old."""
import json

from fakes.keystone import ModelKeystone, ask, services_of
from fakes.nova import ModelNova
from kit.host import wait_until
from kit.product.doctor import doctor, one
from kit.product.findings import findings
from kit.product.recovery_site import Site


class NewPasswordKeystone(ModelKeystone):
    def answer(self, method, path, headers, body):
        if method == "POST" and b'"new"' not in body:
            return 401, {}, b'{"error": {"code": 401, "message": "wrong password"}}'
        return super().answer(method, path, headers, body)


def refusals(services):
    lines = doctor(services, "--json", failing="crm_mon")[1]
    return [line for line in json.loads("".join(lines))
            if line.get("name") in ("password_refused", "monitor_refused")]


def test_doctor_shows_what_the_running_api_knows():
    with NewPasswordKeystone() as keystone, ModelNova() as nova, services_of(keystone) as services:
        services.options["DEFAULT"] |= nova.options()
        keystone.knows("t1")
        api = services.api()
        services.options["keystone_authtoken"]["password"] = "new"
        assert ask(services, "/v1/segments", {"X-Auth-Token": "t1"})[0] == 503
        found, = wait_until(lambda: refusals(services), 60, "the API's check-in", 0.5)
        assert found["level"] == "PROBLEM" and found["remedy"].startswith("restart masakari-api")
        assert found["text"].startswith(f"on h1:{services.port}, Keystone refuses the account")

        api.stop()
        services.api()
        assert ask(services, "/v1/segments", {"X-Auth-Token": "t1"})[0] == 200
        assert refusals(services) == []


def test_doctor_shows_what_the_running_engine_has_found():
    with NewPasswordKeystone() as keystone, ModelNova() as nova, Site(nova, host="ctl1") as site, \
            services_of(keystone) as other:
        services = site.services
        services.options["DEFAULT"]["auth_strategy"] = "keystone"
        services.options["keystone_authtoken"] = other.options["keystone_authtoken"]
        services.options["checks"] = {"interval": 1}
        engine = services.engine()
        wait_until(lambda: any(key.startswith("password_refused") for key in findings(services)),
                   60, "the engine's check", 0.3)
        found, = refusals(services)
        assert found["remedy"].startswith("correct [keystone_authtoken]")

        services.options["keystone_authtoken"]["password"] = "new"
        one(doctor(services, failing="crm_mon")[1], "PROBLEM", "Keystone", "Keystone: on ctl1, ",
            "remedy: restart masakari-engine and masakari-api")
        engine.stop()
        services.engine()
        wait_until(lambda: not refusals(services), 60, "the finding to clear", 0.5)
