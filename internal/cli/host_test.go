package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"iter"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/test/bubble"
	"zeph/pkg/osdmap"
)

// takesOSDs matches the placeholders that stand for OSDs.
var takesOSDs = regexp.MustCompile(`^\[?(OSDS?|HOST|WHO|DAEMONS?)[].]*$`)

// TestBucketsStandForOSDs finds every command that takes an OSD as an argument or flag, and runs it with a host name
// instead. A new command fails this test until it accepts CRUSH buckets, for example through App.OSDNumbers.
func TestBucketsStandForOSDs(t *testing.T) {
	t.Parallel()
	exempt := []string{
		"osd new", "crush create-or-move", // these create one OSD
		"osd upmap", // a replica is on one OSD
		"tap",       // needs a real client; see TestTapBucket
		// These need real processes; see TestFaultsAndObservers.
		"chaos cut", "chaos delay", "chaos heal", "chaos kill", "chaos pause", "chaos refuse", "chaos slow", "chaos stick", "chaos stop",
	}
	values := map[string]string{
		"WEIGHT": "1", "AFFINITY": "1", "CLASS": "ssd", "FLAG": "noout", "NAME": "osd_max_backfills", "VALUE": "3", "--yes": "--yes",
	}
	var lines []string
	var walk func(cmd *cobra.Command)
	walk = func(cmd *cobra.Command) {
		path := cmd.CommandPath()
		if name := strings.TrimPrefix(path, "zeph "); name == "lab" || slices.Contains(exempt, name) {
			return // lab commands need real processes; see TestRoutineOperations in internal/test/manual
		}
		for _, sub := range cmd.Commands() {
			walk(sub)
		}
		line := path
		for _, word := range strings.Fields(cmd.Use)[1:] {
			if takesOSDs.MatchString(word) {
				word = "BUCKET"
			} else {
				word = values[word]
			}
			line += " " + word
		}
		if strings.Contains(line, "BUCKET") {
			lines = append(lines, line)
		}
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if name, _ := pflag.UnquoteUsage(f); takesOSDs.MatchString(name) {
				lines = append(lines, line+" --"+f.Name+" BUCKET"+map[string]string{"weight": " 1"}[f.Name])
			}
		})
	}
	walk(Command())
	if len(lines) < 25 {
		t.Fatalf("only these commands were found: %q", lines)
	}
	for _, edit := range []string{"osd out BUCKET", "osd drain BUCKET", "osd remove BUCKET", "osd reweight BUCKET 0.5", "crush weight BUCKET 2"} {
		lines = append(lines, "zeph whatif "+edit)
	}
	c := (&healthScript{About: "buckets"}).start(t)
	for _, words := range []string{"pg ls-by-osd", "pg ls-by-primary", "osd safe-to-destroy", "osd crush get-device-class", "osd add-noout", "osd in"} {
		if code, said := c.run(t, "zeph ceph "+words+" h1 -f json"); code != cmdline.ExitDone {
			t.Errorf("ceph %s h1: exit code %d: %s", words, code, said)
		}
	}
	for _, line := range lines {
		// A command may fail because of the cluster's state, but it may reject the bucket argument itself only if the
		// bucket does not exist.
		for bucket, known := range map[string]bool{"h1": true, "host=h1": true, "h99": false} {
			code, said := c.run(t, strings.ReplaceAll(line, "BUCKET", bucket))
			rejected := code == cmdline.ExitUsage || code != cmdline.ExitDone && regexp.MustCompile(`"`+bucket+`"|h99`).MatchString(said)
			if rejected == known {
				t.Errorf("%s, with %s: exit code %d: %s", line, bucket, code, said)
			}
		}
	}
}

// paced is a simulated cluster whose clock follows the fake clock of a synctest bubble.
type paced struct {
	simulated
	last *time.Time
}

func (c paced) MonCommand(ctx context.Context, name string, args map[string]string) ([]byte, string, error) {
	c.catchUp()
	return c.simulated.MonCommand(ctx, name, args)
}

func (c paced) catchUp() {
	c.Advance(c.Now() + time.Since(*c.last))
	*c.last = time.Now()
}

func TestHostDrain(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		now := time.Now()
		// Stop the clients, because their writes would trigger recovery of the objects they touch.
		stopClients := map[string]any{"at": "2s", "do": "kill", "on": "clients"}
		script := healthScript{About: "drain", Cluster: map[string]any{"osds": 4, "hosts": 4}, Steps: []any{stopClients}}
		c := paced{script.start(t), &now}
		// expect runs a command, interrupts it after 20 s, and checks its exit code and output.
		expect := func(line string, want int, texts ...string) {
			t.Helper()
			ctx, cancel := context.WithCancel(t.Context())
			defer time.AfterFunc(20*time.Second, cancel).Stop()
			var out bytes.Buffer
			a := &app.App{Stdout: &out, Stderr: &out, Connect: func(context.Context, *app.App) (app.Commander, error) { return c, nil }}
			code := runApp(ctx, a, strings.Fields(line))
			if code != want || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(out.String(), text) }) {
				t.Fatalf("zeph %s: exit code %d, want %d and %q:\n%s", line, code, want, texts, &out)
			}
		}
		time.Sleep(3 * time.Second) // let the clients write
		expect("host maintenance enter h1 h2", cmdline.ExitFailed, "stop fewer hosts at once")
		expect("host maintenance enter h1", cmdline.ExitDone)
		expect("host maintenance enter h2", cmdline.ExitFailed, "zeph host maintenance exit h1")
		expect("host maintenance exit h1", cmdline.ExitDone)
		expect("host drain h1 h2", cmdline.ExitFailed, "without h1, h2", "finds only 2 of the 3 OSDs")
		expect("host drain h1 --dry-run", cmdline.ExitDone, "remapped")
		expect("flag set norecover", cmdline.ExitDone)
		expect("flag set nobackfill", cmdline.ExitDone)
		expect("host drain h1", cmdline.ExitFailed, "to undo it: zeph crush weight osd.", " left", "nobackfill", "interrupted", "repeat the command")
		expect("flag unset norecover", cmdline.ExitDone)
		expect("flag unset nobackfill", cmdline.ExitDone)
		expect("host drain h1 -o json", cmdline.ExitDone, `"osds"`)
		expect("host wait h1", cmdline.ExitFailed, "h1 gets no data, because it is drained", "zeph crush weight ")
		expect("host wait h9 --timeout 5s", cmdline.ExitUsage, "waiting for its first OSD", "zeph osd tree")
		expect("host rm h1 --yes", cmdline.ExitFailed, "while its OSDs are running", "systemctl disable --now zeph-osd@")
	})
}

// withHistory is a simulated cluster whose history consists of the maps that it has been asked for.
type withHistory struct {
	paced
	seen []*osdmap.Map
}

func (c *withHistory) Map(ctx context.Context) (*osdmap.Map, error) {
	c.catchUp()
	m, err := c.paced.Map(ctx)
	c.seen = append(c.seen, m)
	return m, err
}

func (c *withHistory) Maps(context.Context, osdmap.Epoch, osdmap.Epoch) iter.Seq2[*osdmap.Map, error] {
	return func(yield func(*osdmap.Map, error) bool) {
		for _, m := range c.seen {
			if !yield(m, nil) {
				return
			}
		}
	}
}

func TestHostWait(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		now := time.Now()
		script := healthScript{About: "join", Cluster: map[string]any{"pg_num": 16}, Steps: []any{
			map[string]any{"at": "4s", "do": "kill", "on": "clients"},
			map[string]any{"at": "8s", "do": "add", "count": 2, "host": "h7"},
		}}
		c := &withHistory{paced: paced{script.start(t), &now}}
		moved := func(line string) (m struct{ Bytes, Copies, Least uint64 }) {
			var out, log bytes.Buffer
			a := &app.App{Stdout: &out, Stderr: &log, Connect: func(context.Context, *app.App) (app.Commander, error) { return c, nil }}
			code := runApp(t.Context(), a, strings.Fields(line+" -o json"))
			if err := json.Unmarshal(out.Bytes(), &struct{ Moved any }{&m}); err != nil || code != cmdline.ExitDone {
				t.Fatalf("zeph %s: exit code %d, %v:\n%s%s", line, code, err, &out, &log)
			}
			return m
		}
		joined := moved("host wait h7")
		if joined.Bytes == 0 || joined.Least == 0 || joined.Copies < joined.Least {
			t.Errorf("the join moved %+v", joined)
		}
		// The result does not depend on watching, and a drain moves the same replicas back.
		for _, line := range []string{"host wait h7", "host drain h7", "host drain h7"} {
			if got := moved(line); got != joined {
				t.Errorf("zeph %s: moved %+v, but the join moved %+v", line, got, joined)
			}
		}
	})
}

// A new OSD raises no alarm for a minute, even if it has already been marked in.
func TestNewOSDIsJoining(t *testing.T) {
	t.Parallel()
	script := healthScript{About: "new OSD", Run: []string{"zeph osd new", "zeph osd in 3"}}
	c := script.start(t)
	c.Advance(c.Now() + 5*time.Second)
	if _, said := c.run(t, "zeph status"); !strings.HasPrefix(said, "osd.3 is joining") || strings.Contains(said, "OSD_DOWN") {
		t.Errorf("at first:\n%s", said)
	}
	c.Advance(c.Now() + 70*time.Second)
	if _, said := c.run(t, "zeph status"); !strings.Contains(said, "has never been up") {
		t.Errorf("after a minute:\n%s", said)
	}
}
