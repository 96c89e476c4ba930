#!/usr/bin/env bash
# Compare the S3 gateway with MinIO on this machine, alternating between them. make bench-s3 calls this script.
#
#   sudo bench/s3.sh [TURNS [SECONDS [PATTERN]]]
#
# It needs minio on the PATH (conda-forge: minio-server). MinIO stores 2+2 shards in four directories. Zeph has four OSDs
# and two gateways, one with three replicas and one with a 2+2 data pool. TMPDIR selects the disk, and PATTERN the
# workloads, such as put/4MiB. Each measurement goes to stderr, and a Markdown table of the medians to stdout.
set -euo pipefail
cd "$(dirname "$0")/.."
turns=${1:-5} seconds=${2:-2} pattern=${3:-.}
if ! [[ $# -le 3 && $turns =~ ^[1-9][0-9]*$ && $seconds =~ ^[0-9]*\.?[0-9]+$ ]]; then
	echo "usage: $0 [TURNS [SECONDS [PATTERN]]]" >&2
	exit 2
elif ! command -v minio >/dev/null; then
	echo "$0: minio is not on the PATH; conda-forge has it as minio-server" >&2
	exit 1
fi
# In a network namespace of its own, MinIO cannot call home, and the ports below are free.
[ "${ZEPH_NO_UPLINK:-}" ] || exec scripts/no-uplink.sh bench/s3.sh "$@"

dir=$(mktemp -d) servers=()
export PATH=$PWD/bin:$PATH ZEPH_CLUSTER=$dir/lab/zeph.yaml AWS_ACCESS_KEY_ID=bench AWS_SECRET_ACCESS_KEY=bench-secret
export MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY # zeph-s3 reads these too
stop() {
	kill "${servers[@]}" 2>/dev/null || true
	wait
	zeph lab down --dir "$dir/lab" &>/dev/null || true
	rm -rf "$dir"
}
trap stop EXIT

# serve PORT COMMAND... starts a server, and waits until it can store objects.
serve() {
	"${@:2}" >"$dir/$1.log" 2>&1 &
	servers+=($!)
	curl --silent --fail --retry 60 --retry-delay 1 --retry-all-errors "http://127.0.0.1:$1/minio/health/cluster" ||
		{ cat "$dir/$1.log" >&2 && exit 1; }
}

{
	# Installed daemons use all CPUs, whereas a lab would divide them.
	GOMAXPROCS=$(nproc) zeph lab up --dir "$dir/lab" --mons 1 --osds 4 --hosts 4 --racks 1 --no-page &&
	zeph osd erasure-code-profile set two-two k=2 m=2 &&
	zeph pool create shards erasure two-two --pg-num 32 &&
	zeph pool create index --pg-num 32
} >"$dir/out" 2>&1 || { cat "$dir/out" >&2 && exit 1; }
serve 9001 env MINIO_CI_CD=1 MINIO_BROWSER=off MINIO_UPDATE=off HOME="$dir" minio server --address 127.0.0.1:9001 "$dir/minio{1...4}"
serve 9002 zeph-s3 run --listen 127.0.0.1:9002 --pool demo
serve 9003 zeph-s3 run --listen 127.0.0.1:9003 --pool index --data-pool shards

names=(minio replicas shards)
for ((turn = 0; turn < turns; turn++)); do
	for ((i = 0; i < 3; i++)); do
		n=$(((turn + i) % 3))
		sync
		bin/bench-s3 -test.run - "-test.bench=Objects/$pattern" -test.benchtime "${seconds}s" \
			-server "http://127.0.0.1:$((9001 + n))" >"$dir/out" || { cat "$dir/out" >&2 && exit 1; }
		sed -nE "s#^BenchmarkObjects/(\S+)-in-flight\S*\s.*\s(\S+) ops/s.*#\1 ${names[n]} \2#p" "$dir/out" | tee -a "$dir/all" >&2
	done
done

median() { awk -v w="$1" -v s="$2" '$1 == w && $2 == s { print $3 }' "$dir/all" | sort -g | sed -n "$(((turns + 1) / 2))p"; }
echo '| workload | MinIO, 2+2 | Zeph, 3 replicas | ratio | Zeph, 2+2 | ratio |'
echo '|---|---:|---:|---:|---:|---:|'
for w in $(awk '!seen[$1]++ { print $1 }' "$dir/all"); do
	echo "${w//\// }" $(for name in "${names[@]}"; do median "$w" "$name"; done) |
		awk '{ sub(/[KM]iB/, " &", $2); printf "| %s %s, %d in flight | %.0f | %.0f | %.2f | %.0f | %.2f |\n", $1, $2, $3, $4, $5, $5 / $4, $6, $6 / $4 }'
done
