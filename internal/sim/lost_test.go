package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/history"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
)

// TestLostWrites destroys the only disk that holds some acknowledged writes. The report must list them. With min_size 2
// no writes are lost.
func TestLostWrites(t *testing.T) {
	t.Parallel()
	for _, least := range []int{1, 2} {
		s := &scenario.Scenario{OSDs: 3, Seconds: 25, Steps: []scenario.Step{
			{At: 2 * time.Second, Do: "kill", OSD: []string{"1", "2"}},
			{At: 8 * time.Second, Do: "pool", Min: least},
			{At: 10 * time.Second, Do: "lose", OSD: []string{"0"}},
			{At: 11 * time.Second, Do: "start", OSD: []string{"1", "2"}},
		}}
		s.Fill()
		r := Run(Options{Seed: 1, Scenario: s})
		if !r.OK || (least == 1) != (len(r.Lost) > 0) {
			t.Fatalf("min_size %d: lost %+v, violations %v", least, r.Lost, r.Violations)
		}
		if least == 1 {
			if l := r.Lost[0]; l.Client == "" || l.OSD != "osd.0" || l.Told < 8*time.Second || l.Told > l.At || l.At != 10*time.Second {
				t.Errorf("a lost write: %+v", l)
			}
			if r.BeyondBudget == "" {
				t.Error("the loss is not noted as beyond the budget")
			}
			if !slices.ContainsFunc(r.Story, func(l StoryLine) bool { return strings.HasPrefix(l.Text, r.Lost[0].Object+" has lost") }) {
				t.Errorf("the story does not name %s: %v", r.Lost[0].Object, r.Story)
			}
		}
	}
}

// TestMarkedDown pauses one OSD and kills another. The report must distinguish the dead OSD from the paused one.
func TestMarkedDown(t *testing.T) {
	t.Parallel()
	s := &scenario.Scenario{Seconds: 14, Steps: []scenario.Step{
		{At: 1 * time.Second, Do: "pause", OSD: []string{"1"}, For: 5 * time.Second},
		{At: 9 * time.Second, Do: "kill", OSD: []string{"2"}},
	}}
	s.Fill()
	r := Run(Options{Seed: 1, Scenario: s})
	if len(r.MarkedDown) != 2 || r.MarkedDown[0].OSD != 1 || r.MarkedDown[0].Dead || r.MarkedDown[1].OSD != 2 || !r.MarkedDown[1].Dead {
		t.Errorf("%+v, violations %v", r.MarkedDown, r.Violations)
	}
}

// TestLossInHeadTakesPrecedence checks that an object is not reported as lost only in snapshots if its head has lost a
// write too, whichever loss is found first.
func TestLossInHeadTakesPrecedence(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		found []osdmap.Epoch
		want  osdmap.Epoch
	}{
		{[]osdmap.Epoch{7, 9}, 7},
		{[]osdmap.Epoch{7, 0, 9}, 0},
		{[]osdmap.Epoch{0, 7}, 0},
	} {
		cluster := new(Cluster)
		b := &budget{c: cluster, story: &story{c: cluster}, excess: excess{exposed: map[string]*exposure{"log.0": {}}}}
		for _, snapshot := range c.found {
			b.noteLostWrite(&history.Operation{Object: "log.0"}, snapshot, 0)
		}
		if len(b.lostWrites) != 1 || b.lostWrites[0].Snapshot != c.want {
			t.Errorf("after losses in snapshots %v: %+v, want one in snapshot %d", c.found, b.lostWrites, c.want)
		}
	}
}
