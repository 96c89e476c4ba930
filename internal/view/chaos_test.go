package view

import (
	"strings"
	"testing"

	"zeph/pkg/status"
)

// During a chaos run, a down OSD needs no action. After one was killed, even a healthy cluster does.
func TestChaosRun(t *testing.T) {
	down := []status.Going{{OSD: 1, In: true, OutSeconds: -1, IfFailed: "zeph osd replace 1 --yes"}}
	for _, c := range []struct {
		down      []status.Going
		abandoned bool
		want      string
	}{
		{nil, false, "All is well|A chaos run is in progress|wait until"},
		{down, false, "osd.1 is down (during a chaos run)|A chaos run is in progress|wait until"},
		{nil, true, "A chaos run seems to have been abandoned|Needs your action|to undo the faults"},
		{down, true, "osd.1 is down|A chaos run seems to have been abandoned|to undo the faults"},
	} {
		s := &status.Status{Known: true, OSDs: status.OSDCounts{Down: c.down}}
		s.Health.Chaos = &status.ChaosRun{Abandoned: c.abandoned}
		v := Judge(s)
		if got := v.Headline + "|" + v.Next.Text + "|" + v.Next.Detail; !strings.HasPrefix(got, c.want) {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}
