# The functions of a walk. Any command that fails ends the walk; as always in bash, "! COMMAND" does not, so use "fails".
set -eE
trap '((BASH_SUBSHELL)) || echo "FAILED: $BASH_COMMAND, at line $LINENO ${BASH_LINENO[*]}" >&8' ERR
trap 'test -z "$TYPING" || tail -n 60 "$OUTPUT" >&8' EXIT
shopt -s expand_aliases
exec 8>&2
OUTPUT=$WALK/output TYPING= AT_LINE=() ACTION=()
touch "$WALK/used"

# installed puts Zeph's binaries on the PATH, and leaves the checkout for the home directory.
installed() { PATH=$BIN:$PATH && cd; }

# text PAGE 'PART' [PLACEHOLDER VALUE]... prints a block, with its placeholders filled in.
text() {
	local text=${BLOCKS[$1 $2]:?is not a block}
	printf '%s\0' "$1 $2" >>"$WALK/used"
	shift 2
	while (($#)); do
		[[ $text == *"$1"* ]] || { echo "the block has no placeholder $1" >&2 && return 1; }
		text=${text//"$1"/"$2"}
		shift 2
	done
	printf %s "$text"
}

# block PAGE 'PART' [PLACEHOLDER VALUE]... types a block into this shell. Its output goes to the file $OUTPUT.
block() {
	TYPING=$(text "$@")
	printf '\n[%d s] %s\n%s\n' $SECONDS "$1" "$TYPING" >&8
	TYPING=$'\n'$TYPING
	for N in "${!AT_LINE[@]}"; do
		[[ $TYPING == *$'\n'"${AT_LINE[N]}"* ]] || { echo "no line starts with ${AT_LINE[N]}" >&2 && return 1; }
		TYPING=${TYPING/$'\n'"${AT_LINE[N]}"/$'\n'"${ACTION[N]}${AT_LINE[N]}"}
	done
	rm -f "$OUTPUT" # daemons from earlier blocks keep writing to the old file
	set -o pipefail
	eval "$TYPING" >>"$OUTPUT" 2>&1
	set +o pipefail
	TYPING= AT_LINE=() ACTION=()
	tail -n 30 "$OUTPUT" | cut -c1-200 >&8
}

# before COMMAND SCRIPT: in the next block, the reader does something else before the line that starts with COMMAND.
before() { AT_LINE+=("$1") ACTION+=("$2"$'\n'); }

# ctrl_c COMMAND CONDITION [CODE]: in the next block, the line that starts with COMMAND runs until the reader presses
# Ctrl-C, which is when the shell command CONDITION succeeds. It must then exit with 0 or CODE, which defaults to 130.
ctrl_c() { AT_LINE+=("$1") ACTION+=("interrupt ${2@Q} ${3:-130} "); }

interrupt() {
	local condition=$1 job status=0
	set -m # gives the command a process group of its own, as a terminal would
	"${@:3}" &
	job=$!
	set +m
	await eval "$condition"
	kill -INT -- -$job
	wait $job || status=$?
	((status == 0 || status == $2)) || { echo "exit code $status after Ctrl-C" >&8 && return 1; }
}

# printed TEXT... succeeds if the last block has printed each text.
printed() {
	local text
	for text; do grep -qaF -e "$text" "$OUTPUT" || { echo "the block did not print '$text'" >&2 && return 1; }; done
}

# says TEXT COMMAND... succeeds if the command prints the text, whatever its exit code.
says() {
	local out
	out=$(set +o pipefail; "${@:2}" 2>&1 || true)
	[[ $out == *"$1"* ]] || { echo "${*:2}: no '$1' in: $out" >&2 && return 1; }
}

# fails COMMAND... succeeds if the command does not.
fails() { if "$@"; then echo "$*: succeeded" >&2 && return 1; fi; }

# await COMMAND... repeats a command until it succeeds, for up to three minutes.
await() {
	local end=$((SECONDS + 180)) out
	out=$(mktemp)
	until "$@" >"$out" 2>&1; do
		((SECONDS < end)) || { echo "gave up waiting for $*: $(cat "$out")" >&2 && return 1; }
		sleep 0.2
	done
}

# clean succeeds if the cluster is healthy, and all of its PGs are active+clean.
clean() { zeph health --check && zeph status | grep -E '\b([0-9]+): +\1 active\+clean$'; }

# samples prints a directory of random files: an empty one, small ones, and one that takes several chunks.
samples() {
	if mkdir "$WALK/samples" 2>/dev/null; then
		for size in 0 1 100 4096 5000 70000 300000 9000000; do head -c $size /dev/urandom >"$WALK/samples/$size"; done
	fi
	echo "$WALK/samples"
}

# same DIR DIR succeeds if two directories have the same files with the same hashes.
same() { test -n "$(ls "$1")" && diff <(hashes "$1") <(hashes "$2"); }
hashes() { (cd "$1" && find . -type f -print0 | sort -z | xargs -0 sha256sum); }

# store POOL stores the samples, and stored POOL compares them with what the pool has.
store() { zeph put "$1/samples/" "$(samples)" >/dev/null; }
stored() {
	local got
	got=$(mktemp -d)
	zeph get -r "$1/samples/" "$got" >/dev/null && same "$(samples)" "$got" && rm -r "$got"
}

# chaos_run COMMAND... runs a chaos scenario once, and succeeds if the run wrote a report, whatever its verdict. It saves
# the run's records and exit code, which the test checks after the walk, with internal/test/chaostest.
chaos_run() {
	local report code=0
	LAST_RUN=$(mktemp -d "$WALK/chaos-run.XXXX")
	touch "$LAST_RUN/started"
	"$@" || code=$?
	report=$(find . ~/.local/state/zeph/chaos/runs -maxdepth 2 -name report.json -newer "$LAST_RUN/started" 2>/dev/null || true)
	test -f "$report" || { echo "$*: exit code $code; expected one new report, found: $report" >&2 && rm -r "$LAST_RUN" && return 1; }
	cp "${report%/*}"/{report.json,scenario.yaml,*.jsonl} "$LAST_RUN"
	printf %d $code >"$LAST_RUN/exit-code"
}

# exits_like_the_run COMMAND... succeeds if the command exits with the same code as the last chaos run.
exits_like_the_run() {
	local code=0
	"$@" || code=$?
	test $code = "$(cat "$LAST_RUN/exit-code")"
}

# reported KEY PATTERN... succeeds if report.json of the last chaos run has each key, with a value that matches.
reported() {
	while (($#)); do
		grep -qE "^ *\"$1\": \"?$2\"?,?$" "$LAST_RUN/report.json" || { echo "the report has no $1 of $2" >&2 && return 1; }
		shift 2
	done
}
