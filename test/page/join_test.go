package page

import (
	"testing"

	"zeph/internal/view"
	"zeph/internal/web/ui"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// grown returns a frame of a cluster that started with six OSDs, two to a host. Each further OSD gets one replica of
// the PG with its own number, which is still being copied if isMoving is set.
func grown(second int64, osds int, isMoving bool) view.Frame {
	f := model{osds: 6, pgs: 12}.frame(1000 * second)
	f.Tree = model{osds: osds}.tree()
	for id := 6; id < osds; id++ {
		pg := &f.PGs.PGs[id]
		pg.Up = []osdmap.OSDID{pg.Acting[0], pg.Acting[1], osdmap.OSDID(id)}
		f.Home[pg.PG] = pg.Up
		if isMoving {
			pg.State = "active+remapped+backfilling"
		} else {
			pg.Acting = pg.Up
		}
	}
	return f
}

// TestJoin checks which OSDs the web UI credits with the moves, when they start ten seconds apart.
func TestJoin(t *testing.T) {
	booting := grown(10, 6, false)
	booting.Tree = model{osds: 8, down: []osdmap.OSDID{6, 7}}.tree()
	const allThree = "osd.6, osd.7,? and osd.8 joined, so 3 of 36"
	for _, c := range []struct {
		name          string
		first, second view.Frame
		want          string
	}{
		{"same host", grown(10, 7, false), grown(20, 8, false), "osd.6 and osd.7 joined, so 2 of 36"},
		{"while others boot", booting, grown(20, 9, false), allThree},
		{"while data moves", grown(10, 8, true), grown(20, 9, true), allThree},
		{"afterwards", grown(10, 8, false), grown(20, 9, false), "osd.8 joined, so 1 of 36"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := newTab(t, 1366, 768)
			p.open(record(t, ui.About{}, grown(1, 6, false), c.first, c.second) + "#play=0")
			p.rewind(2)
			p.says(".growth", "^"+c.want)
		})
	}
}

// TestFailureAfterJoin checks that the log sums up the balancer's round, and does not blame a failure on the join.
func TestFailureAfterJoin(t *testing.T) {
	joined, failed := grown(10, 8, false), grown(20, 8, false)
	for i, text := range []string{
		"balancer: pg 1.1 has no upmap: relieves osd.3; removes an upmap item",
		"balancer: pg 1.2 has the upmap osd.1 → osd.6: cancels a backfill, to move less data",
		"balancer: changed the upmaps of 3 PGs, which zeph map diff lists; for example, pg 1.3 has no upmap: osd.2 has no room",
	} {
		joined.Log = append(joined.Log, status.LogLine{Seq: uint64(100 + i), TimeMS: 9000, Epoch: 9, Text: text})
	}
	failed.Tree = model{osds: 8, down: []osdmap.OSDID{0, 1}}.tree()
	p := newTab(t, 1366, 768)
	p.open(record(t, ui.About{}, grown(1, 6, false), joined, failed) + "#play=0")
	p.rewind(1)
	p.says(".growth", "joined, .* (PGs|bytes) per OSD")
	p.says("#log", "the balancer reassigns 2 PGs to even out the OSDs")
	p.says("#log", "the balancer redirects 3 PGs away from OSDs without room")
	p.rewind(2)
	p.wait(`!document.querySelector('.growth') && !document.querySelector('#log').textContent.includes('upmap')`)
}

// TestIncomingReplicas checks that the legend explains the cells on new OSDs, which are not recovering anything.
func TestIncomingReplicas(t *testing.T) {
	p := newTab(t, 1366, 768)
	p.open(record(t, ui.About{}, grown(1, 8, true)))
	p.says("#legend", `2\s+misplaced\s+2\s+incoming replicas`)
	p.wait(`matching('.osd .cell.incoming').length === 2 && !document.querySelector('.osd .cell.recovering')`)
}
