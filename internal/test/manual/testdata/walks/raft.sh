# A student follows a change through the monitors' log, pauses the leader, and then takes away the majority.
installed
# shows TEXT... succeeds if zeph mon raft prints all the texts, which are regular expressions. It includes the JSON, because
# the text has only the newest election, which on a busy machine may be a follower's false alarm.
shows() {
	local out text
	out=$(zeph mon raft && zeph mon raft -o json) || return
	for text; do grep -qE -e "$text" <<<"$out" || { echo "no '$text' in: $out" && return 1; }; done
}
leader() { zeph mon raft | sed -n 's/^mon\.\(.\) is the leader.*/\1/p' | grep .; }
term_of() { zeph mon raft | awk -v mon="$1" '$1 == mon && $3 ~ /^[0-9]+$/ { print $3 }' | grep .; }

block docs/experiment/raft.md 'zeph lab up'
printed 'ELECTIONS' ' won'

block docs/experiment/raft.md 'zeph osd out 3'
index=$(awk '/epoch [0-9]+: osd.3 out/ { print $1 }' "$OUTPUT")
block docs/experiment/raft.md '--entry INDEX' INDEX "$index"
printed 'appends entry' 'stores entry' 'commits entry' 'applies entry'

await leader
old=$(leader)
ctrl_c 'zeph mon raft' "shows '^mon.[^$old] is the leader' '^$old +no reply' 'times out without a heartbeat from mon.$old'"
block docs/experiment/raft.md 'zeph lab mon pause' LEADER "$old"
term=$(await leader && term_of "$(leader)")
for step in 'grants mon' 'is the leader of term' 'commits entry'; do await says "$step" zeph mon raft --term "$term"; done
ctrl_c 'zeph mon raft' "shows '^$old +follower'"
block docs/experiment/raft.md 'zeph lab mon resume' LEADER "$old"
says "mon.$old steps down" zeph mon raft -o json

ctrl_c 'zeph mon raft' "shows '^No leader' '^a +candidate' 'gets no pre-vote from mon.b' 'tries again'"
block docs/experiment/raft.md 'zeph lab mon kill'
term=$(term_of a)
await shows 'not started' 'tries again \(([3-9]|[0-9]{2,}) times\)'
test "$(term_of a)" = "$term"
ctrl_c 'zeph mon raft' "shows '^mon.[ab] is the leader' 'its log ends with entry'"
block docs/experiment/raft.md 'zeph lab mon start b'
block docs/experiment/raft.md 'zeph lab mon start c'
await shows '^c +follower'
await clean

block docs/experiment/raft.md 'zeph experiment election-timeout' 100ms,500ms,2s 500ms 1ms,80ms 1ms
printed 'NO LEADER' 'ELECTIONS' 'LONGEST COMMAND'
grep -q Elections raft/report.html
