# The start of each script in windows/. In those, zeph is zeph.exe, and native is the binary for this machine.
export WINEDEBUG=-all WINEDLLOVERRIDES=mscoree,mshtml= # without the latter, Wine offers to download Mono and Gecko
unset XDG_RUNTIME_DIR # Windows has none
zeph() { echo "+ zeph $*" >&8 && "$ZEPH_TEST_WINE" "$BIN/zeph.exe" "$@"; }
native() { XDG_RUNTIME_DIR=$WALK "$BIN/zeph" "$@"; }

# rejects TEXT ARGUMENT... succeeds if zeph fails, and prints the text.
rejects() { fails zeph "${@:2}" >"$OUTPUT" 2>&1 && says "$1" cat "$OUTPUT"; }

# prints TEXT ARGUMENT... succeeds if zeph does, and prints the text.
prints() {
	zeph "${@:2}" >"$OUTPUT" 2>&1 || { cat "$OUTPUT" && return 1; }
	says "$1" cat "$OUTPUT"
}

# agrees ARGUMENT... succeeds if zeph writes the same to stdout on Windows as on this machine.
agrees() { zeph "$@" >"$OUTPUT" && native "$@" | diff - "$OUTPUT"; }

# windows PATH prints an absolute path as Windows writes it.
windows() { echo "Z:${1//\//\\}"; }

# in_cmd runs its standard input as a batch file, with zeph on the PATH.
in_cmd() { cat >"$WALK/lines.bat" && WINEPATH=$(windows "$BIN") "$ZEPH_TEST_WINE" cmd /Q /C "$(windows "$WALK/lines.bat")"; }

# serving ARGUMENT... starts zeph in the background with its output in $WALK/served, and stop presses Ctrl-C there.
serving() {
	timeout --foreground 5m "$ZEPH_TEST_WINE" "$BIN/zeph.exe" "$@" >"$WALK/served" 2>&1 &
	server=$!
}
stop() { kill -INT $server && { wait $server || true; }; }

# lab FLAG... starts a cluster on this machine, and copies its files to the current directory, where zeph finds them.
lab() {
	native lab up --dir lab --mons 1 --osds 3 --pg-num 4 --no-page "$@"
	cp lab/zeph.* .
}

# The first program runs alone, because two that set up Wine at the same time can fail.
prints windows/amd64 version

# Wine's own processes exit when no program runs, and take seconds to start again. This keeps them until the script ends.
exec 7> >(exec "$ZEPH_TEST_WINE" cmd >/dev/null 2>&1)
# Closing the pipe is not enough, because those processes may have inherited it.
trap 'kill $(jobs -p) 2>/dev/null || true; (printf "exit\r\n" >&7) || true' EXIT
