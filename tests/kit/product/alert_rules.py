# SPDX-License-Identifier: Apache-2.0
"""The rules for Prometheus and the dashboard, and time series with which promtool tests them."""
import subprocess
import time as clock

import yaml
from prometheus_client.parser import text_string_to_metric_families

from kit.host import ROOT

ALERTS = ROOT / "deploy/prometheus/alerts.yml"
RULES = {rule["alert"]: rule for group in yaml.safe_load(ALERTS.read_text())["groups"]
         for rule in group["rules"]}
ENGINES = ("ctl1:9542", "ctl2:9542")
ON_CMP1 = 'host="cmp1",segment="rack"'
LEASE = "masakari_engine_lease_end_seconds"
DASHBOARD = ROOT / "deploy/grafana/masakari.json"


def during(begin, end=float("inf"), value=1, otherwise=None):
    return lambda time: value if begin <= time < end else otherwise


def lease(offset=0):
    """An engine renews it every 4 s for 12 s, by a clock that is so far ahead."""
    return lambda time: time - time % 4 + 12 + offset


def finding(name, level="problem", place=ON_CMP1, acknowledged="false"):
    return (f'masakari_finding{{name="{name}",level="{level}",{place},'
            f'acknowledged="{acknowledged}"}}')


def sampled(series, step, length):
    """As promtool wants them. A series that names no instance comes from both engines."""
    for name, function in {LEASE: lease(), **series}.items():
        values, last = [], None
        for value in map(function, range(0, length + 1, step)):
            values.append(str(value) if value is not None else "_" if last is None else "stale")
            last = value
        metric, _, labels = name.rstrip("}").partition("{")
        for instance in [None] if "instance=" in labels else ENGINES:
            own = f'instance="{instance}",' if instance else ""
            yield {"series": f"{metric}{{{own}{labels}}}", "values": " ".join(values)}


def promtool(tmp_path, evaluation, tests, files=(ALERTS,)):
    (tmp_path / "test.yml").write_text(yaml.safe_dump({
        "rule_files": list(map(str, files)), "evaluation_interval": f"{evaluation}s",
        "tests": tests}))
    done = subprocess.run(["promtool", "test", "rules", tmp_path / "test.yml"], text=True,
                          timeout=600, capture_output=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def check_firing(tmp_path, page, files, alertnames):
    """Only these rules fire if an engine's metrics stay for five hours as they are on this page.
    Those that are times advance with the clock."""
    now, series = clock.time(), {}
    for family in text_string_to_metric_families(page):
        for name, labels, value, *_ in family.samples if family.type != "histogram" else ():
            labelled = ",".join(f'{key}="{text}"' for key, text in labels.items())
            is_time = name.endswith("_seconds") and abs(value - now) < 86400
            series[f"{name}{{{labelled}}}"] = (
                (lambda time, ahead=value - now: round(time + ahead)) if is_time
                else during(0, value=value))
    series.pop(f"{LEASE}{{}}")
    for file in files:
        promtool(tmp_path, 300, [{
            "interval": "300s", "input_series": list(sampled(series, 300, 5 * 3600)),
            "promql_expr_test": [{
                "expr": 'max by (alertname) (max_over_time(ALERTS{alertstate="firing"}[6h]))',
                "eval_time": "5h",
                "exp_samples": [{"labels": f'{{alertname="{name}"}}', "value": 1}
                                for name in alertnames]}]}], [file])
