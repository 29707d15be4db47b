# SPDX-License-Identifier: Apache-2.0
"""Programs that only observe.

    make_observer(services)                 # before db_sync()
    wait_observed(services, "fence")        # the newest observation, once it has that action
"""
import json
from typing import Any

from kit.host import wait_until
from kit.product.forecast import run_status
from kit.services import Services


def make_observer(services: Services) -> Services:
    """Changes the options as the manual says: the switch, a new database and a port."""
    services.options["DEFAULT"] |= {"observe_only": "true", "observer_listen_port": services.port}
    services.options["database"] = {"connection": f"sqlite:///{services.dir / 'observer.sqlite'}"}
    return services


def observations(services: Services) -> list[dict[str, Any]]:
    """The newest first."""
    found: list[dict[str, Any]] = json.loads(
        run_status(services, "observations", "--json").stdout)["observations"]
    return found


def wait_observed(services: Services, action: str, **values: object) -> dict[str, Any]:
    """Waits until the newest observation is so, and has its plan if it gets one."""
    def look() -> dict[str, Any] | None:
        newest = next(iter(observations(services)), {})
        has_plan = newest.get("instances") is not None or not newest.get("missing")
        return newest if has_plan and {"action": action, **values}.items() <= newest.items() \
            else None

    found: dict[str, Any] = wait_until(look, 300, f"the observation '{action}' {values}", 0.5)
    return found
