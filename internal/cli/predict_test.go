package cli

import (
	"context"
	"encoding/json"
	"strconv"
	"testing"
	"time"

	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/whatif"
	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/bubble"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// startIdle starts a cluster of four hosts with two OSDs each, and the given number of objects.
func startIdle(t *testing.T, objects int) *withHistory {
	text := "name: idle\ncluster: {mons: 1, osds: 8, hosts: 4, pg_num: 32}\nworkload: {writers: 0, readers: 0}\n"
	if objects > 0 {
		text += "data: {objects: " + strconv.Itoa(objects) + ", size: 256KiB}\n"
	}
	s, err := scenario.Parse("idle.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	c := simulated{sim.NewLive(sim.Options{Seed: 1, Scenario: s, Quiet: true})}
	if err := c.Begin(); err != nil {
		t.Fatal(err)
	}
	return &withHistory{paced: paced{c, new(time.Now())}}
}

// rest waits until data has stopped moving, and returns the mappings.
func (c *withHistory) rest(t *testing.T) *placement.Table {
	t.Helper()
	c.expect(t, "zeph host wait osd.0", cmdline.ExitDone, "")
	m, err := c.Map(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	table, err := placement.NewTable(m)
	if err != nil {
		t.Fatal(err)
	}
	return table
}

func (c *withHistory) do(t *testing.T, s scenario.Step) {
	t.Helper()
	c.catchUp()
	if err := c.Do(s); err != nil {
		t.Fatal(err)
	}
}

func TestPreviewPredictsTheBalancer(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := startIdle(t, 256)
		c.expect(t, "zeph balancer on", cmdline.ExitDone, "")
		before := c.rest(t)
		for _, change := range []string{"crush move h1 rack=r1 root=default", "osd drain 6 7", "crush weight osd.7 2"} {
			var predicted placement.Moves
			text := c.expect(t, "zeph "+change+" --dry-run -o json", cmdline.ExitDone, `(?s)\{.*`)
			if err := json.Unmarshal([]byte(text), &predicted); err != nil {
				t.Fatal(err)
			}
			c.expect(t, "zeph "+change, cmdline.ExitDone, "")
			after := c.rest(t)
			if moved := placement.CompareTables(before, after, nil); moved.Copies != predicted.Copies {
				t.Errorf("%s: %d replicas moved, but the preview said %d", change, moved.Copies, predicted.Copies)
			}
			before = after
		}
	})
}

// slowPlan is a cluster whose balancer is on, and that replies to only so many requests for the PGs.
type slowPlan struct {
	recorded
	dumps *int
}

func (c slowPlan) MonCommand(ctx context.Context, name string, args map[string]string) ([]byte, string, error) {
	answers := map[string]string{"balancer status": `{"active": true}`}
	if name == "pg dump" {
		*c.dumps--
	}
	if *c.dumps < 0 {
		answers["pg dump"] = ""
	}
	return canned{answers: answers}.MonCommand(ctx, name, args)
}

func TestPreviewFallsBackOnCrush(t *testing.T) {
	t.Chdir("testdata")
	bubble.Test(t, func(t *testing.T) {
		started := time.Now()
		expectOf(t, slowPlan{dumps: new(1)}, "zeph osd out 2", cmdline.ExitDone,
			"(?s)remapped.*these are CRUSH's moves, .* takes too long.*command: osd out")
		if took := time.Since(started); took > whatif.PreviewTime {
			t.Errorf("the command took %v", took)
		}
	})
}

// laggingFollower is a cluster in which the client's monitor serves an old map for a while.
type laggingFollower struct {
	*withHistory
	old   *osdmap.Map
	until time.Time
}

func (c laggingFollower) Map(ctx context.Context) (*osdmap.Map, error) {
	if time.Now().Before(c.until) {
		return c.old, nil
	}
	return c.withHistory.Map(ctx)
}

func TestPreviewSeesThePreviousCommand(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := startIdle(t, 32)
		old := c.rest(t).Map()
		c.expect(t, "zeph flag set nobackfill", cmdline.ExitDone, "")
		c.expect(t, "zeph flag set norecover", cmdline.ExitDone, "")
		c.expect(t, "zeph osd out 3", cmdline.ExitDone, "")
		for _, line := range []string{"zeph osd in 3 --dry-run", "zeph whatif osd in 3"} {
			lagging := laggingFollower{c, old, time.Now().Add(150 * time.Millisecond)}
			// The data has not left osd.3 yet, so the PGs return to it without any copying.
			expectOf(t, lagging, line, cmdline.ExitDone, `PGs remapped, 0 B to move|PGs remapped [1-9].* bytes 0 B`)
		}
	})
}

func TestPreviewIncludesTheLastWrite(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := startIdle(t, 0)
		c.rest(t)
		host := c.expect(t, "zeph pg map sim/a -o json", cmdline.ExitDone, `"primary": (\d)`)
		c.do(t, scenario.Step{Do: "put", Object: "a", Bytes: 4096})
		time.Sleep(50 * time.Millisecond)
		c.expect(t, "zeph host drain osd."+host, cmdline.ExitDone, "4.0 KiB to move")
	})
}

func TestPreviewExpectsAStoppedOSDBack(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := startIdle(t, 32)
		moved := c.expect(t, "zeph osd out 3", cmdline.ExitDone, `(\d+ of 32 PGs remapped, .* to move)`)
		c.rest(t)
		c.do(t, scenario.Step{Do: "stop", On: scenario.Selectors{{Kind: scenario.OneOSD, N: 3}}})
		time.Sleep(time.Second)
		c.expect(t, "zeph osd in 3", cmdline.ExitDone, "(?s)"+moved+".*this assumes that you start osd.3;")
	})
}

// silentOSD is a cluster in which an OSD that is up has stopped reporting.
type silentOSD struct{ *withHistory }

func (c silentOSD) MonCommand(ctx context.Context, name string, args map[string]string) ([]byte, string, error) {
	if name == "osd df" {
		raw, err := json.Marshal(status.OSDDF{ReportAgeMS: time.Minute.Milliseconds()})
		return raw, "", err
	}
	return c.withHistory.MonCommand(ctx, name, args)
}

func TestPreviewDoesNotTakeOldSizesForFacts(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		expectOf(t, silentOSD{startIdle(t, 0)}, "zeph osd out 3", cmdline.ExitDone, "an unknown amount to move\n.*not reported")
	})
}

func TestHostWaitIgnoresReboots(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		const moved = `"copies": (\d+)`
		join := scenario.Step{Do: "add", Count: 1, On: scenario.Selectors{{Kind: scenario.Host, N: 7}}}
		rebooted := scenario.Selectors{{Kind: scenario.OneOSD, N: 0}}
		undisturbed := startIdle(t, 32)
		undisturbed.rest(t)
		undisturbed.do(t, join)
		want := undisturbed.expect(t, "zeph host wait h7 -o json", cmdline.ExitDone, moved)

		c := startIdle(t, 32)
		c.do(t, scenario.Step{Do: "stop", On: rebooted})
		time.Sleep(2 * time.Second)
		c.expect(t, "zeph whatif osd out 1", cmdline.ExitDone, "") // so that the history has this map
		c.do(t, join)
		time.Sleep(2 * time.Second)
		c.do(t, scenario.Step{Do: "start", On: rebooted})
		if got := c.expect(t, "zeph host wait h7 -o json", cmdline.ExitDone, moved); got != want {
			t.Errorf("%s replicas moved, but %s without a reboot", got, want)
		}
	})
}

// stillMoving is a cluster in which one PG never reaches its new OSD.
type stillMoving struct{ *withHistory }

func (c stillMoving) MonCommand(ctx context.Context, name string, args map[string]string) ([]byte, string, error) {
	if name == "pg ls" {
		return []byte(`{"pgs": [{"up": [0, 2], "acting": [0, 4]}, {"up": [0, 2], "acting": [2, 0]}]}`), "", nil
	}
	return c.withHistory.MonCommand(ctx, name, args)
}

func TestHostDrainNamesOtherMoves(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		expectOf(t, stillMoving{startIdle(t, 32)}, "zeph host drain h3", cmdline.ExitDone,
			"still moving between the other OSDs, with 1 PG to go.*\nh3 holds no data")
	})
}
