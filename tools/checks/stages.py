# SPDX-License-Identifier: Apache-2.0
"""The stages, and which of them `make quick`, `make check` and `make gate` run.

A stage whose name ends in -full adds the slow variants, such as the cases that are marked `full`.
"""
import os
import pathlib
import re
import sys

from checks.schedule import Plan
from checks.stage import Stage

SANITIZER_ENV = {
    "ASAN_OPTIONS": "detect_leaks=1:abort_on_error=1:detect_stack_use_after_return=1",
    "UBSAN_OPTIONS": "halt_on_error=1:abort_on_error=1:print_stacktrace=1",
    # GLib itself is not built for it; tools/tsan/glib_order.c tells what its locks order.
    "TSAN_OPTIONS": "halt_on_error=1:abort_on_error=1:second_deadlock_stack=1:"
                    "ignore_noninstrumented_modules=1:atexit_sleep_ms=0",
    # GLib 2.74 hands blocks from thread to thread; malloc() does so where sanitizers see it.
    "G_SLICE": "always-malloc",
}
# A commit of main whose files have all passed `analysis`.
ANALYZED = "578882832333eeb84c658738a96cee2638e87b22"
NOT_FULL = ["-m", "not full"]
OUTAGES = "tests/ceph/test_outages.py"
# Each has a chain of its own.
WITHOUT_CLUSTER = ["tests/chain/test_without_cluster.py", "tests/chain/test_way_back.py"]
# They count the room on each host, which the leftovers of other cases would change.
TIGHT_ROOM = ["tests/chain/test_second_day.py", "tests/chain/test_pinned_cpus.py"]
STARTS_THREADS = re.compile(r"g_thread_new|msk_task_start|msk_worker_new|msk_http_server_")
# Without optimization they compile faster, and no memory access is removed before it is checked.
SANITIZER_OPTIONS = ["-Doptimization=0", "-Dc_args=-g1"]
UNOPTIMIZED = ["--buildtype=debug", "-Ddebug=false"]
# qemu-user does not pass a failed exec on to posix_spawn(), and lacks PR_SET_CHILD_SUBREAPER.
NOT_EMULATED = ["/child_process/not_started", "/fence_agent/missing",
                "/child_process/starts_others", "/heartbeat_read/a-missing-agent-is-a-failure"]


def build_plain(stage: Stage) -> pathlib.Path:
    """The build of `make all`."""
    return stage.build("build")


def build_asan(stage: Stage) -> pathlib.Path:
    """The build by clang: its warnings are errors too, and its UBSan sees more than GCC's.
    Each of its 200 programs has the sanitizers linked in, which lld does in a fraction of the time.
    """
    return stage.build("build-asan", [*SANITIZER_OPTIONS, "-Db_sanitize=address,undefined",
                                      "-Db_lundef=false"], {"CC": "clang-22", "CC_LD": "lld"})


def build_tsan(stage: Stage, *targets: str) -> pathlib.Path:
    """The build for ThreadSanitizer, by GCC: the given targets, or all."""
    return stage.build("build-tsan", [*SANITIZER_OPTIONS, "-Db_sanitize=thread"], targets=targets)


def installed(stage: Stage, name: str) -> pathlib.Path:
    """The folder of an entry of tools/programs.txt."""
    return stage.root / (os.environ.get("MSK_PROGRAMS") or "build/programs") / name


def machine_file(stage: Stage, system: str) -> pathlib.Path:
    """Unpacks the libraries of another system, and returns the file that describes it to meson."""
    path = stage.root / "build" / f"{system}.ini"
    stage.must([sys.executable, "-m", "kit.machines.sysroots", system, path],
               {"PYTHONPATH": "tests"})
    return path


def lint_changed(stage: Stage) -> None:
    """all lint checks, on the files that have changed"""
    stage.lint(["--build", build_plain(stage), "--changed"])


def style(stage: Stage) -> None:
    """the lint checks that need no build: format, layers, spelling, scripts, types, links"""
    stage.lint(["style"])


def analyze(stage: Stage, *options: str) -> None:
    """Runs the self-test of all lint checks, and then the slow checks."""
    build = build_plain(stage)
    stage.meson(build, ["--suite", "lint"])
    stage.lint(["--build", build, *options, "analysis"])


def analysis(stage: Stage) -> None:
    """clang-tidy and cppcheck for the files that differ from ANALYZED; the compiler's flags"""
    is_known = stage.run(["git", "cat-file", "-e", ANALYZED]) == 0  # not in a shallow clone
    analyze(stage, "--shallow", *(["--since", ANALYZED] if is_known else []))


def analysis_full(stage: Stage) -> None:
    """the same for all files, and clang-tidy's analyzer follows as many paths as by default"""
    analyze(stage)


def unit_quick(stage: Stage) -> None:
    """unit tests and the simulator, whose scenarios are not repeated with a failing call"""
    build = build_plain(stage)
    stage.meson(build, ["--suite", "unit", "--no-suite", "scenarios"])
    stage.meson(build, ["--suite", "scenarios", "--test-args=--faults=0"])


def unit(stage: Stage) -> None:
    """unit tests and the simulator"""
    stage.meson(build_plain(stage), ["--suite", "unit"])


def unit_full(stage: Stage) -> None:
    """the same, and the scenarios to their full length, although they have settled"""
    stage.meson(build_plain(stage), ["--suite", "unit", "--suite", "full-length"])


def new_seeds(stage: Stage) -> None:
    """500 random histories for each backend, from a seed that it draws; MSK_SEED repeats one"""
    stage.draw_histories(build_plain(stage), 500)


def new_seeds_full(stage: Stage) -> None:
    """the same with 5,000 for each backend"""
    stage.draw_histories(build_plain(stage), 5000)


def contract(stage: Stage) -> None:
    """recorded REST calls"""
    stage.pytest(build_plain(stage), ["tests/contract"])


def model(stage: Stage) -> None:
    """the model of claim, lease and takeover, checked by spin"""
    stage.meson(build_plain(stage), ["--suite", "formal"])


def fuzz(stage: Stage) -> None:
    """every file of the fuzz corpora, under ASan and UBSan"""
    stage.meson(build_asan(stage), ["--suite", "fuzz"], SANITIZER_ENV)


def asan(stage: Stage) -> None:
    """unit tests, 40 random histories and scenarios with failing calls, under ASan and UBSan"""
    build = build_asan(stage)
    stage.meson(build, ["--suite", "unit", "--no-suite", "simulator"], SANITIZER_ENV)
    stage.meson(build, ["scenarios-operator-nova_edits"], SANITIZER_ENV)
    stage.meson(build, ["--suite", "early-faults"], SANITIZER_ENV)
    stage.meson(build, ["--test-args=--histories=20", "histories", "libvirt-histories"],
                SANITIZER_ENV)


def old_libraries(stage: Stage) -> None:
    """unit and contract tests with libraries and tools as old as those of EL 9 and Ubuntu 22.04"""
    images = os.environ.get("MSK_IMAGES", str(stage.root / "build/images"))
    env = {"PATH": f"{images}/bullseye-amd64-libraries/meson:{installed(stage, 'old')}/bin:"
                   f"{os.environ['PATH']}"}
    # This meson takes UNOPTIMIZED for the type plain. The machine file has -g0 instead.
    build = stage.build("build-old",
                        ["--buildtype=debug", "--native-file", machine_file(stage, "old")], env)
    stage.meson(build, ["--suite", "unit", "--no-suite", "simulator"], env)
    stage.meson(build, ["--test-args=--histories=10", "histories", "libvirt-histories"], env)
    stage.pytest(build, ["tests/contract", "tests/platforms"], {"MSK_IMAGES": images})


def arm64(stage: Stage) -> None:
    """unit tests and four random histories, compiled for arm64 and run by qemu-user"""
    build = stage.build("build-arm64", [*UNOPTIMIZED, "--cross-file", machine_file(stage, "arm64")])
    # Emulation is some ten times slower.
    stage.meson(build, ["--timeout-multiplier=50", "--suite", "unit", "--no-suite", "simulator",
                        "--test-args=" + " ".join(f"-s {case}" for case in NOT_EMULATED)])
    stage.meson(build, ["--test-args=--histories=2", "histories", "libvirt-histories"])


def functional(stage: Stage) -> None:
    """the real programs, under ASan and UBSan"""
    stage.pytest(build_asan(stage), ["-m", "not full and not plain_build", "tests/functional",
                                     "tests/contract/test_mutations.py"], SANITIZER_ENV)


def functional_plain(stage: Stage) -> None:
    """the functional tests that need a build without sanitizers: upgrades, memory, tools"""
    stage.pytest(build_plain(stage), ["-m", "not full and plain_build", "tests/functional"])


def functional_full(stage: Stage) -> None:
    """the same, with the cases marked `full`"""
    stage.pytest(build_plain(stage), ["-m", "plain_build", "tests/functional"])


def console(stage: Stage) -> None:
    """the console in Chromium, against the real programs under ASan and UBSan"""
    stage.pytest(build_asan(stage), [*NOT_FULL, "tests/console"], SANITIZER_ENV, workers=2)


def console_full(stage: Stage) -> None:
    """the same without sanitizers, and with 2,000 hosts and a real Keystone"""
    stage.pytest(build_plain(stage), ["tests/console"], workers=2)


def preact_npm(stage: Stage) -> None:
    """the console with Preact 11 in place of Debian's Preact 8"""
    library = installed(stage, "preact") / "node_modules/preact"
    build = stage.build("build-preact", [*UNOPTIMIZED, f"-Dpreact={library}"], targets=["programs"])
    stage.pytest(build, [*NOT_FULL, "tests/console"], workers=2)


def asan_full(stage: Stage) -> None:
    """all unit and contract tests, the simulator and the other functional tests, under ASan"""
    build = build_asan(stage)
    stage.meson(build, ["--suite", "unit"], SANITIZER_ENV)
    stage.pytest(build, ["-m", "not plain_build", "tests/contract", "tests/functional"],
                 SANITIZER_ENV)


def tsan(stage: Stage) -> None:
    """the unit tests that start threads and the cases marked `threads`, under TSan"""
    sources = [path for path in sorted(stage.root.glob("src/**/test-*.c"))
               if STARTS_THREADS.search(path.read_text(encoding="utf-8"))]
    # A test program lies in the top folder of its layer.
    build = build_tsan(stage, "programs", "tests/kit/hostns", "tests/kit/witness.bin",
                       *(f"src/{path.relative_to(stage.root).parts[1]}/{path.stem}"
                         for path in sources))
    stage.meson(build, [path.stem.removeprefix("test-") for path in sources], SANITIZER_ENV)
    stage.pytest(build, ["-m", "threads", "tests/functional"], SANITIZER_ENV)


def tsan_full(stage: Stage) -> None:
    """all unit tests, and the cases marked `threads`, under TSan"""
    build = build_tsan(stage)
    stage.meson(build, ["--suite", "unit"], SANITIZER_ENV)
    stage.pytest(build, ["-m", "threads", "tests/functional"], SANITIZER_ENV)


def cloud(stage: Stage) -> None:
    """real MariaDB, Galera, RabbitMQ and Keystone"""
    stage.pytest(build_plain(stage), [*NOT_FULL, "tests/cloud"])


def cloud_full(stage: Stage) -> None:
    """the same, and Nova, Debian's Python services, MySQL, Consul, Kubernetes and Helm"""
    stage.pytest(build_plain(stage), ["tests/cloud"])


def cluster(stage: Stage) -> None:
    """the host monitor on real hosts with Corosync, Pacemaker and fencing"""
    stage.pytest(build_plain(stage), [*NOT_FULL, "tests/cluster"], workers=2)


def cluster_full(stage: Stage) -> None:
    """the same, with the cases marked `full`"""
    stage.pytest(build_plain(stage), ["tests/cluster"], workers=2)


def chain(stage: Stage) -> None:
    """Debian 13's OpenStack with libvirt and QEMU, Pacemaker, and our services and monitors"""
    stage.pytest(build_plain(stage), [*NOT_FULL, "tests/chain"], workers=0)


def chain_full(stage: Stage) -> None:
    """the same, with the cases marked `full`"""
    ignored = [f"--ignore={path}" for path in (*WITHOUT_CLUSTER, *TIGHT_ROOM)]
    stage.pytest(build_plain(stage), [*ignored, "tests/chain"], workers=0)


def chain_room(stage: Stage) -> None:
    """the chain with little room: a second day, and pinned CPUs, each against its forecast"""
    stage.pytest(build_plain(stage), TIGHT_ROOM, workers=0)


def chain_bmc(stage: Stage) -> None:
    """the chain with BMCs and without a cluster: dead hosts are found, and no others are fenced"""
    stage.pytest(build_plain(stage), WITHOUT_CLUSTER, workers=0)


def chain_installed(stage: Stage) -> None:
    """the stage chain and the cases marked `each_nova`, with this machine's OpenStack"""
    stage.pytest(build_plain(stage),
                 ["-m", "(not full or each_nova) and not current_openstack", "tests/chain"],
                 {"MSK_OPENSTACK": "installed"}, workers=0)


def ceph(stage: Stage) -> None:
    """the chain with the disks in Ceph, and with volumes of Cinder and keys of Barbican"""
    stage.pytest(build_plain(stage), [f"--ignore={OUTAGES}", "tests/ceph"], workers=0)


def storage(stage: Stage) -> None:
    """outages of Ceph and of a shared directory, with Nova and on plain KVM hosts"""
    stage.pytest(build_plain(stage), [OUTAGES], workers=0)


def nfs(stage: Stage) -> None:
    """the storage probes against the NFS server, the NFS client and a SCSI disk of Linux"""
    stage.pytest(build_plain(stage), ["tests/nfs"], workers=0)


def neutron(stage: Stage) -> None:
    """the chain with Neutron, on Open vSwitch and on OVN"""
    stage.pytest(build_plain(stage), ["tests/neutron"], workers=0)


def long_lived(stage: Stage) -> None:
    """four sites with racks and switches live through failures and operations, without a reset"""
    stage.pytest(build_plain(stage), ["--capture=no", "tests/long_lived"], workers=0)


def bare(stage: Stage) -> None:
    """`make demo` on a Debian that has only make and git"""
    stage.pytest(build_plain(stage), [*NOT_FULL, "tests/bare"], workers=0)


def bare_full(stage: Stage) -> None:
    """the same on Debian 12 and 13, and `make quick`, `make install` and `make docs-site`"""
    stage.pytest(build_plain(stage), ["tests/bare"], workers=0)


def role(stage: Stage) -> None:
    """the Ansible role: its checkers, and the files that it renders"""
    stage.pytest(build_plain(stage), ["-m", "not full and not role_hosts", "tests/role"], workers=0)


# The next stages share one build of the Debian packages, which the first of them makes.

def role_hosts(stage: Stage) -> None:
    """the role on booted hosts: one deployment without a cluster, and one with it"""
    stage.pytest(build_plain(stage), ["-m", "not full and role_hosts", "tests/role"], workers=0)


def role_chain(stage: Stage) -> None:
    """the role's guide on LXC and the real nova-compute, from the playbook to a recovered guest"""
    stage.pytest(build_plain(stage), ["tests/role_chain/test_first_example.py"], workers=0)


def role_clusters(stage: Stage) -> None:
    """the same for the role's modes with Corosync and Pacemaker"""
    stage.pytest(build_plain(stage), ["tests/role_chain/test_with_clusters.py"], workers=0)


def role_full(stage: Stage) -> None:
    """the stages role and role-hosts, with the cases marked `full`"""
    stage.pytest(build_plain(stage), ["tests/role"], workers=0)


def role_stable(stage: Stage) -> None:
    """the role with the playbook's shape and the ansible-core of OpenStack-Ansible 2025.1"""
    files = [f"tests/role/test_role{topic}.py"
             for topic in ("", "_branches", "_remote", "_variables")]
    stage.pytest(stage.root / "build", files, {"MSK_OSA_BRANCH": "2025.1"}, workers=0)


def packages(stage: Stage) -> None:
    """the Debian packages on clean machines"""
    stage.pytest(stage.root / "build", [*NOT_FULL, "tests/packages"], workers=0)


def packages_full(stage: Stage) -> None:
    """the same for all releases of Debian, RPMs, and three KVM hosts set up from the manual"""
    stage.pytest(build_plain(stage), ["tests/packages"], workers=0)


def image(stage: Stage) -> None:
    """the container images, started as Kolla-Ansible and openstack-helm start theirs"""
    stage.pytest(build_plain(stage), [*NOT_FULL, "tests/image"], workers=0)


def image_full(stage: Stage) -> None:
    """the same, and a build of the images from source"""
    stage.pytest(build_plain(stage), ["tests/image"], workers=0)


LINT = "build lint docs"
TEST = "build test"
GUESTS = f"{TEST} demo"
CHAIN = f"{GUESTS} cloud cluster chain"
IMAGE = f"{GUESTS} cluster packages container"

STAGES = {
    "lint-changed": Plan(lint_changed, LINT),
    "style": Plan(style, LINT, in_background=True),
    "analysis": Plan(analysis, LINT, in_background=True),
    "analysis-full": Plan(analysis_full, LINT, in_background=True),
    "unit-quick": Plan(unit_quick, TEST, in_background=True),
    "unit": Plan(unit, TEST, in_background=True),
    "unit-full": Plan(unit_full, TEST, in_background=True),
    "new-seeds": Plan(new_seeds, TEST, runs_alone=True),
    "new-seeds-full": Plan(new_seeds_full, TEST, runs_alone=True),
    "contract": Plan(contract, TEST),
    "model": Plan(model, TEST),
    "fuzz": Plan(fuzz, TEST, in_background=True),
    "asan": Plan(asan, TEST, in_background=True),
    "asan-full": Plan(asan_full, GUESTS),
    "tsan": Plan(tsan, GUESTS, in_background=True),
    "tsan-full": Plan(tsan_full, GUESTS),
    "functional": Plan(functional, GUESTS),
    "functional-plain": Plan(functional_plain, GUESTS),
    "functional-full": Plan(functional_full, GUESTS, "grafana"),
    "console": Plan(console, TEST),
    "console-full": Plan(console_full, f"{TEST} cloud"),
    "preact-npm": Plan(preact_npm, TEST, "preact"),
    "old-libraries": Plan(old_libraries, f"{TEST} platforms", "old"),
    "arm64": Plan(arm64, f"{TEST} platforms"),
    "cloud": Plan(cloud, f"{TEST} cloud"),
    # It has up to three clouds at a time. Beside it, the Nova of a chain takes 40 s for a start.
    "cloud-full": Plan(cloud_full, f"{TEST} cloud chain",
                       "consul helm helm3 kubernetes mysql8 mysql9", runs_alone=True),
    "cluster": Plan(cluster, f"{TEST} cluster"),
    # Its machines with a watchdog have a high priority, and take a core each.
    "cluster-full": Plan(cluster_full, f"{TEST} cluster bench", runs_alone=True),
    "chain": Plan(chain, CHAIN),
    # The matrix of these two runs many instances at once. Beside another stage, Nova needs over
    # 20 s for a start, and a recovery that has to repeat its start reaches its time limit.
    "chain-full": Plan(chain_full, CHAIN, runs_alone=True),
    "chain-installed": Plan(chain_installed, CHAIN, runs_alone=True),
    "chain-room": Plan(chain_room, CHAIN),
    "chain-bmc": Plan(chain_bmc, CHAIN),
    "ceph": Plan(ceph, CHAIN),
    "storage": Plan(storage, CHAIN),
    "nfs": Plan(nfs, GUESTS),
    "neutron": Plan(neutron, CHAIN),
    "long-lived": Plan(long_lived, CHAIN),
    "bare": Plan(bare, f"{TEST} bare"),
    "bare-full": Plan(bare_full, f"{TEST} bare"),
    "role-chain": Plan(role_chain, f"{CHAIN} role"),
    "role-clusters": Plan(role_clusters, f"{CHAIN} role"),
    "role": Plan(role, f"{TEST} role"),
    "role-hosts": Plan(role_hosts, f"{TEST} role"),
    "role-full": Plan(role_full, f"{TEST} role"),
    "role-stable": Plan(role_stable, f"{TEST} role", "ansible217"),
    "packages": Plan(packages, f"{TEST} packages sign"),
    "packages-full": Plan(packages_full, f"{TEST} packages sign"),
    "image": Plan(image, IMAGE),
    "image-full": Plan(image_full, IMAGE),
}

# Stages begin in this order: in the background the cheap ones first, for an early answer; otherwise
# the long ones first, so that none of them runs alone at the end.
CHECK = ["style", "analysis", "unit", "asan", "fuzz", "tsan",
         "chain", "functional", "role", "cluster", "bare", "cloud", "functional-plain",
         "console", "contract"]
GROUPS = {
    "quick": ["lint-changed", "unit-quick", "contract"],
    "check": CHECK,
    # New histories are the most likely to fail, and are over in three minutes.
    "gate": ["new-seeds", *CHECK, "role-chain", "chain-bmc", "role-hosts", "packages"],
}
