//go:build linux

package manual

import (
	"testing"

	"zeph/internal/testenv"
)

// TestSnapshotsPage runs the sh blocks of docs/use/snapshots.md in order, and checks the effect of each.
func TestSnapshotsPage(t *testing.T) {
	testenv.Long(t, "runs a cluster of real processes")
	t.Parallel()
	checks := []string{`
		says monday zeph snap ls
		says 'already has a snapshot' zeph snap create demo monday
		await says 'IN SNAPSHOTS' zeph df`, `
		test "$(zeph ls demo --snap monday)" = notes
		says first zeph cat demo/notes
		says first zeph cat demo/notes.old
		says first zeph rados -p demo -s monday get notes -
		says 'zeph snap ls' zeph get demo/notes - --snap tuesday
		says 'add --yes' zeph snap rollback -r demo monday
		says 'remove  later' zeph snap rollback -r demo monday --dry-run
		says '0 restored, 2 removed, 1 unchanged' zeph snap rollback -r demo monday --dry-run
		says third zeph cat demo/later`, `
		test "$(zeph ls demo)" = notes
		says '0 restored, 0 removed, 1 unchanged' zeph snap rollback -r demo monday`, `
		says 'no snapshots' zeph snap ls demo
		await sh -c '! zeph df | grep SNAPSHOTS'`,
	}
	blocks := matches(shellBlock, documents(t)["docs/use/snapshots.md"])
	if len(blocks) != len(checks) {
		t.Fatalf("the page has %d sh blocks, and the test has %d checks", len(blocks), len(checks))
	}
	run := operatorShell(t)
	t.Cleanup(func() { run(`zeph lab down --rm`) })
	run(`zeph lab up --dir lab --mons 1 --osds 3 --pg-num 4 --no-page`)
	for i, block := range blocks {
		run(block)
		run(checks[i])
	}
}
