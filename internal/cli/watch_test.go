package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
)

// moving is a fake cluster whose state keeps changing, so each command gets a different reply.
type moving struct {
	recorded
	asked int // number of commands so far
	until int // number of commands after which stop is called
	stop  context.CancelFunc
	after []string // the "after" arguments of log commands
}

func (m *moving) MonCommand(_ context.Context, name string, args map[string]string) ([]byte, string, error) {
	if m.asked++; m.asked >= m.until {
		m.stop()
	}
	if name == "log" {
		m.after = append(m.after, args["after"])
		return fmt.Appendf(nil, `{"lines":[{"seq":%d,"time_ms":0,"level":"info","who":"mon.a","text":"line %d"}]}`, m.asked, m.asked), "", nil
	}
	if m.asked == 2 {
		return nil, "", fmt.Errorf("no monitor leads just now")
	}
	return fmt.Appendf(nil, `{"flags":["f%d"]}`, m.asked), "", nil
}

func watch(t *testing.T, until int, command string) (m *moving, stdout, stderr string, code int) {
	ctx, cancel := context.WithCancel(t.Context())
	m = &moving{until: until, stop: cancel}
	var out, talk bytes.Buffer
	a := &app.App{Stdout: &out, Stderr: &talk, Connect: func(context.Context, *app.App) (app.Commander, error) { return m, nil }}
	code = runApp(ctx, a, strings.Fields(command))
	return m, out.String(), talk.String(), code
}

// TestWatch checks that --watch keeps polling after an error, and that an interrupt stops it cleanly.
func TestWatch(t *testing.T) {
	t.Parallel()
	_, stdout, stderr, code := watch(t, 4, "flag ls --watch=100ms")
	if stdout != "f1\n\nf3\n\n" || stderr != "zeph: no monitor leads just now\n" || code != cmdline.ExitDone {
		t.Errorf("%q, %q, exit code %d", stdout, stderr, code)
	}
	_, stdout, _, _ = watch(t, 4, "flag ls --watch=100ms -o yaml")
	if stdout != "flags:\n  - f1\n---\nflags:\n  - f3\n---\n" {
		t.Errorf("%q", stdout)
	}
}

// TestFollowLog checks that "log -f" asks for the lines after the last one that it printed.
func TestFollowLog(t *testing.T) {
	t.Parallel()
	m, stdout, _, code := watch(t, 3, "log -f --last 5")
	if strings.Count(stdout, "\n") != 2 || !strings.Contains(stdout, "mon.a       line 2") || code != cmdline.ExitDone {
		t.Errorf("%q, exit code %d", stdout, code)
	}
	if want := []string{"", "1", "2"}; strings.Join(m.after, ",") != strings.Join(want, ",") {
		t.Errorf("asked for lines after %q", m.after)
	}
	_, stdout, _, _ = watch(t, 3, "log -f -o json")
	dec := json.NewDecoder(strings.NewReader(stdout))
	for seq := uint64(1); dec.More(); seq++ {
		var line struct{ Seq uint64 }
		if err := dec.Decode(&line); err != nil || line.Seq != seq {
			t.Errorf("%v, line %d", err, line.Seq)
		}
	}
}

func TestCompleteFromCluster(t *testing.T) {
	t.Chdir("testdata")
	for args, want := range map[string]string{
		"__complete osd out osd.":   "osd.0\nosd.1\nosd.2\nosd.3\n",
		"__complete pool rm de":     "demo\n",
		"__complete crush why de":   "demo\n",
		"__complete crush move r":   "r1\n",
		"__complete pg ls --pool ":  "demo\nother\n",
		"__complete mon transfer ":  "a\nb\nc\n",
		"__complete flag set nosc":  "noscrub\n",
		"__complete health --check": "--check\texit",
	} {
		words := strings.Split(args, " ")
		stdout, _, _ := zeph(words...)
		if !strings.HasPrefix(stdout, want) {
			t.Errorf("%s: %q, want %q", args, stdout, want)
		}
	}
}
