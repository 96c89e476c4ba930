#!/usr/bin/env bash
# Run a command in its own network, mount, PID, IPC, UTS and cgroup namespaces, so that it can start Kubernetes without
# changing the machine. Its processes, mounts, cgroups and files disappear when it exits or is interrupted.
#
#   sudo test/k8s/isolate.sh COMMAND [ARGUMENT ...]
#
# The command gets an empty directory in K8S_STATE.
set -euo pipefail

# private_mounts hides the directories that Kubernetes writes to, and write-protects machine-wide kernel settings.
private_mounts() {
	for dir in /run /var/lib /var/log; do
		mkdir -p "$K8S_STATE$dir"
		mount --bind "$K8S_STATE$dir" "$dir"
	done
	touch "$K8S_STATE/resolv.conf"
	mount -t tmpfs tmpfs /run
	[ -e /etc/resolv.conf ] || install -D /dev/null "$(readlink -m /etc/resolv.conf)" # it may be a link into /run
	mount --bind "$K8S_STATE/resolv.conf" /etc/resolv.conf
	for dir in /proc/sys/vm /proc/sys/kernel /proc/sys/fs /sys/module; do
		mount --bind -o ro "$dir" "$dir"
	done
	# The kubelet does not start unless it reads these values.
	for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
		kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
		file=$(mktemp -p /run)
		echo "${setting#*=}" >"$file"
		mount --bind -o ro "$file" "/proc/sys/${setting%=*}"
	done
	# Mounted again in a cgroup namespace, each hierarchy shows only our subtree.
	findmnt -rn -t cgroup,cgroup2 -o TARGET,FSTYPE,FS-OPTIONS | while read -r dir type options; do
		umount "$dir"
		mount -t "$type" -o "$options" cgroup "$dir"
	done
	if [ -e /sys/fs/cgroup/cgroup.controllers ]; then # cgroup v2 allows processes only in leaves
		mkdir /sys/fs/cgroup/init
		echo $$ >/sys/fs/cgroup/init/cgroup.procs
		sed 's/[^ ]\+/+&/g' /sys/fs/cgroup/cgroup.controllers >/sys/fs/cgroup/cgroup.subtree_control
	fi
	mount --make-rshared /
}

if [ $$ -eq 1 ]; then
	private_mounts
	ip link set lo up
	"$@" & # this shell stays as process 1, to reap orphans
	wait $!
	exit
fi

if [ "$(id -u)" -ne 0 ]; then
	echo "$0: needs root, to make namespaces" >&2
	exit 1
fi
K8S_STATE=$(mktemp -d -t zeph-k8s.XXXXXX)
export K8S_STATE K8S_PARENT=$$
cgroups=()
clean_up() {
	trap '' INT TERM
	[ -z "${child:-}" ] || kill -KILL "$child" 2>/dev/null || true
	for group in "${cgroups[@]}"; do
		for _ in $(seq 300); do # a cgroup is busy until its processes have exited
			find "$group" -depth -type d -exec rmdir {} + 2>/dev/null && break
			sleep 0.1
		done
	done
	rm -rf "$K8S_STATE"
}
trap clean_up EXIT
trap 'exit 130' INT TERM

# With cgroup v1, the subtrees are below this process's cgroups, whose limits therefore still apply.
while read -r dir type options; do
	parent=$dir
	if [ "$type" = cgroup ]; then
		parent+=$(awk -F: -v options=",$options," '$2 != "" && index(options, "," $2 ",") { print $3 }' /proc/self/cgroup)
	fi
	group=$parent/${K8S_STATE##*/}
	mkdir "$group"
	cgroups+=("$group")
	if [[ $type = cgroup && $options = *cpuset* ]]; then
		cat "$parent/cpuset.cpus" >"$group/cpuset.cpus"
		cat "$parent/cpuset.mems" >"$group/cpuset.mems"
		echo 1 >"$group/cgroup.clone_children"
	fi
done < <(findmnt -rn -t cgroup,cgroup2 -o TARGET,FSTYPE,FS-OPTIONS)

(
	for group in "${cgroups[@]}"; do
		echo "$BASHPID" >"$group/cgroup.procs"
	done
	exec unshare --net --mount --pid --ipc --uts --cgroup --mount-proc --kill-child -- "$0" "$@"
) &
child=$!
status=0
wait "$child" || status=$?
child=
exit "$status"
