#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Instances of the model of Nova crash one after the other, and are reported, on a booted host.

    steady_crashes.py HOST TOKEN API_URL...

A notification is posted as a monitor does it: again, and to the next API, until one accepts it.
Each accepted instance is printed. It ends when standard input does.
"""
import datetime
import itertools
import json
import select
import sys
import time
import urllib.error
import urllib.request

HOST, TOKEN, *APIS = sys.argv[1:]
NOVA = "http://127.0.0.1:8774"


def post(url, body):
    request = urllib.request.Request(url, data=json.dumps(body).encode(), headers={
        "X-Auth-Token": TOKEN, "Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=60) as answer:
        return json.load(answer)


def deliver(instance):
    now = datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S")
    for api in itertools.cycle(APIS):
        try:
            post(f"{api}/notifications", {"notification": {
                "type": "VM", "hostname": HOST, "generated_time": now, "payload": {
                    "event": "LIFECYCLE", "instance_uuid": instance,
                    "vir_domain_event": "STOPPED_FAILED"}}})
            return
        except urllib.error.HTTPError as error:
            if error.code == 409:  # an earlier try was stored, and its answer lost
                return
            if error.code < 500:
                raise
        except OSError:
            pass
        time.sleep(0.2)


while not select.select([sys.stdin], [], [], 0.5)[0]:
    crashed = post(f"{NOVA}/test/boot_crashed", [HOST])["result"]
    deliver(crashed)
    print(crashed, flush=True)
