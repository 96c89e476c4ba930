# Chaos runs on a lab and on containers. TestScripts in internal/lab/chaos runs every script.
# needs: make:make iptables:iptables dockerd:docker.io docker-compose:docker-compose script:bsdutils
# limit: 25m

PATH=$BIN:$PATH
ctrl_c 'make chaos' 'grep -s say chaos-*/add-ten-osds-1/faults.jsonl'
block docs/experiment/chaos.md 'zeph chaos ls' 'zeph chaos run' 'chaos_run zeph chaos run' 'zeph chaos verify' 'exits_like_the_run zeph chaos verify'
reported scenario kill-two-of-three target lab seed 4
printed bit-rot-hunt 'nothing was left' 'add-ten-osds, seed 1: interrupted'
grep -E '^kill-two-of-three +1 ' "$OUTPUT"
fails grep -s '^zeph-' /proc/[0-9]*/comm

# answering_yes COMMAND... runs a command on a terminal, where the reader types y.
answering_yes() { script -qec "$*" /dev/null <<<y; }

zeph lab up --mons 1 --osds 4
store demo
block docs/experiment/chaos.md 'kill-osd.sh --target running' scripts/ 'chaos_run answering_yes scripts/'
printed 'will disturb the lab in' 'Continue?'
reported same 8
stored demo
test "$(zeph pool ls | grep -c chaos)" = 0
before 'zeph chaos delay' 'await says "Host h1 is partitioned" zeph status'
block docs/experiment/chaos.md 'zeph chaos cut'
printed 'for 2m0s' 'healed: osd.0, osd.1 partitioned' 'healed: osd.2 delayed by 100ms' 'healed: osd.3 killed'
await clean
stored demo
zeph lab down --rm

block docs/experiment/chaos.md 'make build image-tar' 'sudo ' 'chaos_run '
reported scenario kill-two-of-three target compose name zeph:latest id 'sha256:.*'
