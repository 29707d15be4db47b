# SPDX-License-Identifier: Apache-2.0
# The front door. `make` or `make help` lists what there is; meson does the building.

BUILD      ?= build
PREFIX     ?= /usr/local
SYSCONFDIR ?= /etc
DESTDIR    ?=
VERSION    := $(shell tools/version)
PYTHON     := /usr/bin/python3
PACKAGES   := tools/install-packages.sh
# The stages install these programs. --check comes first, to say at once when conda is missing.
PROGRAMS   := tools/install-programs.sh
CHECKS     := $(PYTHON) tools/run-checks.py
CHECK_SETS := build demo test cloud cluster chain role packages container lint docs

.DEFAULT_GOAL := help
.PHONY: help deps all demo quick check check-full check-unit check-contract check-functional \
        check-functional-full check-cloud check-cloud-full check-chain check-chain-full \
        check-role check-role-full check-cluster check-cluster-full check-packages \
        check-packages-full check-fuzz check-sanitizers lint bench bench-peer bench-release \
        bench-scale docs \
        docs-site dist image role check-image check-image-full install clean

help: ## list the targets
	@echo 'masakari-c: make TARGET'
	@sed -n 's/^\([a-z-]*\):.*## \(.*\)/\1|\2/p' Makefile | \
	    while IFS='|' read -r name text; do printf '  %-21s %s\n' "$$name" "$$text"; done
	@echo 'Variables: BUILD, PREFIX, SYSCONFDIR, DESTDIR. Packages that a target needs are'
	@echo 'installed with apt first (tools/packages.txt); that needs root. Programs that Debian lacks'
	@echo 'come from conda-forge into $$MSK_PROGRAMS, by default build/programs (tools/programs.txt).'

deps: ## install the packages that the other targets need, and do nothing else (root)
	@$(PACKAGES) $(CHECK_SETS) bench
	@$(PROGRAMS)
	@echo 'All packages are installed.'

all: ## build everything into build/
	@$(PACKAGES) build
	@[ -f $(BUILD)/build.ninja ] || meson setup $(BUILD)
	@ninja -C $(BUILD)

demo: ## kill real virtual machines and a host, and watch how they come back (root, < 2 min)
	@$(PACKAGES) build demo
	@MSK_BUILD="$(abspath $(BUILD))" PYTHONPATH=tests PYTHONDONTWRITEBYTECODE=1 $(PYTHON) demo/demo.py

quick: ## build, lint what changed, unit tests, simulator, contract tests (about 3 min once built)
	@$(PACKAGES) build test lint docs
	@$(CHECKS) quick

check: ## what CI runs: every kind of test; ends with "N passed, N failed, N skipped" (root, 30 min)
	@$(PROGRAMS) --check
	@$(PACKAGES) $(CHECK_SETS)
	@$(CHECKS) check

check-full: ## all tests, also the slow variants, and whole suites under each sanitizer (root, hours)
	@$(PROGRAMS) --check
	@$(PACKAGES) $(CHECK_SETS) bench
	@$(CHECKS) full

check-unit: ## unit tests, the simulator and the model, built with GCC (needs no root once built)
	@$(PACKAGES) build test
	@$(CHECKS) unit model

check-contract: ## the REST calls recorded from the Python service, against masakari-api
	@$(PACKAGES) build test
	@$(CHECKS) contract

check-functional: ## the real programs with real libvirtd, QEMU and faults, mostly under ASan (root)
	@$(PROGRAMS) --check grafana
	@$(PACKAGES) build demo test
	@$(CHECKS) functional functional-plain

check-functional-full: ## the same with the slow variants, all without sanitizers (root)
	@$(PROGRAMS) --check grafana
	@$(PACKAGES) build demo test
	@$(CHECKS) functional-full

check-cloud: ## our services among real MariaDB, RabbitMQ, Keystone, Nova and Python twins (root)
	@$(PROGRAMS) --check consul kubernetes mysql9
	@$(PACKAGES) build test cloud
	@$(CHECKS) cloud

check-cloud-full: ## the same with the slow variants (root)
	@$(PROGRAMS) --check
	@$(PACKAGES) build test cloud
	@$(CHECKS) cloud-full

check-chain: ## crashes of instances and a host with real nova-compute, libvirt and Pacemaker (root)
	@$(PACKAGES) build demo test cloud cluster chain
	@$(CHECKS) chain

check-chain-full: ## the same with a crash at every moment of every operation, Nova 26, Ceph, Neutron (root)
	@$(PACKAGES) build demo test cloud cluster chain
	@$(CHECKS) chain-full chain-installed ceph neutron

check-role: ## the Ansible role: its checkers, and one deployment on booted systemd hosts (root)
	@$(PACKAGES) build test role
	@$(CHECKS) role

check-role-full: ## the role once more, with wrong settings, upgrades and a way back (root)
	@$(PACKAGES) build test role
	@$(CHECKS) role-full

check-cluster: ## the host monitor on real clusters: Corosync, Pacemaker, fencing (root)
	@$(PACKAGES) build test cluster
	@$(CHECKS) cluster

check-cluster-full: ## the same with the cases that take longer
	@$(PACKAGES) build test cluster bench
	@$(CHECKS) cluster-full

check-packages: ## the Debian packages: main job, upgrade, purge on clean machines (root)
	@$(PACKAGES) build test packages
	@$(CHECKS) packages

check-packages-full: ## the same with a take-over from Python, on Debian 12 too, and the RPMs (root)
	@$(PACKAGES) build test packages
	@$(CHECKS) packages-full

check-image: ## the container images, started as Kolla-Ansible and openstack-helm do it (root)
	@$(PACKAGES) build demo test cluster packages container
	@$(CHECKS) image

check-image-full: ## the same, and the images are built from source (root)
	@$(PACKAGES) build demo test cluster packages container
	@$(CHECKS) image-full

check-fuzz: ## replay the fuzz corpora
	@$(PACKAGES) build test
	@$(CHECKS) fuzz

check-sanitizers: ## whole suites under ASan+UBSan (clang) and TSan (GCC) (root)
	@$(PACKAGES) build demo test
	@$(CHECKS) asan-full tsan-full

lint: ## layers, format, clang-tidy, cppcheck, mypy and the other style checks, on all files
	@$(PACKAGES) build lint docs
	@$(CHECKS) style analysis-full

bench: ## measure start, memory, detection, API rate, and recoveries beside the Python engine (root, about 55 min)
	@$(PACKAGES) build demo test cloud cluster chain bench
	@[ -f $(BUILD)/build.ninja ] || meson setup $(BUILD)
	@ninja -C $(BUILD) all bench/bare_mhd
	@MSK_BUILD="$(abspath $(BUILD))" bench/run

bench-peer: ## measure masakari-api beside the Python service, real Keystone and MariaDB (root, < 8 min)
	@$(PACKAGES) build test cloud bench
	@[ -f $(BUILD)/build.ninja ] || meson setup $(BUILD)
	@ninja -C $(BUILD) src/cmd/masakari-api src/cmd/masakari-manage
	@MSK_BUILD="$(abspath $(BUILD))" $(PYTHON) bench/bench_peer.py

bench-scale: ## measure what ten times the hosts and history cost, on SQLite and MariaDB (about 15 min)
	@$(PACKAGES) build test cloud
	@[ -f $(BUILD)/build.ninja ] || meson setup $(BUILD)
	@ninja -C $(BUILD) $(addprefix src/cmd/masakari-,api engine manage status)
	@MSK_BUILD="$(abspath $(BUILD))" bench/scale

bench-release: ## compare latencies and the engine's CPU with the latest release (about 3 min)
	@$(PACKAGES) build test
	@[ -f $(BUILD)/build.ninja ] || meson setup $(BUILD)
	@ninja -C $(BUILD) $(addprefix src/cmd/masakari-,api engine manage)
	@MSK_BUILD="$(abspath $(BUILD))" bench/release

docs: ## write the generated pages of docs
	@$(MAKE) --no-print-directory all
	@tools/gen-config-docs
	@tools/gen-role-docs >docs/reference/role-variables.md

docs-site: ## build the manual as a site in BUILD/site; a broken link fails the build
	@$(PACKAGES) docs
	@tools/docs-site --build $(BUILD)

dist: ## the release as BUILD/masakari-c-VERSION.tar.xz: the same commit, the same bits
	@mkdir -p $(BUILD)
	@release=masakari-c-$(VERSION); \
	git -c tar.umask=0022 archive --format=tar --prefix=$$release/ HEAD | xz -T1 -6 >$(BUILD)/$$release.tar.xz && \
	echo "$(BUILD)/$$release.tar.xz"

image: ## the container images, with buildah or podman; takes BASE, IMAGE and IMAGE_PACKAGES
ifeq ($(IMAGE_PACKAGES),)
	@deploy/container/build "$$($(MAKE) --silent --no-print-directory dist)"
else
	@deploy/container/build "$(IMAGE_PACKAGES)"/masakari-c-*.deb
endif

role: ## the Ansible role as a git repository of its own, in BUILD/os_masakari
	@tools/export-role "$(BUILD)/os_masakari"

install: ## build for production and install under DESTDIR/PREFIX and SYSCONFDIR
	@$(PACKAGES) build
	@again=; [ ! -f build-release/build.ninja ] || again=--reconfigure; \
	meson setup $$again build-release --buildtype=release --prefix="$(PREFIX)" \
	    --sysconfdir="$(SYSCONFDIR)"
	@ninja -C build-release programs
	@destdir="$(DESTDIR)"; case $$destdir in '' | /*) ;; *) destdir="$(CURDIR)/$$destdir" ;; esac; \
	DESTDIR="$$destdir" meson install -C build-release --no-rebuild

clean: ## remove what was built
	rm -rf build build-*
