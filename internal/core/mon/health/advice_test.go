package health

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/core/mon/softstate/softtest"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

var commandStart = regexp.MustCompile(`(^|: |run |see )(zeph|zeph-\w+|docker|kubectl|systemctl) `)

// checkCommands fails unless a check has exactly the commands in its text as values.
func checkCommands(t *testing.T, c *status.Check) {
	t.Helper()
	prose := slices.Clone(c.Next)
	for _, command := range c.Commands {
		if !strings.Contains(prose[command.Step], command.Text) {
			t.Errorf("%s: the command %q is not in %q", c.Code, command.Text, c.Next[command.Step])
		}
		if strings.ContainsAny(command.Text, ";,(") {
			t.Errorf("%s: the command %q runs on into the sentence", c.Code, command.Text)
		}
		prose[command.Step] = strings.Replace(prose[command.Step], command.Text, "", 1)
	}
	for step, text := range prose {
		if commandStart.MatchString(text) || strings.Contains(text, "%!") {
			t.Errorf("%s: a command in %q is malformed, or is not passed as a value", c.Code, c.Next[step])
		}
	}
}

// A shell must pass each name to the advised command as one argument.
func TestCommandsNameTheObject(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"model:v2", "a b  or c", `it's "x"`, "café", "PG", "100%d", "a; b: zeph rm c", "a\tb"} {
		c := (&check{Next: userObject{pool: "demo", namespace: "my ns", name: name}.advice()}).report()
		command := c.Commands[len(c.Commands)-1].Text
		out, err := exec.Command("bash", "-c", `zeph() { printf '<%s>' "$@"; }; `+command).Output()
		if want := "<rm><demo/" + name + "><-n><my ns>"; err != nil || string(out) != want {
			t.Errorf("%s: got %q, %v; want %q", command, out, err, want)
		}
	}
}

func TestSlowOSDsAreNamed(t *testing.T) {
	t.Parallel()
	c := softtest.New()
	slowOSD(5*time.Second, 900_000)(c)
	got := checkSlowPings(c.View()).SlowPings
	if !slices.Equal(got.OSDs, []osdmap.OSDID{2}) || !got.BlocksReads {
		t.Errorf("one slow OSD: got %+v", got)
	}

	// The link of the host of osd.0 and osd.1 is slow, so no OSD is part of every slow round trip.
	v := &softstate.View{Facts: softstate.Facts{OSDs: map[osdmap.OSDID]*softstate.OSD{}}}
	var trips []roundTrip
	for from := range osdmap.OSDID(6) {
		s := &softstate.OSD{}
		s.Heartbeats = slices.Grow(s.Heartbeats, 5)[:5]
		v.OSDs[from] = s
		for to := range osdmap.OSDID(6) {
			if (from < 2) != (to < 2) {
				trips = append(trips, roundTrip{from: from, to: to})
			}
		}
	}
	if got := slowToMostPeers(v, trips); !slices.Equal(got, []osdmap.OSDID{0, 1}) {
		t.Errorf("a slow host: got %v", got)
	}
}
