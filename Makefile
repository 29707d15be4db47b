# SPDX-License-Identifier: Apache-2.0
# The front door. `make` or `make help` lists what there is; meson does the building.

BUILD      ?= build
PREFIX     ?= /usr/local
SYSCONFDIR ?= /etc
DESTDIR    ?=
VERSION    := $(shell tools/version)
PYTHON     := /usr/bin/python3
PACKAGES   := tools/install-packages.sh
PROGRAMS   := tools/install-programs.sh
# The runner installs what its stages need, but is written in Python, which a bare machine lacks.
CHECKS     := { [ -x $(PYTHON) ] || $(PACKAGES) build; } && $(PYTHON) tools/run-checks.py
# Only apt has a package of Preact. Elsewhere tools/preact.py says how to get it.
PREACT     := [ -d vendor/preact ] || ! command -v apt-get >/dev/null || $(PACKAGES) dist >&2
STAGE      := check

.DEFAULT_GOAL := help
.PHONY: help help-all deps all demo quick check gate stages lint bench bench-peer \
        bench-console bench-release bench-scale docs docs-site dist packages image role install clean

# $(call list,MARK): the targets whose rule has a comment that begins with MARK.
list = sed -n 's/^\([a-z-]*\):.* $(1) \(.*\)/\1|\2/p' Makefile | \
    while IFS='|' read -r name text; do printf '  %-14s %s\n' "$$name" "$$text"; done

help: ### list the main targets
	@echo 'masakari-c: make TARGET'
	@$(call list,##)
	@echo 'A target first installs the packages that it needs (tools/packages.txt); that needs root.'

help-all: ## list all targets and variables
	@echo 'masakari-c: make TARGET'
	@$(call list,###*)
	@echo 'Variables: STAGE, BUILD, PREFIX, SYSCONFDIR, DESTDIR. Programs that Debian lacks come from'
	@echo 'conda-forge into $$MSK_PROGRAMS, by default build/programs (tools/programs.txt).'

deps: ### install the packages that the other targets need, and do nothing else (root)
	@$(PACKAGES) build demo test cloud cluster chain role bare platforms dist deb sign packages container lint docs bench
	@$(PROGRAMS)
	@echo 'All packages are installed.'

all: ## build everything into build/
	@$(PACKAGES) build
	@[ -f $(BUILD)/build.ninja ] || meson setup $(BUILD)
	@ninja -C $(BUILD)

demo: ## kill real virtual machines and a host, and watch how they come back (root, < 2 min); KEEP=1 keeps the hosts and the console
	@demo/check-machine.sh
	@$(PACKAGES) build demo
	@MSK_BUILD="$(abspath $(BUILD))" PYTHONPATH=tests PYTHONDONTWRITEBYTECODE=1 $(PYTHON) demo/demo.py \
	    $(if $(filter-out 0,$(KEEP)),--keep)

quick: ## build, lint what changed, unit tests, simulator, contract tests (2 min once built)
	@$(CHECKS) quick

check: ## what CI runs (root, 40 min once built); STAGE="unit cloud" runs only those stages
	@$(CHECKS) $(STAGE)

gate: ## what a release has to pass: check, new seeds, packages, and real guests without a cluster (root, 2 h)
	@$(CHECKS) gate

stages: ## list the stages, among them the long ones that run only by name
	@$(CHECKS) --list

lint: ## layers, format, clang-tidy, cppcheck, mypy and the other style checks, on all files
	@$(CHECKS) style analysis-full

bench: ## measure start, memory, detection, API rate, and recoveries beside the Python services (root, about 100 min)
	@$(PACKAGES) build demo test cloud cluster chain bench
	@[ -f $(BUILD)/build.ninja ] || meson setup $(BUILD)
	@ninja -C $(BUILD) all bench/bare_mhd
	@MSK_BUILD="$(abspath $(BUILD))" bench/run

bench-peer: ### measure masakari-api beside the Python service, real Keystone and MariaDB (root, < 8 min)
	@$(PACKAGES) build test cloud bench
	@[ -f $(BUILD)/build.ninja ] || meson setup $(BUILD)
	@ninja -C $(BUILD) src/cmd/masakari-api src/cmd/masakari-manage
	@MSK_BUILD="$(abspath $(BUILD))" $(PYTHON) bench/bench_peer.py

bench-scale: ### measure what ten times the hosts and history cost, on SQLite and MariaDB (about 20 min)
	@$(PACKAGES) build test cloud
	@[ -f $(BUILD)/build.ninja ] || meson setup $(BUILD)
	@ninja -C $(BUILD) $(addprefix src/cmd/masakari-,api engine manage status)
	@MSK_BUILD="$(abspath $(BUILD))" bench/scale

bench-console: ### measure the console, the other views, and what twenty open consoles cost (about 15 min)
	@$(PACKAGES) build test
	@[ -f $(BUILD)/build.ninja ] || meson setup $(BUILD)
	@ninja -C $(BUILD) $(addprefix src/cmd/masakari-,api engine manage status)
	@MSK_BUILD="$(abspath $(BUILD))" bench/console
	@MSK_BUILD="$(abspath $(BUILD))" bench/incident
	@MSK_BUILD="$(abspath $(BUILD))" bench/views

bench-release: ### compare latencies and the engine's CPU with the latest release (about 3 min)
	@$(PACKAGES) build test
	@[ -f $(BUILD)/build.ninja ] || meson setup $(BUILD)
	@ninja -C $(BUILD) $(addprefix src/cmd/masakari-,api engine manage)
	@MSK_BUILD="$(abspath $(BUILD))" bench/release

docs: ### write the generated pages of docs
	@$(MAKE) --no-print-directory all
	@tools/gen-config-docs
	@tools/gen-role-docs >docs/reference/role-variables.md

docs-site: ## build the manual as a site in BUILD/site; a broken link fails the build
	@$(PACKAGES) docs
	@tools/docs-site --build $(BUILD)

dist: ### the release as BUILD/masakari-c-VERSION.tar.xz: the same commit and Preact, the same bits
	@$(PREACT)
	@mkdir -p $(BUILD)
	@release=masakari-c-$(VERSION); \
	tools/source-archive $$release $(BUILD)/$$release.tar && xz --force -T1 -6 $(BUILD)/$$release.tar && \
	echo "$(BUILD)/$$release.tar.xz"

packages: ## the Debian packages for this machine's release, as a repository in BUILD/packages/RELEASE; takes SIGN_KEY and REPOSITORY_URL
	@$(PACKAGES) build deb $(if $(SIGN_KEY),sign)
	@deploy/packages/build-debs "$(BUILD)/packages"

image: ## the container images, with buildah or podman; takes BASE, IMAGE and IMAGE_PACKAGES
ifeq ($(IMAGE_PACKAGES),)
	@deploy/container/build "$$($(MAKE) --silent --no-print-directory dist)"
else
	@deploy/container/build "$(IMAGE_PACKAGES)"/masakari-c-*.deb
endif

role: ### the Ansible role as a git repository of its own, in BUILD/os_masakari
	@$(PREACT)
	@tools/export-role "$(BUILD)/os_masakari"

install: ## build for production and install under DESTDIR/PREFIX and SYSCONFDIR
	@$(PACKAGES) build
	@again=; [ ! -f build-release/build.ninja ] || again=--reconfigure; \
	meson setup $$again build-release --buildtype=release --prefix="$(PREFIX)" \
	    --sysconfdir="$(SYSCONFDIR)" -Dwerror=false
	@ninja -C build-release programs
	@destdir="$(DESTDIR)"; case $$destdir in '' | /*) ;; *) destdir="$(CURDIR)/$$destdir" ;; esac; \
	DESTDIR="$$destdir" meson install -C build-release --no-rebuild

clean: ## remove what was built
	rm -rf build build-*
