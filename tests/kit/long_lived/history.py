# SPDX-License-Identifier: Apache-2.0
"""A history is a list of rounds. The events of a round follow each other without a repair."""
import random
import time

from kit.long_lived.events import EVENTS
from kit.long_lived.judge import Judge
from kit.long_lived.messages import Messages
from kit.long_lived.modes import WITH_CEPH, WITHOUT_CEPH, Mode
from kit.long_lived.runbook import Runbook
from kit.long_lived.scene import Event, Scene
from kit.long_lived.site import Site
from kit.long_lived.waiting import leave_instance_waiting

MAX_HOSTS_OUT = 4  # of nine, so that a cluster keeps its quorum
MAX_EVENTS_IN_ROUND = 4
# The events of the mode with Ceph are long. It gets these as well, and so many that its seed draws.
BASIC_EVENTS, DRAWN_EVENTS = ("host_freezes", "instance_crashes", "rack_switch_restarts"), 2
History = list[list[Event]]


def deal(seed: int) -> dict[Mode, list[Event]]:
    """Shares the events out, so that the default histories together have all of them."""
    hands = {mode: [one for one in EVENTS.values() if one.in_each_mode and mode in one.modes]
             for mode in WITHOUT_CEPH}

    def choices(one: Event) -> list[list[Event]]:
        return [hands[mode] for mode in one.modes if mode in WITHOUT_CEPH]

    rest = [one for one in EVENTS.values() if not one.in_each_mode and choices(one)]
    dice = random.Random(seed)
    dice.shuffle(rest)
    for one in sorted(rest, key=lambda one: len(choices(one))):  # those with little choice first
        min(choices(one), key=len).append(one)
    for mode in WITH_CEPH:
        own = [one for one in EVENTS.values() if not choices(one) or one.name in BASIC_EVENTS]
        hands[mode] = own + dice.sample([one for one in EVENTS.values()
                                         if mode in one.modes and one not in own], DRAWN_EVENTS)
    return hands


def draw(mode: Mode, seed: int, everything: bool = False) -> History:
    """The history of a seed, with the mode's share of the events or with all that it can have."""
    dice = random.Random(f"{seed} {mode.value}")
    events = ([one for one in EVENTS.values() if mode in one.modes] if everything
              else deal(seed)[mode])
    dice.shuffle(events)
    rounds = [[one] for one in events if one.needs_green]
    for one in (one for one in events if not one.needs_green):
        with_room = [others for others in rounds if len(others) < MAX_EVENTS_IN_ROUND
                     and one.hosts + sum(other.hosts for other in others) <= MAX_HOSTS_OUT]
        if with_room:
            dice.choice(with_room).append(one)
        else:
            rounds.append([one])
    dice.shuffle(rounds)
    return rounds


def parse(mode: Mode, words: list[str]) -> History:
    """Reads what spell() writes. Raises ValueError."""
    rounds = [word.split("+") for word in words]
    for name in (name for names in rounds for name in names):
        if name not in EVENTS or mode not in EVENTS[name].modes:
            raise ValueError(f"the mode {mode.value} has no event '{name}'; see --list")
    return [[EVENTS[name] for name in names] for names in rounds]


def spell(history: History) -> str:
    """A history as the command line takes it."""
    return " ".join("+".join(one.name for one in events) for events in history)


def play(site: Site, history: History, seed: int, has_waiting_instance: bool) -> None:
    """Takes a new site through a history. Raises Fault at the first one."""
    progress, began = site.timeline.progress, time.monotonic()
    judge = Judge(site)
    runbook = Runbook(site, judge)
    progress("installing the site; its first forecast takes three minutes")
    site.install()
    judge.after_repair()
    if has_waiting_instance:
        progress(str(leave_instance_waiting.__doc__))
        leave_instance_waiting(Scene(site, site.cloud, judge, runbook, random.Random(seed)))
    number, total = 0, sum(map(len, history))
    for events in history:
        messages = Messages(site)
        for one in events:
            number += 1
            messages.note_event(one.name)
            progress(f"[{number}/{total}] {one.name}: {one.play.__doc__}")
            # With dice of its own, an event makes the same choices in a shortened history.
            one.play(Scene(site, site.cloud, judge, runbook, random.Random(f"{seed} {one.name}")))
            judge.after_event()
        progress("repairing")
        site.record("hosts")
        runbook.repair()
        judge.after_repair()
        judge.check_messages(messages)
        progress(f"{len(messages.sent())} messages were sent")
        progress(f"green, {(time.monotonic() - began) / 60:.0f} minutes after the start")
