#!/bin/sh
# A typical script from a user of release 0.1. It needs zeph in PATH, a cluster in ZEPH_CLUSTER, an empty working
# directory, and the name of a new pool.
set -eu
pool=$1

fail() { echo "$*" >&2; exit 1; }

# same LEFT RIGHT: exits if the two differ.
same() { [ "$1" = "$2" ] || fail "got \"$1\", expected \"$2\""; }

# exits CODE COMMAND: exits if the command exits with another code.
exits() {
	want=$1 code=0
	shift
	"$@" >out 2>&1 || code=$?
	[ "$code" = "$want" ] || fail "exit code $code, expected $want: $* : $(cat out)"
}

# value KEY: prints the first value of a key in the JSON on stdin, without its quotes.
value() { sed -n "s/^ *\"$1\": \"\{0,1\}\([^\"]*[^\",]\)\"\{0,1\},\{0,1\}$/\1/p" | head -n 1; }

zeph pool create "$pool" --size 3 --min-size 2 --pg-num 8
zeph pool quota "$pool" --objects 1000 --bytes 10G
same "$(zeph pool get "$pool" -o json | value quota_objects)" 1000

# Objects.
printf 'one\n' | zeph put "$pool/a" - --xattr color=red
printf 'two\n' >file
zeph append "$pool/a" file
same "$(zeph cat "$pool/a")" "$(printf 'one\ntwo')"
version=$(zeph stat "$pool/a" -o json | value version)
zeph cas "$pool/a" file --version "$version"
exits 1 zeph cas "$pool/a" file --version "$version"
exits 1 zeph put "$pool/a" file --if-absent
same "$(zeph stat "$pool/a" -o json | value size)" 4
same "$(zeph get "$pool/a" -)" two
same "$(zeph xattr get "$pool/a" color)" red
zeph xattr set "$pool/a" color blue
zeph xattr rm "$pool/a" color
exits 1 zeph xattr get "$pool/a" color
zeph omap set "$pool/a" key value
same "$(zeph omap get "$pool/a" key)" value
zeph omap rm "$pool/a" key
zeph cp "$pool/a" "$pool/b"
same "$(zeph ls "$pool")" "$(printf 'a\nb')"
zeph rm "$pool/a" "$pool/b"
exits 1 zeph get "$pool/a" -
exits 2 zeph get

# Directories and prefixes.
mkdir -p folder/sub
head -c 6000000 /dev/urandom >folder/sub/large
echo small >folder/small
zeph put "$pool/backup" folder -r -n nightly
zeph get "$pool/backup" restored -r -n nightly
diff -r folder restored
zeph rm "$pool/backup" -r -n nightly --yes
same "$(zeph ls "$pool" -n nightly)" ""
zeph gc "$pool" --dry-run

# The cluster.
same "$(zeph health -o json | value status)" "$(zeph status -o json | value status)"
zeph osd ok-to-stop 1
exits 1 zeph osd safe-to-destroy 1
zeph osd primary-affinity 1 0.5
zeph osd primary-affinity 1 1
zeph flag set noout
zeph flag ls -o json | grep -q noout
zeph flag unset noout
zeph config set osd osd_max_backfills 2
same "$(zeph config get osd.1 -o json | grep -A 1 osd_max_backfills | value value)" 2
zeph config rm osd osd_max_backfills
zeph pg map "$pool/a" | grep -q osd
zeph log --last 5 | grep -q osd_max_backfills
exits 1 zeph pool rm "$pool" "$pool"
zeph pool rm "$pool" "$pool" --yes
exits 1 zeph ls "$pool"
