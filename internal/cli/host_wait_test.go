package cli

import (
	"bytes"
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/test/bubble"
)

// startGrowing starts a cluster of three hosts with data, in which OSDs join a host after 8 s.
func startGrowing(t *testing.T, count int, host string) *withHistory {
	script := healthScript{About: "join", Cluster: map[string]any{"osds": 6, "hosts": 3, "pg_num": 16}, Steps: []any{
		map[string]any{"at": "4s", "do": "kill", "on": "clients"},
		map[string]any{"at": "8s", "do": "add", "count": count, "host": host},
	}}
	return &withHistory{paced: paced{script.start(t), new(time.Now())}}
}

// expect runs a command, checks its exit code, and returns the last group of a pattern that its output must match.
func (c *withHistory) expect(t *testing.T, line string, want int, pattern string) string {
	t.Helper()
	return expectOf(t, c, line, want, pattern)
}

func expectOf(t *testing.T, c app.Commander, line string, want int, pattern string) string {
	t.Helper()
	var out bytes.Buffer
	connect := func(context.Context, *app.App) (app.Commander, error) { return c, nil }
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	code := runApp(ctx, &app.App{Stdout: &out, Stderr: &out, Connect: connect}, strings.Fields(line)[1:])
	match := regexp.MustCompile(pattern).FindStringSubmatch(out.String())
	if code != want || match == nil {
		t.Fatalf("%s: exit code %d, want %d and %q:\n%s", line, code, want, pattern, &out)
	}
	return match[len(match)-1]
}

func TestHostWaitFollowsBalancer(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := startGrowing(t, 2, "h7")
		advice := c.expect(t, "zeph host wait h7", cmdline.ExitDone, `the balancer is off, .* to reach \+0.0 %: (.*)`)
		c.expect(t, "zeph flag set norebalance", cmdline.ExitDone, "")
		c.expect(t, advice, cmdline.ExitDone, "")
		c.expect(t, "zeph host wait h7", cmdline.ExitDone, "has not finished: it waits while the flag norebalance is set")
		c.expect(t, "zeph crush weight osd.7 0.5", cmdline.ExitDone, "")
		c.expect(t, "zeph host wait h7", cmdline.ExitFailed, "no data is moving, .* norebalance")
		c.expect(t, "zeph crush weight osd.7 1", cmdline.ExitDone, "")
		c.expect(t, "zeph flag unset norebalance", cmdline.ExitDone, "")
		c.expect(t, "zeph host wait h7", cmdline.ExitDone, "no OSD has more than its share by PG count .*\nh7 has joined with 2 OSDs")
		c.expect(t, "zeph pg ls", cmdline.ExitDone, "BY UPMAP")
		c.expect(t, "zeph pool set sim pg_num 32 --dry-run", cmdline.ExitDone, "CRUSH's moves, .* after the PGs have split")
		for _, name := range strings.Split("abcdefghijklmnop", "") {
			if line := c.expect(t, "zeph pg map sim/"+name, cmdline.ExitDone, "\n(CRUSH chose .*)?"); line != "" {
				c.expect(t, "zeph crush why sim/"+name, cmdline.ExitDone, line)
				pg := c.expect(t, "zeph pg map sim/"+name, cmdline.ExitDone, `→ pg (\S+)`)
				c.expect(t, "zeph pg map "+pg, cmdline.ExitDone, line)
				return
			}
		}
		t.Error("no object's placement names an upmap")
	})
}

func TestHostWaitForAnotherDisk(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := startGrowing(t, 1, "h1")
		c.expect(t, "zeph host wait osd.6", cmdline.ExitDone, "")
		c.expect(t, "zeph host wait h1", cmdline.ExitDone, `(?s)moved \d.*h1 has gained osd.6,`)
	})
}

func TestHostWaitNamesAMissingRack(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := startGrowing(t, 2, "h7")
		for _, n := range "012" {
			c.expect(t, fmt.Sprintf("zeph crush move h%c rack=r%c root=default", n, n), cmdline.ExitDone, "")
		}
		c.expect(t, "zeph crush rule create-replicated racks --type rack", cmdline.ExitDone, "")
		c.expect(t, "zeph pool set sim rule racks", cmdline.ExitDone, "")
		advice := c.expect(t, "zeph host wait h7", cmdline.ExitFailed, "(?s)h7 is in no rack.*repeat the command: (.*)\n")
		c.expect(t, "zeph health detail", cmdline.ExitDone, "(?s)h7 is in no rack.*"+advice)
		c.expect(t, strings.Replace(advice, "NAME", "r3", 1), cmdline.ExitDone, "")
		c.expect(t, "zeph host wait h7", cmdline.ExitDone, "h7 has joined with 2 OSDs")
	})
}

func TestUndoDrain(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := startGrowing(t, 2, "h7")
		c.expect(t, "zeph host wait h7", cmdline.ExitDone, "")
		undo := c.expect(t, "zeph host drain h7", cmdline.ExitDone, "to undo it: (.*)")
		c.expect(t, "zeph host drain h7", cmdline.ExitDone, "to undo it: "+undo)
		c.expect(t, "zeph host wait h7", cmdline.ExitFailed, "to undo the drain: "+undo)
		first, second, _ := strings.Cut(undo, "; ")
		c.expect(t, first, cmdline.ExitDone, "")
		c.expect(t, "zeph host wait h7", cmdline.ExitDone, "the drained osd.7; to undo that: "+second)
		c.expect(t, second, cmdline.ExitDone, "")
		c.expect(t, "zeph osd out h7", cmdline.ExitDone, "")
		c.expect(t, c.expect(t, "zeph host wait h7", cmdline.ExitFailed, "to mark it in: (.*)"), cmdline.ExitDone, "")
		c.expect(t, "zeph host wait h7", cmdline.ExitDone, "h7 has joined with 2 OSDs")
	})
}

// peeringBalancer is a cluster that seems clean, while its balancer keeps waiting for the PGs of its last round.
type peeringBalancer struct {
	*withHistory
	until time.Time
}

func (c peeringBalancer) MonCommand(ctx context.Context, name string, args map[string]string) ([]byte, string, error) {
	if name == "balancer status" && time.Now().Before(c.until) {
		return []byte(`{"active":true,"state":"waiting","blocked":true}`), "", nil
	}
	return c.withHistory.MonCommand(ctx, name, args)
}

func TestHostWaitOutlastsPeering(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := startGrowing(t, 2, "h7")
		c.expect(t, "zeph host wait h7", cmdline.ExitDone, "")
		until := time.Now().Add(10 * time.Second)
		expectOf(t, peeringBalancer{c, until}, "zeph host wait h7", cmdline.ExitDone, "")
		if time.Now().Before(until) {
			t.Error("the command returned before the balancer had finished")
		}
	})
}
