#!/usr/bin/env bash
# Compare the S3 gateway with MinIO and Ceph's radosgw on this machine, alternating between them. make bench-s3 calls
# this script, and bench/README.md describes the servers and the method.
#
#   sudo bench/s3.sh [TURNS [SECONDS [PATTERN [PEERS]]]]
#
# PATTERN selects workloads, such as put/4MiB. PEERS is a subset of minio,minio4,radosgw. TMPDIR selects the disk.
# Each measurement goes to stderr, and a Markdown table of the medians to stdout. With RAW=1, stdout gets the
# measurements instead.
set -euo pipefail
cd "$(dirname "$0")/.."
turns=${1:-5} seconds=${2:-2} pattern=${3:-.} peers=${4:-minio,minio4,radosgw}
if ! [[ $# -le 4 && $turns =~ ^[1-9][0-9]*$ && $seconds =~ ^[0-9]*\.?[0-9]+$ &&
	$peers, =~ ^((minio4?|radosgw),)+$ ]]; then
	echo "usage: $0 [TURNS [SECONDS [PATTERN [PEERS]]]], where PEERS is a subset of minio,minio4,radosgw" >&2
	exit 2
elif [[ $peers == *minio* ]] && ! command -v minio >/dev/null; then
	echo "$0: minio is not on the PATH; conda-forge has it as minio-server" >&2
	exit 1
fi
selected() { [[ ,$peers, == *,$1,* ]]; }

# In a network namespace of their own, the servers cannot call home, and the ports below are free.
if [ -z "${ZEPH_NO_UPLINK:-}" ]; then
	if selected radosgw && ! bin/bench-ceph radosgw install; then
		echo "$0: to measure without radosgw, pass minio,minio4 as the fourth argument" >&2
		exit 1
	fi
	exec scripts/no-uplink.sh bench/s3.sh "$@"
fi

dir=$(mktemp -d) servers=() names=()
export PATH=$PWD/bin:$PATH ZEPH_CLUSTER=$dir/lab/zeph.yaml AWS_ACCESS_KEY_ID=bench AWS_SECRET_ACCESS_KEY=bench-secret
export MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY # zeph-s3 reads these too
stop() {
	trap '' INT TERM PIPE # neither a second Ctrl-C nor a closed pipe may interrupt the cleanup
	kill "${servers[@]}" 2>/dev/null || true
	wait
	zeph lab down --dir "$dir/lab" &>/dev/null || true
	rm -rf "$dir"
}
trap stop EXIT
trap 'exit 130' INT TERM

declare -A ports=([minio]=9001 [replicas]=9002 [shards]=9003 [rgw-replicas]=9004 [rgw-shards]=9005 [minio4]=9014)

# launch COMMAND... starts a server in its own session, like the OSDs, because Linux may divide the CPUs between
# sessions.
launch() {
	log=$dir/${#servers[@]}.log
	setsid setpriv --pdeathsig TERM "$@" >"$log" 2>&1 &
	servers+=($!)
}

# await NAME [PATH SECONDS] waits until the latest server can store objects, and adds NAME to the comparison.
await() {
	local url=http://127.0.0.1:${ports[$1]}${2:-/minio/health/cluster} deadline=$((SECONDS + ${3:-60}))
	until curl --silent --fail --max-time 5 --output /dev/null "$url"; do
		if ! kill -0 "${servers[-1]}" 2>/dev/null || ((SECONDS > deadline)); then
			echo "$0: $1 did not start; its log:" >&2
			cat "$log" >&2
			exit 1
		fi
		sleep 0.5
	done
	names+=("$1")
}

# MINIO_CI_CD lets MinIO use directories on the root file system as drives.
minio=(env MINIO_CI_CD=1 MINIO_BROWSER=off MINIO_UPDATE=off HOME="$dir" minio server)
if selected minio; then
	launch "${minio[@]}" --address "127.0.0.1:${ports[minio]}" "$dir/minio{1...4}"
	await minio
fi
if selected minio4; then
	# In a container, MinIO rejects peers at 127.0.0.1, so this namespace's loopback device gets a second address.
	host=192.0.2.1 drives=()
	ip address replace "$host/32" dev lo
	for port in {9011..9014}; do drives+=("http://$host:$port$dir/minio-$port"); done
	for port in {9011..9014}; do launch "${minio[@]}" --address ":$port" "${drives[@]}"; done
	await minio4
fi
if selected radosgw; then
	launch bench-ceph radosgw serve "${ports[rgw-replicas]}" "${ports[rgw-shards]}"
	await rgw-replicas / 360
	await rgw-shards / 60
	cat "$log" >&2 # Ceph's version and settings
fi
{
	# Installed daemons use all CPUs, whereas a lab would divide them.
	GOMAXPROCS=$(nproc) zeph lab up --dir "$dir/lab" --mons 1 --osds 4 --hosts 4 --racks 1 --no-page &&
	zeph osd erasure-code-profile set two-two k=2 m=2 &&
	zeph pool create shards erasure two-two --pg-num 32 &&
	zeph pool create index --pg-num 32
} >"$dir/out" 2>&1 || { cat "$dir/out" >&2 && exit 1; }
launch zeph-s3 run --listen "127.0.0.1:${ports[replicas]}" --pool demo
await replicas
launch zeph-s3 run --listen "127.0.0.1:${ports[shards]}" --pool index --data-pool shards
await shards

for ((turn = 0; turn < turns; turn++)); do
	for ((i = 0; i < ${#names[@]}; i++)); do
		name=${names[(turn + i) % ${#names[@]}]}
		sync
		bin/bench-s3 -test.run - "-test.bench=Objects/$pattern" -test.benchtime "${seconds}s" \
			-server "http://127.0.0.1:${ports[$name]}" >"$dir/out" || { cat "$dir/out" >&2 && exit 1; }
		sed -nE "s#^BenchmarkObjects/(\S+)-in-flight\S*\s.*\s(\S+) ops/s.*#\1 $name \2#p" "$dir/out" |
			tee -a "$dir/all" >&2
		[ -s "$dir/all" ] || { echo "$0: no workload matches $pattern; try put, or get/4MiB" >&2 && exit 2; }
	done
done
if [ -n "${RAW:-}" ]; then cat "$dir/all"; else awk -f bench/s3.awk "$dir/all"; fi
