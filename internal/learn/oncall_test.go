package learn

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"zeph/internal/lab"
	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
)

// TestOnCall solves exercise 6 on a cluster of real processes. The packed answer must get the same grade after the
// cluster is gone.
func TestOnCall(t *testing.T) {
	testenv.Long(t, "starts processes")
	t.Parallel()
	bin, dir := t.TempDir(), t.TempDir()
	for _, name := range []string{"mon", "osd"} {
		if err := programs.Put(name, filepath.Join(bin, name)); err != nil {
			t.Fatal(err)
		}
	}
	if err := startOnCall(t.Context(), dir, lab.Options{Bin: lab.Binaries{Mon: filepath.Join(bin, "mon"), OSD: filepath.Join(bin, "osd")}}); err != nil {
		t.Fatal(err)
	}
	l, err := lab.Open(filepath.Join(dir, clusterDir))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Down(context.Background()) })
	write := func(text string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, causeFile), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	check := func(path string) *Grade {
		t.Helper()
		a, err := Open(path)
		if err != nil {
			t.Fatal(err)
		}
		g, err := a.Check(t.Context(), Options{})
		if err != nil {
			t.Fatal(err)
		}
		return g
	}
	write("")
	if text := formatted(check(dir)); !strings.Contains(text, "OSD_DOWN") || !strings.Contains(text, "OSDMAP_FLAGS") || !strings.Contains(text, "failed to load") {
		t.Errorf("nothing is broken:\n%s", text)
	}
	c, err := l.Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	command := func(name string, args client.Args) string {
		t.Helper()
		reply, err := c.MonCommand(t.Context(), name, args)
		must(t, err)
		return string(reply.JSON)
	}
	// No countdown is running that would end the incident.
	demand(t, command("status", nil), []string{"mon_osd_down_out_interval is 0"})
	for _, name := range []string{"osd.2", "osd.4"} {
		must(t, l.Start(t.Context(), name))
	}
	command("health mute", client.Args{"code": "OSDMAP_FLAGS"})
	demand(t, formatted(check(dir)), []string{"OSDMAP_FLAGS is muted"})
	if _, err := c.MonCommand(t.Context(), "flag unset", client.Args{"flag": "norecover"}); err != nil {
		t.Fatal(err)
	}
	write("Two OSDs were dead. Recovery was off. I mended both.")
	g := check(dir)
	// Wait for the cluster to heal.
	for end := time.Now().Add(testenv.Patience); !g.Passed() && time.Now().Before(end); g = check(dir) {
		if err := lab.Sleep(t.Context(), 100*time.Millisecond); err != nil {
			t.Fatal(err)
		}
	}
	if !g.Passed() {
		t.Fatalf("the repaired cluster does not pass:\n%s", formatted(g))
	}
	a, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	var packed bytes.Buffer
	if err := a.Pack(&packed, "Ada"); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), a.PackedName("Ada"))
	if err := os.WriteFile(file, packed.Bytes(), 0o666); err != nil {
		t.Fatal(err)
	}
	command("pool set", client.Args{"name": "demo", "size": "2", "yes": "true"})
	if g := check(dir); g.PassedGroup("commands") {
		t.Errorf("dropping a replica is accepted:\n%s", formatted(g))
	}
	command("pool rm", client.Args{"name": "demo", "name2": "demo", "yes": "true"})
	if g := check(dir); earned(g) != "cause" || !strings.Contains(formatted(g), " 0 of 30") {
		t.Errorf("removing the pool earns %s:\n%s", earned(g), formatted(g))
	}
	if err := l.Down(t.Context()); err != nil {
		t.Fatal(err)
	}
	if g := check(file); !g.Passed() || g.Group != "Ada" {
		t.Errorf("the packed answer does not pass: group %q\n%s", g.Group, formatted(g))
	}
}
