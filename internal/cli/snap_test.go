package cli

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// TestIncompleteSnapshot makes a snapshot lose one whole object, and the chunks of another.
func TestIncompleteSnapshot(t *testing.T) {
	t.Parallel()
	s := &shell{t, zephtest.Start(t, 1, 2)}
	run := func(stdin, line string) string { t.Helper(); return s.ok([]byte(stdin), strings.Fields(line)...) }
	s.c.Command(nil, "pool create", client.Args{"name": "demo", "pg_num": "1", "size": "2", "min_size": "1"})
	s.c.WaitHealthy()
	const others = 20 // more than a rollback restores at a time
	putOthers := func(data string) {
		for i := range others {
			run(data, fmt.Sprintf("put demo/other%d -", i))
		}
	}
	putOthers("old")
	run("", "snap create demo whole --yes")

	run("", "flag set norecover")
	s.c.Stop("osd.1")
	run("old", "put demo/lost -")
	run(strings.Repeat("x", client.PieceSize+1), "put demo/chunked -")
	s.c.Restart("osd.1")
	s.c.Wait("peered", func(st *status.Status) bool {
		return len(st.PGs.States) == 1 && strings.Contains(fmt.Sprint(st.PGs.States), "recover")
	})
	run("", "xattr set demo/chunked k v") // recovers the record, but not the chunks
	run("", "snap create demo holed")
	s.c.Stop("osd.0")
	run("", "osd lost 0 --yes")
	run("", "flag unset norecover")
	s.c.Wait("unfound", func(st *status.Status) bool { return st.PGs.Unfound == 3 })
	run("", "pg unfound delete 1.0 --yes")
	s.c.Wait("marked", func(*status.Status) bool { return strings.Contains(run("", "snap ls"), "holed (incomplete)") })
	if got := run("", "snap ls"); !strings.Contains(got, " whole\n") {
		t.Errorf("the earlier snapshot is complete, but got\n%s", got)
	}

	putOthers("new")
	s.fails(cmdline.ExitFailed, "demo/lost: the snapshot has lost it", "ls", "demo", "--snap", "holed")
	s.fails(cmdline.ExitFailed, "export demo/chunked", "pool", "export", "demo", os.DevNull, "--snap", "holed")
	run("new", "put demo/chunked -")
	s.fails(cmdline.ExitFailed, "has lost 2 objects", "snap", "rollback", "-r", "demo", "holed", "--yes")
	for i := range others {
		if got := run("", fmt.Sprintf("cat demo/other%d", i)); got != "old" {
			t.Errorf("other%d was not rolled back: it holds %q", i, got)
		}
	}
	if got := run("", "cat demo/chunked"); got != "new" {
		t.Errorf("the object that cannot be restored holds %.20q", got)
	}
}
