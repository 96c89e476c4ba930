//go:build linux

package manual

import (
	"testing"

	"zeph/internal/testenv"
)

// TestWatchAndNotify runs the commands of docs/use/watch.md on a lab, and then the rados commands that it mentions.
func TestWatchAndNotify(t *testing.T) {
	testenv.Long(t, "runs a cluster of real processes")
	t.Parallel()
	run := operatorShell(t)
	t.Cleanup(func() { run(`zeph lab down --rm`) })
	run(`zeph lab up --dir lab --auth cephx --mons 1 --osds 3 --pg-num 1 --no-page`)
	blocks := matches(shellBlock, documents(t)["docs/use/watch.md"])
	if len(blocks) != 2 {
		t.Fatalf("the page has %d sh blocks, expected one for each of two terminals", len(blocks))
	}
	run(`(` + blocks[0] + `) >first &
		await says started cat first
		(` + blocks[1] + `) >second
		wait $!
		says 'started   the object does not exist' cat first
		says 'changed   version' cat first
		says 'notified  "reload" from client.admin' cat first
		says 'acknowledged  "done"' cat second
		says '0 watchers' zeph watchers demo/config`)

	run(`zeph watch demo/config --count 1 >text & zeph watch demo/config --count 1 -o json >json &
		await says '2 watchers' zeph watchers demo/config
		await says started cat text
		await says started cat json
		printf '\033[2J\n\377' | zeph notify demo/config -
		wait
		grep -F '"\x1b[2J\n\xff"' text
		says '"payload_base64":"G1sySgr/"' cat json`)

	run(`mkfifo enter
		zeph rados -p demo watch config <enter >first &
		exec 3>enter
		await says 'press enter to exit...' cat first
		zeph rados -p demo listwatchers config | grep -E '^watcher=client.admin client.[0-9]+ cookie=[0-9]+$'
		zeph rados -p demo notify config hello >second
		echo >&3
		wait $!
		grep -E '^NOTIFY cookie [0-9]+ notify_id [0-9]+ from [0-9]+$' first
		grep -E '^reply client.[0-9]+ cookie [0-9]+ : 9 bytes$' second
		says '05 00 00 00 68 65 6c 6c  6f' cat first
		says '05 00 00 00 68 65 6c 6c  6f' cat second`)
}
