package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"zeph/internal/core/mon"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
	"zeph/internal/view"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/store"
)

// beliefLag returns how long the monitors' view may lag behind the checkers' ground truth. An unresponsive OSD is
// marked down only after a 2 s grace period, and only then do the primaries report their new PG states. The claim that
// clients are "served" may lag longer, because OSDs report individual blocked operations only after
// osd_op_complaint_time.
func beliefLag(what string) time.Duration {
	if what == "served" {
		return 36 * time.Second
	}
	return 6 * time.Second
}

// TestVerdict compares the web UI's status summary (the verdict) with the checkers' ground truth, in every shipped
// scenario. A frame's verdict must be correct at all times. The verdict of zeph status is based only on the monitors'
// view, so it may lag but must become correct soon.
func TestVerdict(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "simulates every shipped scenario")
	for _, name := range scenario.Shipped() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := shippedScenario(t, name)
			l := NewLive(Options{Seed: 1, Scenario: s})
			if err := l.Begin(); err != nil {
				t.Fatal(err)
			}
			since := make(map[string]time.Duration) // when each incorrect claim in zeph status first appeared
			for at := time.Duration(0); at <= time.Duration(s.Seconds)*time.Second && !t.Failed(); at += frameEvery {
				l.Advance(at)
				f := l.Frame(1<<60, "")
				for _, what := range l.run.wrongIn(&f.Verdict) {
					t.Errorf("%v: %s; the verdict is %+v", at, what, f.Verdict)
				}
				if f.Status == nil {
					continue
				}
				believed := view.Judge(look[*status.Status](l.run.c.log.servingLeader().Core().(*mon.Core), "status"))
				still := make(map[string]time.Duration)
				for _, what := range l.run.wrongIn(&believed) {
					key, _, _ := strings.Cut(what, ":")
					still[key] = at
					if before, ok := since[key]; ok {
						still[key] = before
					}
					if at-still[key] > beliefLag(key) {
						t.Errorf("%v: zeph status has been wrong since %v: %s; the verdict is %+v", at, still[key], what, believed)
					}
				}
				since = still
			}
		})
	}
}

// longestUntold is how long an operation may wait before the web UI must stop showing "Served".
const longestUntold = 1500 * time.Millisecond

// wrongIn returns the statements in a status summary that contradict the checkers' ground truth.
func (run *Running) wrongIn(v *view.Verdict) (wrong []string) {
	c := run.c
	for _, cl := range run.clients.all {
		for _, r := range cl.open {
			if waits := c.w.now - r.op.Begin; r.done == nil && waits > longestUntold && v.Clients.Text == "Served" {
				wrong = append(wrong, fmt.Sprintf("served: %s waits for %v to %v %s", cl.n.name, waits, r.op.Kind, r.op.Object))
			}
		}
	}
	if v.Headline == "All is well" && !c.allClean() {
		wrong = append(wrong, "well: not clean: "+c.uncleanPGs())
	}
	for id, o := range c.osds {
		works := o.Up() && !o.paused && !o.hung
		if v.Headline == "All is well" && !works {
			wrong = append(wrong, "well: "+o.name+" does not run")
		}
		if m, known := c.state().Map().OSD(osdmap.OSDID(id)); known && m.Weight > 0 && !o.Up() && v.Headline != "No monitor quorum" && !names(v.Headline, o.name) {
			wrong = append(wrong, "headline: "+o.name+" is dead")
		}
	}
	for _, n := range c.mons {
		if v.Headline == "All is well" && (!n.Up() || n.paused) {
			wrong = append(wrong, "well: "+n.name+" does not run")
		}
	}
	for _, object := range c.names {
		acked, ok := run.ledger.acked[object]
		// skip objects that were never acknowledged or may have been removed
		if !ok || acked.removed || run.ledger.lastRemove[object] >= acked.begun {
			continue
		}
		copies := 0
		for _, o := range c.osds {
			if info, err := o.Store().Stat(c.keyOf(object)); o.Up() && err == nil && info.Version.Compare(store.Version(acked.version)) >= 0 {
				copies++
			}
		}
		if copies < c.poolOf(object).Size && v.Data.Text == "Safe" || copies == 0 && strings.HasPrefix(v.Data.Text, "Safe") {
			wrong = append(wrong, fmt.Sprintf("safe: %s has %d copies", object, copies))
		}
	}
	return wrong
}

// names reports whether a headline mentions the named daemon, or instead refers to a group of OSDs or a host.
func names(headline, name string) bool {
	return strings.Contains(headline+" ", name+" ") || strings.Contains(headline, name+",") || strings.Contains(headline, " OSDs ") || strings.HasPrefix(headline, "Host")
}
