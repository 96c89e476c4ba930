package page

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"zeph/internal/view"
	"zeph/internal/web/ui"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// model is a cluster for which a test generates frames: ten OSDs per host, ten hosts per rack, and three replicas of
// each PG.
type model struct {
	osds, pgs int
	down      []osdmap.OSDID
}

// frame returns the web UI frame that describes the cluster at the given time.
func (m model) frame(timeMS int64) view.Frame {
	s := &status.Status{Epoch: 12, Known: true, Health: status.Health{Status: status.OK, Checks: []status.Check{}}, Mons: status.Mons{Total: 3, Quorum: []string{"a", "b", "c"}, Leader: "a", Missing: []string{}},
		OSDs: status.OSDCounts{Total: m.osds, Up: m.osds - len(m.down), In: m.osds, Down: []status.Going{}}, Moving: []status.Moving{}}
	f := view.Frame{TimeMS: timeMS, Status: s, Tree: m.tree(), PGs: &status.PGList{Known: true}, Home: map[string][]osdmap.OSDID{}, Mons: []string{"a", "b", "c"}}
	for _, id := range m.down {
		s.OSDs.Down = append(s.OSDs.Down, status.Going{OSD: id, In: true, Seconds: 7, OutSeconds: 8, Why: "reported by osd.0"})
	}
	if len(m.down) > 0 {
		s.Health = status.Health{Status: status.Warn, Checks: []status.Check{{Code: "OSD_DOWN", Severity: status.Warn, Summary: "1 osd down: " + m.down[0].String(),
			Detail: []string{m.down[0].String() + " is down"}, Why: "PGs continue with fewer copies", Next: []string{"start it again: zeph lab osd start 3, or start its service", "zeph pg repair PG repairs them"}}}}
	}
	counts := map[string]int{}
	for i := range m.pgs {
		home := []osdmap.OSDID{osdmap.OSDID(i % m.osds), osdmap.OSDID((i + m.osds/3 + i/m.osds) % m.osds), osdmap.OSDID((i + 2*m.osds/3 + i/m.osds) % m.osds)}
		acting := slices.DeleteFunc(slices.Clone(home), func(id osdmap.OSDID) bool { return slices.Contains(m.down, id) })
		pg := status.PG{PG: fmt.Sprintf("1.%x", i), Pool: "demo", State: "active+clean", Up: acting, Acting: acting, Primary: acting[0], Objects: 5, Bytes: 6 << 20, Version: "12'5", Epoch: 12, Blocked: []osdmap.OSDID{}}
		if len(acting) < len(home) {
			pg.State = "active+undersized+degraded"
			s.PGs.Degraded += 5
		}
		counts[pg.State]++
		s.PGs.Copies += 15
		f.PGs.PGs = append(f.PGs.PGs, pg)
		f.Home[pg.PG] = home
	}
	s.PGs.Total = m.pgs
	for state, n := range counts {
		s.PGs.States = append(s.PGs.States, status.StateCount{State: state, Count: n})
	}
	f.Verdict = view.Judge(s)
	return f
}

func (m model) tree() *status.OSDTree {
	t := &status.OSDTree{Nodes: []status.TreeNode{{ID: -1, Name: "default", Type: "root"}}}
	perHost := min(10, max(2, m.osds/10))
	for i := range m.osds {
		if i%(10*perHost) == 0 {
			t.Nodes = append(t.Nodes, status.TreeNode{ID: int32(-10_000 - i), Name: fmt.Sprintf("r%d", i/(10*perHost)), Type: "rack", Depth: 1})
		}
		if i%perHost == 0 {
			t.Nodes = append(t.Nodes, status.TreeNode{ID: int32(-2 - i), Name: fmt.Sprintf("h%d", i/perHost), Type: "host", Depth: 2})
		}
		host := &t.Nodes[len(t.Nodes)-1-i%perHost]
		host.Children = append(host.Children, int32(i))
		n := status.TreeNode{ID: int32(i), Name: osdmap.OSDID(i).String(), Type: "osd", Depth: 3, Status: "up", Reweight: status.Unit, CrushWeight: status.Unit}
		if slices.Contains(m.down, osdmap.OSDID(i)) {
			n.Status = "down"
		}
		t.Nodes = append(t.Nodes, n)
	}
	return t
}

// record writes the frames to an HTML recording, and returns the file's URL.
func record(t *testing.T, about ui.About, frames ...view.Frame) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "recording.html")
	f, err := os.Create(name)
	if err == nil {
		err = ui.Recording(f, about, frames...)
	}
	if err == nil {
		err = f.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return "file://" + name
}
