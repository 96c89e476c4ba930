# The functions with which a walk acts as a second user of the machine. That user shares the owner's group, as students
# on a login server may, and can reach the owner's directory.
mkdir -p /srv/owner/tmp /srv/stranger
cp "$TESTDATA/stranger.py" "$CHECKOUT"/{scripts/pyclient.py,internal/net/messenger/zmq/testdata/zeph{session,wire}.py} /srv/stranger
chmod -R a+rX /srv/owner /srv/stranger
umask 022
as_stranger() { setpriv --reuid 61002 --regid "$(id -g)" --clear-groups env -i -C /srv/stranger "$@"; }

# plant stores what the stranger must not get, in the cluster that zeph uses.
plant() {
	zeph pool create private --size 1 --pg-num 1
	echo content-of-the-payroll | zeph put private/known -
	echo content-of-the-payroll | zeph put private/name-of-the-payroll -
	printf '%s\n' {content,name}-of-the-payroll >/srv/stranger/secrets
	zeph auth ls -o json | grep -q client.admin
	zeph auth get client.admin | awk '$1 == "key" { print $3 }' | grep . >>/srv/stranger/secrets
	zeph serve link | sed -n 's/.*#token=//p' | grep . >>/srv/stranger/secrets
}

# findings prints what the stranger can get or change. It tries every file in the owner's directory, every command line,
# and every port that is open in the network namespace of any of Zeph's processes.
findings() {
	local pid
	find /srv/owner /proc/[0-9]*/cmdline ! -type l >/srv/stranger/files 2>/dev/null || true # processes may exit meanwhile
	for pid in $(ps -eo netns=,pid=,comm= | awk '$3 ~ /^(zeph|bash)/ && !seen[$1]++ { print $2 }'); do
		nsenter -t "$pid" -n ss -Hltn | awk '{ sub(/^(\*|0\.0\.0\.0|\[::\]):/, "127.0.0.1:", $4) } $4 !~ /^127\.0\.0\.11:/ { print $4 }' |
			sort -u >/srv/stranger/ports
		nsenter -t "$pid" -n bash -c "$(declare -f as_stranger); as_stranger /usr/bin/python3 -B stranger.py secrets ports files" ||
			echo "stranger.py has failed"
	done 2>/srv/stranger/tried
}

# is_private [web] succeeds if the stranger has got and changed nothing. So that this cannot be for want of trying, the
# daemons must have denied commands and data requests, and so must a web server if there is one.
is_private() {
	local found kind
	found=$(findings)
	test -z "$found" || { cat /srv/stranger/tried - <<<"$found" >&2 && return 1; }
	for kind in control data "$@"; do grep -q "^denied $kind " /srv/stranger/tried; done
	test "$(zeph ls private | xargs)/$(zeph cat private/known)" = "known name-of-the-payroll/content-of-the-payroll"
	fails says noout zeph status
}
