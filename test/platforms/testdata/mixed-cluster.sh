# Data is written to arm64 OSDs, and backfilled to this machine's. Clients of both kinds must list and read all of it.
# Each pool has one PG, so every object is in the PG that ends the hash range.

# The lab starts the daemons that it finds beside zeph. These run on arm64 if the file on-arm64 names them.
mkdir bin
cp "$BIN/zeph" bin/
PATH=$WALK/bin:$PATH
for daemon in zeph-mon zeph-osd; do
	ln -s zeph "$BIN/arm64/$daemon"
	cat >bin/$daemon <<-'END'
		#!/bin/sh
		echo "$*" | grep -qFf "$WALK/on-arm64" || exec "$BIN/${0##*/}" "$@"
		exec "$CHECKOUT/test/on-arm64.sh" "$BIN/arm64/${0##*/}" "$@"
	END
	chmod +x bin/$daemon
done
arm64() { timeout 10m "$CHECKOUT/test/on-arm64.sh" "$BIN/arm64/zeph" --timeout 3m "$@"; }
native() { zeph --timeout 3m "$@"; }

# all_there checks the listing and the content of each pool, with each client.
all_there() {
	for client in arm64 native; do
		for pool in demo coded; do
			diff <($client ls $pool | sort) <(ls data | sort)
			$client get -r $pool/ got
			same data got
			rm -r got
		done
	done
}

printf '%s\n' /mon.b /osd.0 /osd.1 /osd.2 >on-arm64
zeph lab up --dir lab --mons 3 --osds 3 --pg-num 1 --no-page --timeout 3m
export ZEPH_CLUSTER=$WALK/lab/zeph.yaml
test -L "$BIN/arm64/.on-arm64/zeph-mon" -a -L "$BIN/arm64/.on-arm64/zeph-osd" -o "$HOSTTYPE" = aarch64
native osd erasure-code-profile set ec21 k=2 m=1
native pool create coded erasure ec21 --pg-num 1

cp -r "$(samples)" data
for i in $(seq 40); do echo "$i" >"data/small-$i"; done
arm64 put demo/ data
native put coded/ data
all_there

# Further writes trim the PG's log, so that new OSDs need a backfill.
mkdir filler
touch filler/{1..1300}
native put --namespace filler demo/ filler
for _ in 3 4 5; do native lab osd add; done
arm64 osd drain 0 1 2 --yes
await zeph osd safe-to-destroy 0 1 2
for osd in 0 1 2; do zeph lab osd kill $osd; done
all_there

# A store that this machine wrote opens on arm64.
zeph lab osd kill 3
echo /osd.3 >>on-arm64
native lab osd start 3
await says '2 active+clean' zeph status
all_there
