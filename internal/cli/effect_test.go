package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"zeph/internal/cli/cmdline"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// TestNearestVerb checks that the suggestion for a mistyped read-only command is never a mutating command.
func TestNearestVerb(t *testing.T) {
	t.Parallel()
	root := Command()
	for line, want := range map[string]string{
		"osd lst": "ls", "osd list": "ls", "osd los": "ls", "osd tre": "tree", "osd stat": "stats", "osd purg": "", "osd dwon": "down",
		"pool st": "", "pool gte": "get", "flag lst": "ls", "config gt": "get", "pg qeury": "query", "mon rn": "", "crsh": "crush", "remove": "",
		"osd info": "", "osd inf": "df", "osd find": "", "osd is": "ls", "crush get-device-class": "", "crush gt-device-class": "", "crush get": "test",
		"crush set-device-clas": "set-device-class", "flag get": "", "lab osd stat": "", "lab osd status": "", "pool craete": "create",
		"stauts": "status", "chaos hael": "heal", "chaos sotp": "stop", "lab osd satrt": "start",
	} {
		words := strings.Fields(line)
		cmd, rest, _ := root.Find(words[:len(words)-1])
		if len(rest) > 0 {
			t.Fatalf("%s: there is no such group", line)
		}
		if got := cmdline.NearestVerb(cmd, words[len(words)-1]); got != want {
			t.Errorf("zeph %s: %q is offered, want %q", line, got, want)
		}
	}
}

func TestVerbElsewhere(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"osd add":    "zeph lab osd add",
		"osd kill 3": "zeph chaos kill",
		"tree":       "zeph crush tree, or zeph osd tree",
		"osd stat":   "zeph osd stats", // and not zeph stat, which is about objects
		"purge":      "",               // it is destructive
	} {
		words := strings.Fields(line)
		group, rest, _ := Command().Find(words)
		advice := cmdline.Advice(cmdline.RefuseUnknownVerb(group, rest))
		if _, got, _ := strings.Cut(advice, "did you mean: "); got != want {
			t.Errorf("zeph %s: %q is offered, want %q", line, got, want)
		}
	}
}

// TestLookingChangesNothing runs all read-only commands on a cluster. The monitors log every change, so their audit log
// must show no changes, and the test object must be unchanged.
func TestLookingChangesNothing(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 3)
	p := c.Pool("demo")
	w := new(client.Write).Create().SetXattr("attr", []byte("1")).SetOmap("key", []byte("1"))
	if _, err := p.Apply(t.Context(), "x", w); err != nil {
		t.Fatal(err)
	}
	state := func() (audited int, object string) {
		var lines status.LogLines
		c.Command(&lines, "log", client.Args{"last": "1000"})
		for _, l := range lines.Lines {
			if l.Channel == "audit" && !strings.HasSuffix(l.Text, "was read") {
				// The condition skips "was read" lines, because reading a secret key is audited even though it changes
				// nothing.
				audited++
			}
		}
		info, err := p.Stat(t.Context(), "x")
		if err != nil {
			t.Fatal(err)
		}
		return audited, info.Version.String()
	}
	audited, version := state()
	values := map[string]string{
		"OSD": "0", "OSD...": "0", "PG": "1.0", "POOL": "demo", "POOL[/PREFIX]": "demo", "POOL/NAME": "demo/x", "POOL/NAME...": "demo/x", "POOL/OBJECT": "demo/x",
		"ATTR": "attr", "KEY": "key", "MON": "a", "WHO": "osd.0", "NAME": "client.admin",
	}
	ran, listed := 0, slices.Clone(cmdline.Looking)
	var walk func(cmd *cobra.Command)
	walk = func(cmd *cobra.Command) {
		for _, sub := range cmd.Commands() {
			walk(sub)
		}
		path := strings.TrimPrefix(cmd.CommandPath(), "zeph ")
		listed = slices.DeleteFunc(listed, func(name string) bool { return name == path })
		if cmd.HasSubCommands() || cmdline.EffectOf(cmd) != cmdline.Looks || strings.HasPrefix(path, "lab ") {
			return
		}
		if path == "watch" { // it never exits
			return
		}
		args := strings.Fields(path)
		for _, word := range strings.Fields(cmd.Use)[1:] {
			if value := values[word]; value != "" {
				args = append(args, value)
			}
		}
		if code, said := runOn(t, c, args); code == cmdline.ExitDone {
			ran++
		} else if strings.Contains(said, "panic") {
			t.Errorf("zeph %s: %s", strings.Join(args, " "), said)
		}
	}
	walk(Command())
	if nowAudited, nowVersion := state(); nowAudited != audited || nowVersion != version {
		t.Errorf("a command that looks has changed something: %d changes are logged, were %d; the object has version %s, had %s", nowAudited, audited, nowVersion, version)
	}
	if len(listed) > 0 {
		t.Errorf("these commands do not exist: %q", listed)
	}
	if ran < 35 {
		t.Errorf("only %d commands ran", ran)
	}
}
