ifneq ($(shell uname -s),Linux)
$(error masterd builds and runs only on Linux; use a Linux virtual machine or container)
endif

.DEFAULT_GOAL := help
# Also under -j: `make stop run` would start what it stops.
.NOTPARALLEL:
.PHONY: help run stop test test-all test-operations test-simulation test-server ci release-check check coverage interop interop-extra faults soak bench build launcher dist packages test-packages test-vm notices prom-client newest manual pictures fmt clean

help: ## Prints this list
	@sed -n 's/^\([a-z-]*\):.*## \(.*\)/  make \1\t\2/p' Makefile | expand -t 24

run: ## Starts ZooKeeper, if none is running, and the example cluster of conf/ with a demonstration
	@tools/run.sh start

stop: ## Stops the cluster, and ZooKeeper if this installation started it
	@tools/run.sh stop

test: ## Tests the modules and the main job in a few minutes; needs neither root nor packages
	@tools/test/run.sh --quiet --tier test

test-all: ## Adds the tests with other programs and several hosts; as root, installs the Debian packages that they need
	@tools/test/run.sh quick format lint types shellcheck simulation operations integration

test-operations: ## The part of `make test-all` for the command line, web page, scripts, deployments and recipes
	@tools/test/run.sh operations

test-simulation: ## The simulations that `make test` leaves out, such as fencing and DRBD, and their weakened rules
	@tools/test/run.sh simulation

test-server: ## Compares the embedded ZooKeeper server with Apache's, and kills, fuzzes and loads it; needs Java
	@tools/test/run.sh server

ci: ## The checks of each change; `.ci/run --list` names its stages; needs root
	@.ci/run

release-check: ## The suites outside CI, or some PARTS="vm faults/state"; skips what has passed; needs root and hours
	@tools/test/run.sh --resume --tier release $(PARTS)

check: ## The quick tests, with format, lint and types; installs no packages
	@tools/test/run.sh quick/deno quick/unit format lint types embedded

coverage: ## Reports which lines of src the unit tests and simulations run, also in .cache/coverage/html
	@tools/test/coverage.sh

interop: ## Tests with Kazoo, Curator and Apache's clients, on Apache's server and the embedded one
	@tools/test/run.sh interop

interop-extra: ## Tests with Flink, Kafka, Hadoop, S3 servers, Ansible and more clients; needs root, Maven, a JDK, Go, Node and Python
	@tools/test/run.sh extra flink

faults: ## Fault tests, and all variants of the tests of CI; takes hours on an idle machine
	@tools/test/run.sh faults

soak: ## The fault tests with more rounds, and endurance tests; takes several hours
	@tools/test/run.sh --tier soak

bench: build ## Compares with other ZooKeeper clients and Apache's server
	@tools/bench.sh

build: ## Builds the binary dist/masterd, and tests it with a failover
	@tools/build/binary.sh

launcher: ## Builds dist/package/masterd, which runs on the supported Deno like the packages
	@tools/build/launcher.sh

dist: ## Builds the tarballs for hosts, dist/masterd-VERSION-linux-*.tar.gz
	@tools/build/dist.sh

packages: ## Builds .deb, .rpm and npm packages in dist; SIGNING_KEY=FILE signs their checksums
	@tools/build/packages.sh

test-packages: ## Installs, upgrades and removes the packages in Debian with systemd; needs root
	@tools/test/run.sh disks packages cluster

test-vm: ## Tests watchdogs, bonds, NFS, DRBD and containers in virtual machines; needs root
	@tools/test/run.sh vm

notices: ## Generates third_party after a change of Deno or a dependency; needs cargo and Maven
	@tools/deno.sh run --allow-all tools/build/notices.ts $$(tools/runtime.sh --version) 2.6.10

prom-client: ## Generates third_party/prom_client.js after a change of tools/build/prom_client/deno.json
	@tools/build/prom_client/bundle.sh

newest: ## Checks types and runs the unit tests with the newest Deno
	@tools/test/newest.sh

manual: ## Generates the man page, the reference pages of docs, and the list of files in the binary
	@tools/deno.sh run --allow-all --no-check tools/build/bundled_file_list.ts
	@tools/deno.sh run --allow-all --no-check tools/docs/manual.ts

pictures: ## Generates the pictures of the web page in docs/pictures; needs Chromium
	@tools/apt.sh chromium-headless-shell=chromium-headless-shell
	@mkdir -p docs/pictures
	@tools/deno.sh run --no-check --allow-all tools/docs/pictures.ts docs/pictures

fmt: ## Formats the sources
	@tools/deno.sh fmt

clean: ## Removes built and downloaded files, but no data, logs or PID files
	rm -rf dist .cache .tools
