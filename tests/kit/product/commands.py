# SPDX-License-Identifier: Apache-2.0
"""masakari-manage and masakari-status, run as an operator runs them.

    done(site.services, "host maintenance cmp1 on")      # the output of a command that succeeds
    refused(site, "host fence cmp9")                     # the message of one that does not
    wait_for(site, "cmp1", "maintenance")                # the host, as `hosts --json` has it
"""
import json
import os
import subprocess

from kit.host import KitError, wait_until
from kit.services import program


def command(services, line):
    return [program("masakari-manage"), "--config-file", services.config_file(), *line.split()]


def manage(services, line, stdin=subprocess.DEVNULL, **env):
    return subprocess.run(command(services, line), stdin=stdin, capture_output=True, text=True,
                          check=False, timeout=60, env={**os.environ, **env})


def done(services, line, **kwargs):
    """The output of a command that must succeed."""
    result = manage(services, line, **kwargs)
    assert result.returncode == 0, result.stderr
    return result.stdout


def inventory(services):
    """{segment: {host: the host as the API shows it}}"""
    return {segment["name"]: {host["name"]: host for host in
                              services.rest.get(f"/segments/{segment['uuid']}/hosts")["hosts"]}
            for segment in services.rest.get("/segments")["segments"]}


def status(site, *words):
    return subprocess.run(
        [program("masakari-status"), "--config-file", site.services.config_file(), *words],
        capture_output=True, text=True, check=False, timeout=120)


def overview(site):
    result = status(site, "hosts", "--json")
    assert result.returncode == 0, result.stderr
    return json.loads(result.stdout)


def host_of(site, name):
    return next(host for host in overview(site)["hosts"] if host["name"] == name)


def wait_for(site, name, state, waits_for=None):
    def look():
        host = host_of(site, name)
        return host if (host["state"], host["waits_for"]) == (state, waits_for) else None

    try:
        return wait_until(look, 90, f"{name} to be {state} and wait for {waits_for}")
    except KitError as error:  # the site and its logs are gone when the failure is read
        raise KitError(f"{error}; it is {host_of(site, name)}\n"
                       f"{status(site, 'events').stdout}") from error


def refused(site, line):
    """The message of a command that must be refused and change nothing."""
    before = overview(site)
    result = manage(site.services, line)
    assert result.returncode != 0 and result.stdout.count("\n") <= 1, result
    assert overview(site) == before
    return result.stderr


def refusal(site, line):
    """All output of a command that must end with status 1. The site may change meanwhile."""
    result = manage(site.services, line)
    assert result.returncode == 1, result
    return result.stdout + result.stderr


def work(site):
    return json.loads(status(site, "work", "--json").stdout)


def members(site):
    return {name: " ".join(sorted(hosts)) for name, hosts in inventory(site.services).items()}


def wait_members(site, **wanted):
    wait_until(lambda: members(site) == wanted, 120, f"the hosts {wanted}", 0.2)
