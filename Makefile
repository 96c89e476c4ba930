# `make` alone lists the targets.

TRIMPATH = -trimpath
TEST_BIN = bin/test
VCS      = $(shell git status >/dev/null 2>&1 && echo true || echo false)

# Go compiles every package again for each set of compiler flags, so the build, the demo and the suites all use these.
# Only debuggers read debug information. With few CPUs, one package on each keeps them all busy, and the compiler is
# faster if it needs no locks (-c=1). Flags for single packages do not pay, because go test is slow to match patterns.
GCFLAGS := -dwarf=false$(if $(filter 1 2 3 4,$(shell getconf _NPROCESSORS_ONLN)), -c=1)
# Only the compiler and the linker get GOGC, because it would switch off the heap tuning of the daemons under test.
QUICK = '-gcflags=all=$(GCFLAGS)' '-toolexec=env GOGC=400'
BUILD = GOFLAGS="$(QUICK) $$(go env GOFLAGS)" go build

# HELP prints the targets by section, up to the line that matches $(1).
HELP = awk -F ':.*\#\# ' '/$(1)/ { exit } /^\#\#@ / { printf "%s%s\n", n++ ? "\n" : "", substr($$0, 5) } \
	/^[a-z0-9-]+:.*\#\# / { printf "  make %-22s %s\n", $$1, $$2 }' Makefile

##@ Start here

help: # list the main targets
	@$(call HELP,^##@ Package)

help-all: ## list all targets: packages, single checks, soak tests and benchmarks
	@$(call HELP,^.PHONY)

demo: build ## store files on a local cluster, inject faults, and verify every byte (SIZE=1G, ARGS=directory)
	@$(BUILD) -buildvcs=false -o bin/demo ./scripts/demo
	@bin/demo $(ARGS)

build: ## build zeph, zeph-mon and zeph-osd into bin/
	@$(BUILD) -buildvcs=$(VCS) -o bin/zeph ./cmd/client
	@$(BUILD) -buildvcs=$(VCS) -o bin/zeph-mon ./cmd/mon
	@$(BUILD) -buildvcs=$(VCS) -o bin/zeph-osd ./cmd/osd

s3: ## build the S3 gateway, zeph-s3, into bin/
	@cd gateway/s3 && $(BUILD) -buildvcs=$(VCS) -o ../../bin/zeph-s3 ./cmd/zeph-s3

# The image that the tests try is built without -trimpath, so that it shares their packages.
SUITES = test-binaries test lint test-ci test-all page-test metrics-test
$(SUITES): export GOFLAGS := $(QUICK) $(GOFLAGS) -buildvcs=false
$(SUITES): TRIMPATH =
$(SUITES): export ZEPH_TEST_PROGRAMS := $(CURDIR)/$(TEST_BIN)
lint image-binaries: export GOGC := 400

# Go's test cache does not see the binaries that a test starts, but it sees their hashes in the environment; see
# internal/test/programs. The binaries have no commit stamp, so that a commit does not change them.
HASHES = $(foreach name,client mon osd,ZEPH_TEST_HASH_$(name)="$$(cksum <$(TEST_BIN)/$(name))")

test-binaries: # build the binaries that the tests start
	@echo "building the binaries"
	@go build -ldflags='-s -w' -o $(TEST_BIN)/ ./cmd/client ./cmd/mon ./cmd/osd ./test/testsum

# test/plan.yaml says which tests each of the three tiers runs.
TIER = $(HASHES) $(TEST_BIN)/testsum -shortened $(TEST_BIN)/shortened.txt -tier

test: test-binaries ## run the quick tests that an edit can have affected; needs only Go
	@$(TIER) test

test-ci: test image-binaries ## run one path through each part of Zeph, as CI does
	@$(TIER) ci

test-all: test image-binaries ## run all tests, or some parts of them (PARTS="race walks"); see test/README.md
	@$(TIER) test-all $(PARTS)

CHECKS = gofmt vet s3-vet bench-vet idp-vet page-vet metrics-vet k8s-vet staticcheck s3-staticcheck bench-staticcheck darwin windows wasm page-types page-lint python-lint python-types

# make lint builds these before its checks start, because a binary cannot run while another check is writing it.
BUILD_LINTERS = go build -ldflags='-s -w' -o bin/lint/ ./test/testsum honnef.co/go/tools/cmd/staticcheck

lint: ## run the static checks, and cross-compile
	@$(BUILD_LINTERS)
	@bin/lint/testsum -make $(CHECKS)

clean: ## remove everything that was built
	@rm -rf bin dist

##@ Experiment

demo-placement: build ## show how placement works on an example cluster
	@sh scripts/demo-placement.sh

SEEDS = 1-200

# Long simulations are optimized with a profile, which this command writes:
# go test -trimpath ./internal/sim -run '^$$' -bench Mixed -benchtime 50x -cpu 1 -cpuprofile test/soak-sim/cpu.pgo
PROFILED = -pgo="$(CURDIR)/test/soak-sim/cpu.pgo"

sim: ## simulate clusters with every feature under faults, in virtual time (SEEDS=1-1000)
	@go build $(PROFILED) -buildvcs=$(VCS) -o bin/zeph ./cmd/client && bin/zeph sim search --mixed --seeds $(SEEDS)

chaos: build $(if $(filter compose,$(TARGET)),image-tar) ## run every scenario on real processes, seed after seed (HOURS=1, ROUNDS=1, TARGET=lab, ARGS=directory)
	@PATH="$(CURDIR)/bin:$$PATH" sh scripts/chaos/hours.sh "$(or $(HOURS),1)" "$(or $(TARGET),lab)" $(ARGS)

# Inlining outside the runtime would make the WebAssembly download more than a tenth larger.
WASM = -gcflags=all=-l -gcflags=runtime= -gcflags=internal/...=

page: ## write the simulator with its web UI to dist/page/, for any web server
	@rm -rf dist/page && mkdir -p dist/page
	@GOOS=js GOARCH=wasm go build -trimpath -buildvcs=false $(WASM) -ldflags='-s -w' -o dist/page/play.wasm ./cmd/play
	@go run ./scripts/wasm-shrink dist/page/play.wasm
	@cp -R "$$(go env GOROOT)/lib/wasm/wasm_exec.js" internal/web/ui/static/* dist/page/
	@go run ./cmd/play > dist/page/about.json
	@echo "dist/page is ready; to look at it: python3 -m http.server -d dist/page"

##@ Package

release: ## write archives, packages and the course to dist/release/ (PLATFORMS=linux/amd64, MODULE=example.org/zeph)
	@go run ./scripts/release $(if $(PLATFORMS),-platforms $(PLATFORMS)) $(if $(MODULE),-module $(MODULE))

tags: ## tag the releases in this clone, as v0.1.0 and so on
	@scripts/release/tags.sh

RECORDED = Test(Recordings|Backups|IncompleteBackups|CorruptKeys|RecoveredMonitors|DormantUpmaps|OwedPlans|ChaosJournals|Studies)$$
record-releases: ## record the files that the previous release writes, for the tests in test/v1
	@go test ./test/v1 -run '$(RECORDED)' -record -count=1 -timeout 0

release-check: ## check that the same commit gives the same release in another directory
	@rm -rf dist/again && git clone -q . dist/again && $(MAKE) --silent release && $(MAKE) --silent -C dist/again release
	@diff dist/release/SHA256SUMS dist/again/dist/release/SHA256SUMS && rm -rf dist/again && echo "the same bytes twice"

release-trial: ## install the Debian package on a fresh Debian with systemd, and start a cluster (needs root)
	@scripts/release/trial.sh

image-binaries: ## build the static binary of the container image into dist/image/
	@rm -rf dist/image && mkdir -p dist/image
	@GOFLAGS="$$(go env GOFLAGS) $(TRIMPATH) -buildvcs=$(VCS)" \
		scripts/image-build.sh binary "$(CURDIR)/dist/image" "$$(scripts/image-version.sh)"
	@go run ./scripts/image-tar -certificates dist/ca-certificates.crt

image-tar: image-binaries ## write dist/zeph-image.tar for docker load, without a container engine
	@go run ./scripts/image-tar -version "$$(scripts/image-version.sh)" \
		-revision "$$(git rev-parse HEAD 2>/dev/null || echo unknown)"

wheel: ## build the Python package into dist/, with the version of the commit's tag if it has one
	@rm -rf dist/python && mkdir -p dist && cp -r python dist/python && cp LICENSE dist/python
	@version=$$(git describe --tags --exact-match --match 'v[0-9]*' 2>/dev/null) && echo "__version__ = \"$${version#v}\"" >dist/python/zeph/_version.py; \
	cd dist/python && $(PYTHON) -W ignore -c "import setuptools.build_meta as b; print('dist/' + b.build_wheel('..'))" | tail -1 && rm -r ../python

picture: ## regenerate the README's screenshot of the web UI (best with Debian's fonts-inter)
	@cd test/page && go test -count=1 -run TestPicture -picture "$(CURDIR)/docs/images/page.png" .

animation: ## regenerate the README's animation of the PG view from a run (needs Chromium)
	@cd test/page && go test -count=1 -run TestAnimation -animation "$(CURDIR)/docs/images/pg-view.gif" .

picture-story: build ## regenerate the picture of the teaching guide (needs Chromium)
	@sh test/story-picture.sh

##@ Parts of make lint

gofmt: ## list the files that gofmt would change
	@files=$$(gofmt -l .) && if [ -n "$$files" ]; then echo "gofmt would change:" $$files; exit 1; fi

vet: ## vet the main module
	@go vet ./...

s3-vet: ## vet the S3 gateway
	@go vet -C gateway/s3 ./...

bench-vet: ## vet the benchmarks
	@go vet -C bench ./...

idp-vet: ## vet the tests' identity provider
	@go vet -C test/idp ./...

page-vet: ## vet the web UI's tests
	@go vet -C test/page ./...

metrics-vet: ## vet the metrics' tests
	@go vet -C test/metrics ./...

k8s-vet: ## vet the Kubernetes test
	@go vet -tags k8s ./test/k8s

staticcheck: ## run the version of staticcheck that go.mod pins
	@$(BUILD_LINTERS) && bin/lint/staticcheck ./...

s3-staticcheck: ## run staticcheck on the S3 gateway
	@$(BUILD_LINTERS) && cd gateway/s3 && ../../bin/lint/staticcheck ./...

bench-staticcheck: ## run staticcheck on the benchmarks
	@$(BUILD_LINTERS) && cd bench && ../bin/lint/staticcheck ./...

# These builds are thrown away, so they skip optimization.
CROSS = go build -gcflags='all=$(GCFLAGS) -N -l' -ldflags='-s -w' -o /dev/null

darwin: ## compile for macOS
	@GOOS=darwin GOARCH=arm64 $(CROSS) ./cmd/zeph ./zephtest

windows: ## compile for Windows
	@GOOS=windows $(CROSS) ./cmd/zeph

PURE = $(shell awk '/^[a-z]/ && $$2 ~ /^(pure|core)$$/ { print "./" $$1 }' internal/test/layout/table_test.go)

wasm: ## compile the pure packages and the simulator for the browser
	@GOOS=js GOARCH=wasm GOFLAGS=-trimpath go build $(WASM) $(PURE)
	@GOOS=js GOARCH=wasm GOFLAGS=-trimpath go vet $(WASM) ./cmd/play

# A check whose tool is missing prints a notice and passes, except in CI. Python is checked with Debian's tools.
NPM    = if [ ! -d test/page/node_modules ]; then echo "skipped: npm ci --prefix test/page installs the tools"; [ -z "$$CI" ]; exit; fi;
PYTHON = /usr/bin/python3
NEEDS  = needed=$(1); $(PYTHON) -c "import $$needed" 2>/dev/null || { echo "skipped: apt-get install $(2)"; [ -z "$$CI" ]; exit; };

page-types: ## type-check the web UI's scripts
	@$(NPM) test/page/node_modules/.bin/tsc -p test/page

page-lint: ## lint all JavaScript
	@$(NPM) test/page/node_modules/.bin/eslint -c test/page/eslint.config.js --max-warnings 0 internal/web/ui/static test/page/eslint.config.js gateway/s3/clienttest/testdata/js/sdk.js

python-lint: ## lint all Python
	@$(call NEEDS,flake8,flake8) $(PYTHON) -m flake8 --max-line-length 150 bench python test/links scripts pkg internal gateway deploy docs/examples

python-types: ## type-check the Python package, and the policies
	@$(call NEEDS,mypy,mypy) cd python && $(PYTHON) -m mypy --no-error-summary && \
		$(PYTHON) -m mypy --no-error-summary ../internal/sim/policyproc/zeph_policy.py ../docs/examples/policies

##@ Single suites

sim-quick: ## simulate the first 50 seeds of make sim, without building an optimized binary
	@go run ./cmd/client sim search --mixed --seeds 1-50

race: ## test the main module with the race detector
	@go test -short=false -race -count=1 -timeout 0 ./...

test-as-macos: ## run make test on Linux with the code for macOS, 16 KiB pages and a Mac's TMPDIR
	@go run ./test/as-macos $(MAKE) --no-print-directory test TEST_BIN=bin/test-as-macos

s3-test: s3-vet s3-staticcheck ## check and test the S3 gateway
	@go test -C gateway/s3 -short=false -count=1 ./...

PYTHON_MODULES  = zmq,cryptography,yaml,cbor2,xxhash
PYTHON_PACKAGES = python3-zmq python3-cryptography python3-yaml python3-cbor2 python3-xxhash

python-test: ## test the Python package; in CI no test may be skipped
	@$(call NEEDS,$(PYTHON_MODULES),$(PYTHON_PACKAGES)) cd python && out=$$($(PYTHON) -m unittest discover -s tests 2>&1) || { echo "$$out"; exit 1; }; \
		case "$${CI:+$$out}" in *skipped=*) echo "$$out"; exit 1;; esac

test-erasure: build ## run the tests of the Go and Python clients on erasure pools
	@go test ./pkg/client -erasure
	@ZEPH_TEST_ERASURE=1 $(MAKE) --no-print-directory python-test

page-test: page-vet test-binaries image-binaries ## test the web UI in Chromium and Firefox, and keep screenshots in dist/pictures
	@rm -rf dist/pictures && mkdir -p dist/pictures
	@go test -C test/page -short=false -count=1 -artifacts -outputdir "$(CURDIR)/dist/pictures" .

metrics-test: metrics-vet test-binaries ## test metrics, alerts and the dashboard with a real Prometheus
	@go test -C test/metrics -short=false -count=1 ./...

browser-and-prometheus: page-test metrics-test ## run page-test and metrics-test

bench-test: bench-vet ## test the benchmarks
	@go test -C bench -short=false ./...

##@ Longer checks, outside CI

mutants: ## check that a test catches each planted bug (ARGS="-run H8"), and update their table
	@go run ./test/mutants -write $(ARGS)

model: ## explore the large configurations of the model of lost data (several minutes)
	@go test ./internal/core/pg/fallback -run TestModel -large -timeout 0 -v

grader: ## check the right answers to labs 8 to 10 and 13 to 15 with more seeds (MORE=40)
	@go test -timeout 0 ./internal/learn/osdlab -run 'TestRightAnswers|TestModelSolutions|TestEachStep' -more-seeds $(or $(MORE),40)
	@go test -timeout 0 ./internal/learn/raftlab -run 'TestDesigns|TestModelSolutions|TestEachStep' -more-seeds $(or $(MORE),40)

readme-study: ## run the simulator's walk with all five seeds of the README's study, instead of two; needs root
	@ZEPH_TEST_STUDY_SEEDS=5 go test -count=1 -timeout 0 -run TestWalks/simulator ./internal/test/manual

lessons: ## record the lessons of zeph learn why again, from the planted bugs
	@go run ./test/mutants -lessons

raft-lesson: build ## record the course's lesson on Raft again, from three real monitors
	@PATH="$(CURDIR)/bin:$$PATH" go run ./internal/web/ui/recordraft internal/web/ui/static/lessons/raftrecorded.js

FUZZTIME = 10s

fuzz: ## run every fuzz target (FUZZTIME=10s)
	@set -e; for pkg in $$(go list ./...); do \
		listed=$$(go test -list '^Fuzz' $$pkg); \
		for target in $$(echo "$$listed" | grep '^Fuzz'); do \
			echo "fuzz $$pkg $$target"; \
			go test -run '^$$' -fuzz "^$$target\$$" -fuzztime $(FUZZTIME) $$pkg; \
		done; \
	done

wasm-test: ## run the reference mappings as WebAssembly under Node
	@GOOS=js GOARCH=wasm go test -exec="$$(go env GOROOT)/lib/wasm/go_js_wasm_exec" -run 'Equal|Straw|Root|Next' ./pkg/crush ./pkg/placement
	@GOOS=js GOARCH=wasm go test -exec="$$(go env GOROOT)/lib/wasm/go_js_wasm_exec" ./internal/core/erasure

soak: ## simulate faults, half of the time on one PG and half under high load (HOURS=1, SEED=1)
	@go build $(PROFILED) -buildvcs=$(VCS) -o bin/zeph ./cmd/client
	@for kind in one-pg loaded; do \
		GOGC=1600 bin/zeph sim search --mixed --scenario test/soak-sim/$$kind.yaml --seeds $(or $(SEED),$$(date +%s))- \
			--for $$(awk 'BEGIN { print 30 * $(or $(HOURS),1) }')m || failed=1; \
	done; [ -z "$$failed" ]

soak-store: ## cut the power and flip bits under the OSD store, thousands of times
	@ZEPH_TEST_CRASHES=2000 ZEPH_TEST_ROT_SEEDS=2000 go test ./pkg/store/disk -run 'TestPowerLoss|TestRotThenWrite' -timeout 0 -v

soak-consensus: ## test the replicated log under faults in virtual time (SOAK=6h, SEED=1)
	@go test ./internal/run/consensus -run 'Soak|Corrupt|Killed' -soak $(or $(SOAK),6h) -seed $(or $(SEED),1) -timeout 0 -v

test-ceph: ## compare balancer plans and ceph output with a real Ceph; needs root, ceph-mon, ceph-osd and ceph-mgr
	@scripts/no-uplink.sh go test -count=1 -v -run CephMonitor ./internal/core/balance -ceph-mon
	@scripts/no-uplink.sh go test -count=1 -v -timeout 30m -run AgainstCeph ./internal/cli -ceph

k8s-test: image-binaries ## test the Helm chart on a real Kubernetes; needs root (ARGS=-test.run=/Lost, KEEP=1)
	@go run ./scripts/image-tar -o dist/k8s-old.tar -name zeph:old
	@go run ./scripts/image-tar -o dist/k8s-new.tar -name zeph:new
	@go run ./scripts/image-tar -o dist/k8s-pause.tar -name pause:test -command 'zeph-kube idle'
	@go test -c -tags k8s -o bin/k8s.test ./test/k8s
	@cd test/k8s && K8S_IMAGES="$$(echo ../../dist/k8s-*.tar)" ../../scripts/no-uplink.sh ./isolate.sh ./cluster.sh \
		../../bin/k8s.test -test.short=false -test.v -test.timeout 1h $(ARGS)

soak-crush: ## compare with Ceph's crushtool on many random maps
	@go run ./test/crush-diff

soak-heartbeat: build ## run ten minutes of full load, in which no OSD may be marked down
	@$(BUILD) -buildvcs=false -o bin/soak-heartbeat ./test/soak-heartbeat
	@bin/soak-heartbeat $(ARGS)

soak-watch: build ## measure watch and notify on real processes, and kill the primary 100 times
	@$(BUILD) -buildvcs=false -o bin/soak-watch ./test/soak-watch
	@bin/soak-watch $(ARGS)

soak-lab: build ## inject random faults into real processes, and check every reply
	@$(BUILD) -buildvcs=false -o bin/soak-lab ./test/soak-lab
	@bin/soak-lab $(ARGS)

soak-s3: ## crash and reconfigure S3 gateways, move their clocks, and compare the buckets with the replies (MINUTES=10)
	@cd gateway/s3 && go test ./internal/bucket -run TestChaos -soak $(or $(MINUTES),10)m -timeout 0 -v
	@cd gateway/s3 && go test ./internal/api -run 'TestModel|TestClockJumps' -soak $(or $(MINUTES),10)m -timeout 0 -v

soak-update: ## swap daemons between the previous release and this tree under load (MINUTES=10)
	@go test ./test/v1 -run TestSoakUpdate -soak $(or $(MINUTES),10)m -timeout 0 -v

OSDS = 1000
PGS  = 32768

sim-scale: ## lose a rack of a large simulated cluster (OSDS=1000 PGS=32768)
	@go test $(PROFILED) ./internal/sim -run RackLost -scale-osds $(OSDS) -scale-pgs $(PGS) -timeout 0 -v

sim-release: ## search with seeds derived from the commit, and check that every probe is hit (FOR=1h)
	@GOGC=1600 go run $(PROFILED) ./test/search -commit $$(git rev-parse HEAD) -for $(or $(FOR),1h)

sim-reached: ## check that a fixed set of seeds reaches every rare state of the cores
	@go test ./internal/sim -run TestReached -reached $(or $(REACHED),400) -timeout 0 -v

sim-hashes: ## print trace hashes, which a change to comments must preserve (RUNS=200)
	@go test ./internal/sim -run TestManyHashes -hashes $(or $(RUNS),200) -timeout 0 -v | grep seed

##@ Benchmarks

bench: ## run the packages' Go benchmarks
	@go test -run '^$$' -bench . -benchmem ./...

bench-figures: build s3 ## measure the tables of the README and the page on performance, and rewrite them; needs root
	@cd bench && $(BUILD) -buildvcs=false -o ../bin/bench-ceph ./ceph
	@cd bench && $(BUILD) -buildvcs=false -o ../bin/bench-features ./features
	@cd bench && $(BUILD) -buildvcs=false -o ../bin/bench-figures ./pages
	@GOFLAGS="$(QUICK) $$(go env GOFLAGS)" go test -C gateway/s3 -c -o ../../bin/bench-s3 ./clienttest
	@bin/bench-figures $(ARGS)

bench-release: build ## compare this tree with the last release, also during failures (ARGS="-against 0.7.0")
	@cd bench && $(BUILD) -buildvcs=false -o ../bin/bench-release ./release
	@GOFLAGS="$(QUICK) $$(go env GOFLAGS)" bin/bench-release $(ARGS)

bench-ceph: build ## compare with a real Ceph on this machine; see bench/ceph/README.md
	@cd bench && $(BUILD) -buildvcs=false -o ../bin/bench-ceph ./ceph
	@bin/bench-ceph $(ARGS)

bench-s3: build s3 ## compare the S3 gateway with MinIO and Ceph's radosgw on this machine; see bench/README.md
	@cd bench && $(BUILD) -buildvcs=false -o ../bin/bench-ceph ./ceph
	@go test -C gateway/s3 -c -o ../../bin/bench-s3 ./clienttest
	@bench/s3.sh $(ARGS)

bench-features: build s3 ## time each feature through each interface, on directories; needs root, see bench/README.md
	@cd bench && $(BUILD) -buildvcs=false -o ../bin/bench-features ./features
	@PYTHONPATH=$(CURDIR)/python scripts/no-uplink.sh bin/bench-features $(ARGS)

bench-growth: build ## measure how speed, memory and CPU scale with clients, OSDs, PGs and objects (ARGS=-quick)
	@cd bench && $(BUILD) -buildvcs=false -o ../bin/bench-growth ./growth
	@bin/bench-growth $(ARGS)

bench-failure: build ## measure how long clients wait when daemons are killed, paused or partitioned, or disks hang
	@cd bench && $(BUILD) -buildvcs=false -o ../bin/bench-failure ./failure
	@bin/bench-failure $(ARGS)

bench-crowd: build ## measure how fast thousands of clients connect at once (ARGS="-clients 3000")
	@cd bench && $(BUILD) -buildvcs=false -o ../bin/bench-crowd ./crowd
	@bin/bench-crowd $(ARGS)

bench-restic: build ## measure what restic stores for successive backups of 1 GiB
	@bench/restic.sh

bench-model: build ## compare the simulator's predictions with a lab, on twenty workloads from a seed
	@$(BUILD) -buildvcs=false -o bin/bench-model ./internal/cli/benchmodel
	@bin/bench-model $(ARGS)

check-durability: ## compare zeph durability with losses in the simulator (about 4 CPU minutes)
	GOGC=400 go test ./internal/cli/durabilitycmd -run CrossCheck -v -timeout 0 -losses 30

bench-sim: ## measure how many virtual seconds one core simulates per second
	@GOGC=400 go test $(PROFILED) ./internal/sim -run '^$$' -bench World -cpu 1 -benchmem

# No target is a file.
.PHONY: $(shell sed -n 's/^\([a-z0-9-]*\):.*/\1/p' Makefile)
