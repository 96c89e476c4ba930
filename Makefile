# `make` alone lists the targets.

PURE     = ./internal/yamlfile ./pkg/mapfile ./pkg/units ./pkg/crush ./pkg/osdmap ./pkg/placement ./internal/balance ./pkg/wire ./pkg/store ./pkg/store/mem ./pkg/store/storetest ./pkg/caps ./pkg/core ./pkg/mapsync ./pkg/status ./pkg/view ./pkg/mon ./pkg/mon/soft ./pkg/mon/soft/softtest ./pkg/mon/health ./pkg/mon/query ./pkg/pg ./pkg/osd ./pkg/history ./pkg/scenario ./pkg/sim ./pkg/objecter ./pkg/consensus/logtest
CHECKS   = gofmt vet staticcheck wasm darwin bench-test idp-vet page-types page-lint browser-and-prometheus s3-vet s3-staticcheck python-lint python-types python-test
S3_RACE  = ./index ./bucket
S3_TESTS = -- -C gateway/s3 -race -vet=off $(1) $(S3_RACE) -- -C gateway/s3 -vet=off $(1) $$(cd gateway/s3 && go list ./... | grep -vE '/(index|bucket)$$')
SIM      = zeph/pkg/sim zeph/pkg/learn# they simulate, without concurrency: the race detector would only slow them down
VCS      = $(shell git status >/dev/null 2>&1 && echo true || echo false)
ANEW     = -count=1 -timeout=20m# with a cold cache, test/v1 first compiles two releases
FUZZTIME = 10s

.PHONY: help demo demo-placement image-binaries image-tar release release-check release-trial test $(CHECKS) page-test metrics-test wasm-test page race build s3 s3-test wheel bench bench-messenger bench-ceph bench-growth bench-failure bench-crowd fuzz mutants sim soak bench-sim sim-scale sim-reached sim-hashes soak-crush soak-consensus soak-heartbeat soak-lab soak-update soak-s3 chaos picture picture-story clean

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "make %-15s %s\n", $$1, $$2 }' Makefile

demo: build ## show a cluster that stores files, survives faults, and returns every byte (SIZE=1G, ARGS=folder)
	@go build -buildvcs=false -o bin/demo ./scripts/demo
	@bin/demo $(ARGS)

demo-placement: build ## show how placement works, on an example cluster
	@sh scripts/demo-placement.sh

# All checks and tests run, without cached results, even if some fail. The last line counts the
# tests. A failed check counts as one more failure. All of them compile with -trimpath, as the tests of releases and of the page
# must: a package is compiled once more for each set of flags. The check vet does more than go test would.
test: export GOFLAGS := $(GOFLAGS) -trimpath
test: export ZEPH_TEST_PROGRAMS := $(CURDIR)/bin/test
test: ## gofmt, vet, staticcheck, wasm build, benchmarks' tests, race tests
	@go build -buildvcs=false -o bin/testsum ./scripts/testsum
	@failed=; go build -buildvcs=false -o bin/test/ ./cmd/client ./cmd/mon ./cmd/osd || failed=build; \
	for check in $(CHECKS); do \
		echo "check $$check"; \
		$(MAKE) --silent --no-print-directory $$check || failed="$$failed $$check"; \
	done; \
	bin/testsum -failed "$$failed" -- -race -vet=off $(ANEW) $$(go list ./... | grep -vxF $(SIM:%=-e %)) -- -vet=off $(ANEW) $(SIM) \
		$(call S3_TESTS,$(ANEW))

gofmt: ## list files that gofmt would change
	@files=$$(gofmt -l .) && if [ -n "$$files" ]; then echo "gofmt would change:" $$files; exit 1; fi

vet: ## go vet
	@go vet ./...

staticcheck: ## staticcheck, in the version that go.mod pins
	@go tool staticcheck ./...

wasm: ## compile the pure packages and the simulator of the page for the browser
	@GOOS=js GOARCH=wasm go build $(PURE)
	@GOOS=js GOARCH=wasm go vet ./cmd/play

page: ## write dist/page/: the simulator as a page, which any web server can serve
	@rm -rf dist/page && mkdir -p dist/page
	@GOOS=js GOARCH=wasm go build -trimpath -buildvcs=false -ldflags='-s -w' -o dist/page/play.wasm ./cmd/play
	@cp "$$(go env GOROOT)/lib/wasm/wasm_exec.js" pkg/page/static/* dist/page/
	@go run ./cmd/play > dist/page/about.json
	@echo "dist/page is ready; to look at it: python3 -m http.server -d dist/page"

darwin: ## compile the programs and zephtest for macOS
	@GOOS=darwin go build ./zephtest ./cmd/...

wasm-test: ## run the reference mappings compiled for the browser, under Node
	@GOOS=js GOARCH=wasm go test -exec="$$(go env GOROOT)/lib/wasm/go_js_wasm_exec" -run 'Equal|Straw|Root|Next' ./pkg/crush ./pkg/placement

race: ## run the tests with the race detector; unchanged packages use cached results
	@go test -race ./...

build: ## build zeph, zeph-mon and zeph-osd into bin/, with the version from git if there is git
	@go build -buildvcs=$(VCS) -o bin/zeph ./cmd/client
	@go build -buildvcs=$(VCS) -o bin/zeph-mon ./cmd/mon
	@go build -buildvcs=$(VCS) -o bin/zeph-osd ./cmd/osd

s3: ## build zeph-s3, the gateway for programs that speak S3, into bin/; this compiles many more modules than make build
	@cd gateway/s3 && go build -buildvcs=$(VCS) -o ../../bin/zeph-s3 ./cmd/zeph-s3

image-binaries: ## build the static programs for a container image into dist/image/
	@rm -rf dist/image && mkdir -p dist/image
	@CGO_ENABLED=0 go build -trimpath -buildvcs=$(VCS) -ldflags='-s -w' -o dist/image/zeph ./cmd/zeph
	@cd gateway/s3 && CGO_ENABLED=0 go build -trimpath -buildvcs=$(VCS) -ldflags='-s -w' -o ../../dist/image/zeph-s3 ./cmd/zeph-s3
	@ln -s zeph dist/image/zeph-mon && ln -s zeph dist/image/zeph-osd && ln -s zeph dist/image/s3
	@go run ./scripts/image-tar -certificates dist/ca-certificates.crt

image-tar: image-binaries ## write dist/zeph-image.tar for docker load, without a container engine
	@go run ./scripts/image-tar -version "$$(git describe --tags --always --dirty 2>/dev/null || echo unknown)" \
		-revision "$$(git rev-parse HEAD 2>/dev/null || echo unknown)"

release: ## write what users install into dist/release/; PLATFORMS=linux/amd64 writes less, MODULE=example.org/zeph also a module with that path
	@go run ./scripts/release $(if $(PLATFORMS),-platforms $(PLATFORMS)) $(if $(MODULE),-module $(MODULE))

release-check: ## check that the same commit gives the same release in another folder (PLATFORMS=linux/amd64)
	@rm -rf dist/again && git clone -q . dist/again && $(MAKE) --silent release && $(MAKE) --silent -C dist/again release
	@diff dist/release/SHA256SUMS dist/again/dist/release/SHA256SUMS && rm -rf dist/again && echo "the same bytes twice"

release-trial: ## install the Debian package on a new Debian with systemd, and start a cluster there (needs root)
	@scripts/release/trial.sh

bench: ## run the benchmarks
	@go test -run '^$$' -bench . -benchmem ./...

bench-messenger: ## compare Zeph's messenger with bare TCP
	@cd bench && go build -buildvcs=false -o ../bin/bench-messenger ./messenger
	@bin/bench-messenger $(ARGS)

bench-ceph: build ## measure Zeph beside a real Ceph on this machine, in turns; bench/ceph/README.md says what to install
	@cd bench && go build -buildvcs=false -o ../bin/bench-ceph ./ceph
	@bin/bench-ceph $(ARGS)

bench-growth: build ## measure how speed, memory and processor use change with clients, OSDs, PGs and objects (ARGS="-quick")
	@cd bench && go build -buildvcs=false -o ../bin/bench-growth ./growth
	@bin/bench-growth $(ARGS)

bench-failure: build ## measure how long clients feel killed, paused or cut-off daemons, and hanging disks
	@go build -buildvcs=false -o bin/bench-failure ./scripts/bench-failure
	@bin/bench-failure $(ARGS)

bench-crowd: build ## measure how fast thousands of clients are served that connect at once, or when all monitors restart (ARGS="-clients 3000")
	@go build -buildvcs=false -o bin/bench-crowd ./scripts/bench-crowd
	@bin/bench-crowd $(ARGS)

chaos: build $(if $(filter compose,$(TARGET)),image-tar) ## run all scenarios on real processes, seed after seed, for HOURS (default 1), and print a table (TARGET=lab, ARGS=folder)
	@PATH="$(CURDIR)/bin:$$PATH" sh scripts/chaos/hours.sh "$(or $(HOURS),1)" "$(or $(TARGET),lab)" $(ARGS)

fuzz: ## run every fuzz target for FUZZTIME each (default 10s)
	@set -e; for pkg in $$(go list ./...); do \
		listed=$$(go test -list '^Fuzz' $$pkg); \
		for target in $$(echo "$$listed" | grep '^Fuzz'); do \
			echo "fuzz $$pkg $$target"; \
			go test -run '^$$' -fuzz "^$$target\$$" -fuzztime $(FUZZTIME) $$pkg; \
		done; \
	done

bench-test: ## vet and test the module of the benchmarks
	@cd bench && go vet ./... && out=$$(go test ./...) || { echo "$$out"; exit 1; }

idp-vet: ## vet the provider of logins, a module of its own that tests start
	@cd test/idp && go vet ./...

# The tools of these checks come from npm, which only test/page needs. Without them the checks say so, and in CI they fail.
NPM = if [ ! -d test/page/node_modules ]; then echo "skipped: npm ci --prefix test/page installs the tools"; [ -z "$$CI" ]; exit; fi;

s3-vet: ## vet the module of the S3 gateway
	@cd gateway/s3 && go vet ./...

s3-staticcheck: ## run staticcheck on the module of the S3 gateway
	@staticcheck=$$(go tool -n staticcheck) && cd gateway/s3 && $$staticcheck ./...

s3-test: s3-vet s3-staticcheck ## check and test the S3 gateway; unchanged packages use cached results
	@go build -buildvcs=false -o bin/testsum ./scripts/testsum
	@bin/testsum $(S3_TESTS)

# The Python package is checked by Debian's tools, with Debian's Python. Without them the checks say so, and in CI they fail.
PYTHON = /usr/bin/python3
NEEDS  = needed=$(1); $(PYTHON) -c "import $$needed" 2>/dev/null || { echo "skipped: apt-get install $(2)"; [ -z "$$CI" ]; exit; };

python-lint: ## lint all Python
	@$(call NEEDS,flake8,flake8) $(PYTHON) -m flake8 --max-line-length 150 python scripts pkg

python-types: ## check the types of the Python package
	@$(call NEEDS,mypy,mypy) cd python && $(PYTHON) -m mypy --no-error-summary

python-test: ## test the Python package; in CI no test may be skipped
	@$(call NEEDS,zmq,python3-zmq python3-cryptography) cd python && out=$$($(PYTHON) -m unittest discover -s tests 2>&1) || { echo "$$out"; exit 1; }; \
		case "$$CI:$$out" in ?*:*skipped=*) echo "$$out"; exit 1;; esac

wheel: ## build the Python package into dist/, with the version of git's tag
	@rm -rf dist/python && mkdir -p dist && cp -r python dist/python && cp LICENSE dist/python
	@version=$$(git describe --tags --exact-match 2>/dev/null) && echo "__version__ = \"$${version#v}\"" >dist/python/zeph/_version.py; \
	cd dist/python && $(PYTHON) -W ignore -c "import setuptools.build_meta as b; print('dist/' + b.build_wheel('..'))" | tail -1 && rm -r ../python

page-types: ## check the types of the page's scripts
	@$(NPM) test/page/node_modules/.bin/tsc -p test/page

page-lint: ## lint all JavaScript
	@$(NPM) test/page/node_modules/.bin/eslint -c test/page/eslint.config.js --max-warnings 0 pkg/page/static test/page/eslint.config.js

page-test: ## vet the module that tests the page, and run it in Chromium; pictures of the page stay in dist/pictures
	@rm -rf dist/pictures && mkdir -p dist/pictures && cd test/page && go vet ./... && out=$$(go test -count=1 -artifacts -outputdir $(CURDIR)/dist/pictures .) || { echo "$$out"; exit 1; }

browser-and-prometheus: ## run page-test and metrics-test at the same time, because both wait a lot
	@$(MAKE) --silent --no-print-directory -j2 page-test metrics-test

metrics-test: ## test metrics, alerts and dashboard with a real Prometheus, in a module of its own
	@cd test/metrics && go vet ./... && out=$$(go test -count=1 ./...) || { echo "$$out"; exit 1; }

picture: ## write the README's picture: the page of a real lab with an OSD down (Debian's fonts-inter makes it nicer)
	@cd test/page && go test -count=1 -run TestPicture -picture $(CURDIR)/docs/images/page.png .

mutants: ## leave out each rule of the protocol: its script and the simulator must fail (ARGS="-run H8"); writes docs/internals/planted-bugs.md
	@go run ./scripts/mutants -write $(ARGS)

soak-crush: ## compare with Ceph's crushtool on many random maps
	@go run ./scripts/crush-diff

soak-heartbeat: build ## ten minutes of full load, in which no OSD may be marked down
	@go build -buildvcs=false -o bin/soak-heartbeat ./scripts/soak-heartbeat
	@bin/soak-heartbeat $(ARGS)

soak-s3: ## for MINUTES (default 10), crash S3 gateways and kill OSDs, and compare the buckets with what was answered
	@cd gateway/s3 && go test ./bucket -run TestChaos -soak $(or $(MINUTES),10)m -timeout 0 -v

soak-update: ## for MINUTES (default 10), replace daemons of release 0.1 by present ones and back, under load
	@go test ./test/v1 -run TestSoakUpdate -soak $(or $(MINUTES),10)m -timeout 0 -v

SEEDS = 1-200

# Programs that simulate for a long time are optimized by a profile, which this command writes:
# go test -trimpath ./pkg/sim -run '^$$' -bench World -benchtime 8s -cpu 1 -cpuprofile scripts/soak-sim/cpu.pgo
PROFILED = -pgo=$(CURDIR)/scripts/soak-sim/cpu.pgo

sim: ## simulate clusters under faults, in virtual time: SEEDS=1-1000
	@go build $(PROFILED) -buildvcs=$(VCS) -o bin/zeph ./cmd/client && bin/zeph sim search --seeds $(SEEDS)

soak: ## simulate clusters under faults for HOURS (default 1): half of it with one placement group, half with a high load; SEED=1 is the first seed
	@go build $(PROFILED) -buildvcs=$(VCS) -o bin/zeph ./cmd/client
	@for kind in one-pg loaded; do \
		GOGC=1600 bin/zeph sim search --scenario scripts/soak-sim/$$kind.yaml --seeds $(or $(SEED),$$(date +%s))- \
			--for $$(awk 'BEGIN { print 30 * $(or $(HOURS),1) }')m || failed=1; \
	done; [ -z "$$failed" ]

bench-sim: ## measure how many virtual seconds of a cluster one core simulates in a second
	@GOGC=400 go test $(PROFILED) ./pkg/sim -run '^$$' -bench World -cpu 1 -benchmem

OSDS = 1000
PGS  = 32768

sim-scale: ## lose a rack of a large simulated cluster: OSDS=1000 PGS=32768, in minutes
	@go test $(PROFILED) ./pkg/sim -run RackLost -scale-osds $(OSDS) -scale-pgs $(PGS) -timeout 0 -v

sim-reached: ## check that a fixed set of seeds reaches every rare state of the cores
	@go test ./pkg/sim -run TestReached -reached $(or $(REACHED),400) -timeout 0 -v

sim-hashes: ## print the trace hashes of 200 runs (RUNS=200): a change in words alone keeps them
	@go test ./pkg/sim -run TestManyHashes -hashes $(or $(RUNS),200) -timeout 0 -v | grep seed

soak-consensus: ## test the replicated log under faults for hours of virtual time (SOAK=6h, SEED=1)
	@go test ./pkg/consensus -run 'Soak|Damaged|Killed' -soak $(or $(SOAK),6h) -seed $(or $(SEED),1) -timeout 0 -v

soak-lab: build ## inject random faults into real processes, and check every answer
	@go build -buildvcs=false -o bin/soak-lab ./scripts/soak-lab
	@bin/soak-lab $(ARGS)

picture-story: build ## write the picture of docs/experiment/teaching.md: the story of a claim that does not hold (needs Chromium)
	@sh scripts/story-picture.sh

clean: ## remove what was built
	@rm -rf bin dist
