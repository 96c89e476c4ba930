# machine.sh NAME: runs walks/NAME.sh. This is the first process in new mount, network, pid and UTS namespaces.
#
#   $WALK      an empty directory on a real file system
#   $CHECKOUT  the root of the repository
#   $SOURCE    the same, read-only, with what make test-all has built into bin and dist
#   $BIN       zeph, zeph-mon, zeph-osd and zeph-s3
#   $TESTDATA  this directory
set -eu
test $$ = 1 # anywhere else, the mounts below would change the real machine
export SOURCE=$WALK/source TESTDATA=$PWD/testdata

# Go keeps its caches, and gets modules only from there.
export $(go env GOCACHE GOMODCACHE GOENV | paste -d= <(printf '%s\n' GOCACHE GOMODCACHE GOENV) -)
export GOPROXY=file://$GOMODCACHE/cache/download GOSUMDB=off GOFLAGS=${GOFLAGS:-}
GOFLAGS=${GOFLAGS//-mod=readonly/}

mkdir "$SOURCE"
mount --bind -o ro "$CHECKOUT" "$SOURCE"
for dir in /etc /usr /var /srv "$CHECKOUT"; do
	layer=$(mktemp -d "$WALK/layer.XXXX")
	mkdir "$layer/upper" "$layer/work"
	if [ "$dir" = "$CHECKOUT" ]; then # whiteouts hide these directories at once, however large they are
		for built in bin dist; do mknod "$layer/upper/$built" c 0 0; done
	fi
	mount -t overlay overlay -o "lowerdir=$dir,upperdir=$layer/upper,workdir=$layer/work" "$dir"
done
mount -t tmpfs -o mode=755 run /run
ip link set lo up
echo h1 >/proc/sys/kernel/hostname

export HOME=$WALK/home TMPDIR=$WALK/tmp XDG_RUNTIME_DIR=/run/user/0
unset XDG_STATE_HOME DOCKER_HOST ZEPH_NO_UPLINK MAKEFLAGS MAKELEVEL MFLAGS TRIMPATH
mkdir -p "$HOME" "$TMPDIR" "$XDG_RUNTIME_DIR"
chmod 700 "$XDG_RUNTIME_DIR"
cd "$CHECKOUT"
# As a child, so that this process stays behind to reap daemons.
bash -c '. "$WALK/blocks.sh"; . "$TESTDATA/reader.sh"; . "$0"' "$TESTDATA/walks/$1.sh" </dev/null
exit
