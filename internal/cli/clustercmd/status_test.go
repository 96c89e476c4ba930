package clustercmd

import (
	"bufio"
	"strings"
	"testing"

	"zeph/pkg/status"
)

func TestDrainPromisesAnEndOnlyIfAllDataCanMove(t *testing.T) {
	t.Parallel()
	r := &status.SafeToDestroy{Bad: []status.PGRisk{{PG: "1.0"}}}
	for want, mv := range map[string]status.Moving{
		"1 PG to go, 8 B left at 2 B/s, done in 4 s": {ETASeconds: 4},
		"1 PG to go, 8 B left at 2 B/s":              {ETASeconds: -1},
		"1 PG to go, 8 B left; osd.2 is too full":    {ETASeconds: -1, Stalled: "no space"},
	} {
		mv.LeftBytes, mv.Rate = 8, 2
		s := &status.Status{Moving: []status.Moving{mv}, Health: status.Health{Checks: []status.Check{{Summary: "osd.2 is too full"}}}}
		if got := drainProgress(r, s); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestStatusDoesNotRepeatFlags(t *testing.T) {
	t.Parallel()
	s := &status.Status{
		Known: true, Flags: []string{"nearfull", "noout"},
		Health: status.Health{Checks: []status.Check{{Code: "OSDMAP_FLAGS", Summary: "flag noout is set"}}},
		OSDs:   status.OSDCounts{Down: []status.Going{{In: true, OutSeconds: -1, Held: "the noout flag is set"}}, NoPlace: true},
	}
	var out strings.Builder
	w := bufio.NewWriter(&out)
	showStatus(w, s, nil, nil)
	w.Flush()
	if strings.Count(out.String(), "noout") != 1 || !strings.Contains(out.String(), "flags  nearfull\n") {
		t.Errorf("expected each flag once:\n%s", &out)
	}
}
