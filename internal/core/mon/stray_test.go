package mon

import (
	"strings"
	"testing"

	"zeph/pkg/wire"
)

// A client that takes its first map from a stray is rejected by the real monitors, so it cannot even ask for health.
func TestWhichClaimedMonitorsGiveWay(t *testing.T) {
	t.Parallel()
	for setup, want := range map[string]bool{
		"mons a; lead a":                            true,
		"mons a; lead a; boot osd.0":                false,
		"mons a b c; lead a":                        false,
		"mons a b c; lead c":                        false,
		"mons a b c; lead a; restart a":             true,
		"mons a b c; lead a; boot osd.0; restart a": true,
	} {
		w := newWorld(t)
		for line := range strings.SplitSeq(setup, ";") {
			if err := w.do(strings.Fields(line)); err != nil {
				t.Fatal(err)
			}
		}
		w.from(t, "mon.b", wire.TypeGetMaps, &wire.GetMaps{Created: w.mons["a"].core.st.m.Created() + 1})
		reply := w.from(t, "client.x", wire.TypeGetMaps, &wire.GetMaps{Whole: true})
		if got := strings.Contains(reply, "has the state of another one"); got != want {
			t.Errorf("%s: gives way: %t, want %t; the reply is %q", setup, got, want, reply)
		}
	}
}

// The leader compares at the epoch that a monitor has last reported, which is outdated if that monitor is catching up.
func TestComparisonGetsNoChanges(t *testing.T) {
	t.Parallel()
	w := leadingWorld(t)
	if err := w.do([]string{"boot", "osd.0"}); err != nil {
		t.Fatal(err)
	}
	ask := &wire.GetMaps{After: w.mons["a"].core.st.Epoch() - 1}
	for asker, want := range map[string]string{"client.x": " 1 changes", "mon.b": " 0 changes"} {
		if reply := w.from(t, asker, wire.TypeGetMaps, ask); !strings.Contains(reply, want) {
			t.Errorf("%s gets %q, want%s", asker, reply, want)
		}
	}
}
