#!/bin/sh
# Build the binary of the container image. Run this in the root of the source tree.
#
#   scripts/image-build.sh binary DIR VERSION   write the binary and its links to DIR, an absolute path
#   scripts/image-build.sh plan DIR             write what the Dockerfile compiles in advance to DIR
#   scripts/image-build.sh build|list ARG...    run that go command with the image's flags
set -eu
export CGO_ENABLED=0

# Two things make the image smaller: functions are aligned to 16 bytes instead of 32, and code that is off the data path
# is compiled without inlining. That is the commands, except for the load driver of zeph bench; the daemons' start-up
# code and tools; the web UI's server and the scenario parser; the libraries for flags, charts, YAML, Protocol Buffers
# and login tokens; the package that sets up the S3 library's routes; and the libraries for compression and Kafka, which
# the gateway imports but does not use.
not_inlined='zeph/internal/cli zeph/internal/backup zeph/internal/lab zeph/internal/learn zeph/internal/core/cephreply
	zeph/internal/run/mondaemon zeph/internal/run/osddaemon zeph/internal/run/salvage zeph/gateway/s3/internal/s3daemon
	zeph/internal/web zeph/internal/view zeph/internal/sim/scenario
	github.com/spf13 gonum.org/v1/plot codeberg.org/go-pdf codeberg.org/go-latex golang.org/x/image
	github.com/goccy/go-yaml google.golang.org/protobuf github.com/go-jose
	github.com/molecule-man/go-brrr github.com/klauspost/compress github.com/segmentio/kafka-go'

run_go() {
	verb=$1
	shift
	set -- -gcflags=zeph/internal/lab/loadgen=-dwarf=false "$@"
	set -- '-gcflags=github.com/versity/versitygw/s3api=-l -dwarf=false' "$@"
	for tree in $not_inlined; do
		set -- "-gcflags=$tree/...=-l -dwarf=false" "$@"
	done
	go -C gateway/s3 "$verb" "$@"
}

# plan lists the packages of other modules. It also lists and copies our packages that do not depend on an OSD's logic,
# which is where most experiments happen.
plan() {
	mkdir -p "$1/stable"
	run_go list -deps -f '{{.ImportPath}} {{join .Deps " "}} ' ./cmd/image >"$1/all"
	sed '/^zeph\//d; s/ .*//' "$1/all" >"$1/libraries.txt"
	sed -E '/^zeph\//!d; /zeph\/internal\/core\/(pg|osd) /d; s/ .*//' "$1/all" >"$1/stable/packages.txt"
	path='{{slice $.ImportPath (len "zeph/")}}/{{.}} {{end}}'
	# shellcheck disable=SC2046
	run_go list -f "{{range .GoFiles}}$path{{range .SFiles}}$path{{range .EmbedFiles}}$path" \
		$(cat "$1/stable/packages.txt") >"$1/files"
	xargs cp --parents -t "$1/stable" <"$1/files"
}

case ${1:-}/$# in
binary/3)
	run_go build -ldflags="-s -w -funcalign=16 -X zeph/internal/run/daemon.release=$3" -o "$2/zeph" ./cmd/image
	chmod 755 "$2" "$2/zeph" # whatever the umask, the image's user must be able to run it
	for link in zeph-mon zeph-osd zeph-kube zeph-s3 s3; do ln -s zeph "$2/$link"; done
	;;
plan/2) plan "$2" ;;
build/*)
	# These steps have enough packages for one on each CPU, and a compiler with one thread needs no locks.
	shift
	cpus=$(nproc)
	export GOMAXPROCS=1
	run_go build -p "$cpus" "$@"
	;;
list/*) run_go "$@" ;;
*)
	sed -n 's/^#   /usage: /p' "$0" >&2
	exit 2
	;;
esac
