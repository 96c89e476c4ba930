package chaos

import (
	"os"
	"path/filepath"
	"testing"

	"zeph/internal/lab"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
)

// TestNetns partitions primaries, both by dropping and by rejecting packets. Some clients are in the same network as a
// partitioned primary, and must not get stale replies from it. Meanwhile, OSDs join, leave and move within the CRUSH
// hierarchy, links are throttled, a monitor fails, and the number of clients rises tenfold. Finally, an OSD is
// permanently lost and purged.
func TestNetns(t *testing.T) {
	testenv.Needs(t, lab.CanNetns())
	daemonsInPath(t)
	runScenario(t, scenario.Netns, `
cluster: {mons: 3, osds: 4, pg_num: 4}
workload: {writers: 3, readers: 2, objects: 12, think: 10ms}
steps:
  - {at: 1s, do: cut, osd: 0}
  - {when: osd.0 not up, within: 2m, do: wait}
  - {after: 3s, do: heal}
  - {when: osd.0 up, within: 2m, do: wait}
  - {after: 1s, do: refuse, osd: 1}
  - {when: osd.1 not up, within: 2m, do: wait}
  - {after: 2s, do: heal}
  - {when: osd.1 up, within: 2m, do: wait}
seconds: 10
heal: 180
faults: [{kind: churn, every: 4s}, {kind: choke, every: 4s}, {kind: load, every: 6s}, {kind: mon, every: 4s}]
end: lost
`)
}

// daemonsInPath builds the daemons and adds their directory to PATH, where the lab finds them.
func daemonsInPath(t *testing.T) {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{"mon", "osd"} {
		if err := programs.Put(name, filepath.Join(dir, "zeph-"+name)); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
}
