# SPDX-License-Identifier: Apache-2.0
"""Where the time goes after a power cut on the real chain, by the logs of Corosync and nova-api.

    power cut | Corosync | fencing | masakari-c | Nova | the guest writes

Corosync's share ends with the membership that lacks the host, and that of fencing with the last
answer of the fence device. masakari-c's ends when nova-api gets the request to evacuate, and so
includes the time in which Nova answers the engine's earlier requests.
"""
import datetime
import re
import time
import typing

from kit.host import KitError, whole_lines
from kit.real_chain.chain import Chain

OUR_SHARE = "of that, masakari-c"
MEMBER_LEFT = re.compile(r"^(\w{3} [ \d]\d [\d:.]{12}) .*A new membership .* Members left", re.M)
REQUEST = re.compile(r'^([\d-]{10} [\d:.]{12}) .*"(\w+ \S+)(?: HTTP/1\.1)?" status: (\d+) .*'
                     r" time: ([\d.]+)", re.M)


class Request(typing.NamedTuple):
    """One that nova-api has answered."""
    began: float
    ended: float
    what: str
    status: int


def missed_at(chain: Chain, cut: float) -> float:
    """When Corosync on the first other host has given the host up."""
    year = time.localtime(cut).tm_year
    times = [datetime.datetime.strptime(f"{year} {stamp}", "%Y %b %d %H:%M:%S.%f").timestamp()
             for name, program in chain.cluster.programs.items() if name.startswith("corosync ")
             for stamp in MEMBER_LEFT.findall(whole_lines(program.log))]
    return min(at for at in times if at > cut)


def requests_until_evacuation(chain: Chain, since: float) -> list[Request]:
    """The last one is the evacuation: no other action is answered with 200."""
    found = []
    for stamp, what, status, took in REQUEST.findall(
            whole_lines(chain.nova.daemons["nova-api"].log)):
        ended = datetime.datetime.fromisoformat(stamp).timestamp()
        if ended - float(took) > since:
            found.append(Request(ended - float(took), ended, what, int(status)))
    found.sort()
    for number, request in enumerate(found):
        if request.what.endswith("/action") and request.status == 200:
            return found[:number + 1]
    raise KitError("the log of nova-api shows no evacuation")


def busy_s(requests: list[Request], until: float) -> float:
    """For how long at least one of them was under way."""
    total, counted = 0.0, 0.0
    for request in requests:
        total += max(0.0, min(request.ended, until) - max(request.began, counted))
        counted = max(counted, request.ended)
    return total


def split_power_cut(chain: Chain, host: str, cut: float, written: float,
                    say: typing.Callable[[str], None]) -> dict[str, float]:
    """The seconds of each share. It says when each request to Nova began, and how long it took."""
    missed = missed_at(chain, cut)
    fenced = min(at for at, *run in chain.cluster.power.runs
                 if at > cut and run == ["off", host, 0])
    *earlier, evacuation = requests_until_evacuation(chain, fenced)
    for request in *earlier, evacuation:
        say(f"  {request.began - fenced:5.2f} s after the fencing, for"
            f" {request.ended - request.began:4.2f} s: {request.what}")
    return {"of that, Corosync": missed - cut,
            "of that, fencing": fenced - missed,
            OUR_SHARE: evacuation.began - fenced,
            "of masakari-c's share, waiting for Nova's answers": busy_s(earlier, evacuation.began),
            "of that, Nova and the guest's boot": written - evacuation.began}
