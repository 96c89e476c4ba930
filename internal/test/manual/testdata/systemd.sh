# Sourced by a walk that needs the real systemd. It boots a container that shares the machine's network, and the rest of
# the walk runs in there, in root's home directory. The container's files are a disposable copy of $1.
booted() { test -d /run/systemd/system; }

boot() {
	local root=$WALK/root
	mkdir "$root" "$root.upper" "$root.work"
	mount -t overlay overlay -o "lowerdir=$1,upperdir=$root.upper,workdir=$root.work" "$root"
	# Start none of the services and mounts that the host happens to have.
	rm -rf "$root"/etc/{fstab,systemd/system/*.wants} "$root"/usr/lib/systemd/system/{multi-user,timers}.target.wants

	# The container gets a control group of its own, in the version 2 hierarchy even if the host also has version 1.
	local hierarchy
	hierarchy=$(findmnt -n -f -t cgroup2 -o TARGET)
	mount --bind "$hierarchy" /sys/fs/cgroup
	GROUP=$(mktemp -d /sys/fs/cgroup/zeph-walk.XXXXXX)
	(
		echo $BASHPID >"$GROUP/cgroup.procs"
		exec systemd-nspawn --quiet --register=no --keep-unit --link-journal=no --console=pipe \
			--bind="$WALK" --bind-ro="$TESTDATA" --directory="$root" --boot -- --unit=multi-user.target
	) >"$WALK/console" 2>&1 &
	disown
	trap 'halt $?' EXIT
	await inside systemctl is-active multi-user.target
	inside env -i HOME=/root PATH=/usr/sbin:/usr/bin WALK="$WALK" TESTDATA="$TESTDATA" \
		bash -c 'cd; . "$WALK/blocks.sh"; . "$TESTDATA/reader.sh"; . "$0"' "$0"
	exit
}

inside() { nsenter --all --target "$(cat "$GROUP/payload/init.scope/cgroup.procs")" "$@"; }

# halt STATUS removes the container, after printing its logs if the walk has failed.
halt() {
	if (($1)); then
		cat "$WALK/console"
		inside journalctl --lines=80 --no-pager || true
	fi
	echo 1 >"$GROUP/cgroup.kill"
	await find "$GROUP" -depth -type d -delete
}
