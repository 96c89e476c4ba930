# Chaos runs on a lab and on containers. TestScripts in pkg/chaos runs every script.
# needs: make:make iptables:iptables dockerd:docker.io docker-compose:docker-compose script:bsdutils
# limit: 25m

# patiently COMMAND... repeats a chaos run that has only missed a deadline, as it may on a busy machine.
patiently() {
	local out
	out=$(mktemp)
	for _ in 1 2 3; do
		if "$@" | tee "$out"; then return; fi
		if grep '^✗' "$out" | grep -vE '^✗ (expected|steps|failure reports):'; then return 1; fi
		if [[ $* == *run1 ]]; then rm -r run1; fi
	done
	return 1
}

PATH=$BIN:$PATH
ctrl_c 'make chaos' 'grep -s say chaos-*/add-ten-osds-1/faults.jsonl'
block docs/experiment/chaos.md 'zeph chaos ls' 'zeph chaos run' 'patiently zeph chaos run'
printed bit-rot-hunt 'kill-two-of-three on lab, seed 4' 'nothing was left' 'add-ten-osds, seed 1: interrupted'
grep -E '^kill-two-of-three +1 +1 +0 ' "$OUTPUT"
fails grep -s '^zeph-' /proc/[0-9]*/comm

# answering_yes COMMAND... runs a command on a terminal, where the reader types y.
answering_yes() { script -qec "$*" /dev/null <<<y; }

zeph lab up --mons 1 --osds 4
store demo
block docs/experiment/chaos.md 'kill-osd.sh --target running' scripts/ 'patiently answering_yes scripts/'
printed 'will disturb the lab in' 'Continue?' 'your objects  8 the same' PASS
stored demo
test "$(zeph pool ls | grep -c chaos)" = 0
zeph lab down --rm

block docs/experiment/chaos.md 'make build image-tar' 'sudo ' 'patiently '
printed 'kill-two-of-three on compose' 'zeph:latest is sha256:' PASS
