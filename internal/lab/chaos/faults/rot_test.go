package faults

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/chaos/workload"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// Each bit rot corrupts exactly one object on its OSD, whether that object is small or large, and a replica, a data
// shard or a parity shard. A deep scrub finds it, and a repair restores it.
func TestRot(t *testing.T) {
	testenv.Long(t, "starts processes")
	dir := t.TempDir() // the lab finds the daemons in PATH
	must(t, programs.Put("mon", filepath.Join(dir, "zeph-mon")))
	must(t, programs.Put("osd", filepath.Join(dir, "zeph-osd")))
	t.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir()) // isolate the test from the user's lab registries
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	t.Run("replicated", func(t *testing.T) { testRot(t, "size: 3") })
	t.Run("erasure", func(t *testing.T) { testRot(t, "k: 2, size: 4") })
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func testRot(t *testing.T, layout string) {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	s, err := scenario.Parse("rot", []byte("cluster: {mons: 1, osds: 4, pg_num: 4, "+layout+"}\nsteps: [{do: rot, on: all osds}]"))
	must(t, err)
	dir := t.TempDir()
	target, err := targets.Open(scenario.Lab, targets.Options{Folder: dir})
	must(t, err)
	t.Cleanup(func() { must(t, target.Down(context.Background())) })
	must(t, target.Up(ctx, s))
	c, err := target.Connect(ctx, targets.ClientOptions{Name: "operator"})
	must(t, err)
	defer c.Close()
	pool, err := c.Pool(ctx, s.AllPools()[0].Name)
	must(t, err)
	for name, value := range workload.StaticValues() {
		_, err := pool.Put(ctx, name, bytes.NewReader(workload.ValueBody(value)), client.PutOptions{})
		must(t, err)
	}

	// Three steps use up the static objects, and continue with new ones.
	b := testPhase(t, Config{Scenario: s, Target: target, Operator: c, Clients: workload.New(target, s, 1, nil)})
	st := &script{cluster: b.cluster, rand: rand.New(rand.NewPCG(1, 1))}
	for range 3 {
		must(t, st.takeStep(ctx, &s.Steps[0], 0))
	}
	if failures := b.journal.Failures(); len(failures) > 0 || len(st.rotten) != len(workload.StaticValues()) {
		t.Fatalf("corrupted %q; failures: %q", st.rotten, failures)
	}
	m, err := c.Map(ctx, client.MapOptions{})
	must(t, err)
	p, _ := m.PoolNamed(s.AllPools()[0].Name)
	if at := slices.Index(actingNames(m, placement.Object{Name: st.rotten[0]}.PG(&p)), "osd.0"); at < max(1, int(p.K)) {
		t.Errorf("a read could repair the first block: it belongs to %s, and osd.0 is at position %d", st.rotten[0], at)
	}
	l, err := lab.Open(filepath.Join(dir, "cluster"))
	must(t, err)
	for i := range s.OSDs { // the web UI's button
		_, err := InLab(l).Take(ctx, &scenario.Step{Do: "rot", OSD: []string{fmt.Sprint(i)}}, c, "")
		must(t, err)
	}

	for _, step := range []struct {
		command string
		corrupt map[osdmap.OSDID]int
	}{
		{"pg deep-scrub", map[osdmap.OSDID]int{0: 4, 1: 4, 2: 4, 3: 4}},
		{"pg repair", nil},
		{"pg deep-scrub", nil},
	} {
		if got := scrubAll(ctx, t, b, step.command); !maps.Equal(got, step.corrupt) {
			t.Errorf("corrupt objects on each OSD after %s: %v, want %v", step.command, got, step.corrupt)
		}
	}
	for name, value := range workload.StaticValues() {
		if data, _, err := pool.Get(ctx, name); err != nil || !bytes.Equal(data, workload.ValueBody(value)) {
			t.Errorf("%s: %s, %v", name, workload.ReadValue(name, data), err)
		}
	}
}

// scrubAll runs a scrub command on every PG, and returns how many corrupt objects it leaves on each OSD.
func scrubAll(ctx context.Context, t *testing.T, b *Phase, command string) map[osdmap.OSDID]int {
	corrupt := map[osdmap.OSDID]int{}
	for _, id := range b.watch.PGs() {
		result := func() (found status.Inconsistent) {
			answer, err := b.operator.client.PGCommand(ctx, id, "pg list-inconsistent", nil)
			must(t, err)
			must(t, json.Unmarshal(answer.JSON, &found))
			return found
		}
		found := result()
		must(t, b.operator.scrub(ctx, id, command))
		for before := found.ScrubMS; found.ScrubMS == before; found = result() {
			must(t, lab.Sleep(ctx, 20*time.Millisecond))
		}
		for _, object := range found.Objects {
			for _, replica := range object.Copies {
				if len(replica.Errors) > 0 {
					corrupt[replica.OSD]++
				}
			}
		}
	}
	return corrupt
}
