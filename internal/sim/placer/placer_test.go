package placer

import (
	"context"
	"errors"
	"io"
	"runtime"
	"strings"
	"testing"

	_ "zeph/internal/test/testenv"
	"zeph/pkg/crush"
	"zeph/pkg/placement"
)

func generate(t testing.TB, shape, domain string) (*crush.Map, []placement.Node) {
	t.Helper()
	var topology Topology
	if err := topology.Set(shape); err != nil {
		t.Fatal(err)
	}
	m := topology.Map(domain, crush.Replicated)
	nodes, err := placement.Nodes(m, 0)
	if err = errors.Join(err, m.Validate()); err != nil {
		t.Fatal(err)
	}
	return m, nodes
}

func FuzzTopology(f *testing.F) {
	for _, text := range []string{"racks=5,hosts=4,osds=5", "hosts=5000", "", "hosts=0", "hosts=1,hosts=2", "rack=1", "racks=250000,hosts=250000,osds=250000"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var first, second Topology
		if first.Set(text) != nil {
			return
		}
		if n := first.Count("osd"); n < 1 || n > mostOSDs || second.Set(first.String()) != nil || first != second {
			t.Errorf("%q is parsed as %v, and that as %v", text, first, second)
		}
	})
}

func TestCopysetsHaveTheScatterWidthAndKeepDomains(t *testing.T) {
	t.Parallel()
	m, nodes := generate(t, "racks=4,hosts=30,osds=5", "rack")
	algo, err := New("copyset:6", m, 0, nodes, 3)
	if err != nil {
		t.Fatal(err)
	}
	sets, pairs := algo.(*Copysets).Sets, make(map[[2]crush.ItemID]bool)
	for _, set := range sets {
		for i, a := range set {
			b := set[(i+1)%3]
			if pairs[[2]crush.ItemID{min(a, b), max(a, b)}] = true; nodes[a].Domain == nodes[b].Domain {
				t.Fatalf("the set %v has two OSDs in one rack", set)
			}
		}
	}
	if width := 2 * float64(len(pairs)) / 600; len(sets) != 3*200 || width < 5.9 {
		t.Errorf("%d sets with a mean scatter width of %.2f, want 600 and 6", len(sets), width)
	}
}

func TestAlgorithmsFollowWeights(t *testing.T) {
	t.Parallel()
	m, nodes := generate(t, "hosts=59", "host")
	nodes[0].Weight *= 2
	for _, name := range []string{"random", "copyset:4"} {
		algo, err := New(name, m, 0, nodes, 3)
		if err != nil {
			t.Fatal(err)
		}
		held := make(map[crush.ItemID]float64)
		for x := range uint32(20_000) {
			for _, id := range algo.Place(nil, x, 3) {
				held[id]++
			}
		}
		if ratio := held[0] / held[1]; ratio < 1.7 || ratio > 2.3 {
			t.Errorf("%s: twice the weight gets %.2f times the replicas", name, ratio)
		}
	}
}

func TestProgram(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("the commands need a POSIX shell")
	}
	m, nodes := generate(t, "racks=2,hosts=2", "host")
	run := func(ctx context.Context, command string) (placement.Algorithm, error) {
		return Program{Command: command, Replicas: 2, Inputs: 3, Stderr: io.Discard}.Run(ctx, m, nodes)
	}
	for command, want := range map[string]string{
		`grep -qx 'node 3 1 h3 r1' && yes "0 $ZEPH_REPLICAS" | head -n 3`: "",

		"yes 0 1":            "more than 3 lines",
		"yes ''":             "more than 3 lines",
		"echo 0 1":           "printed 1 lines for 3 inputs",
		"echo 0 1; exit 7":   "exit status 7",
		"yes 0":              `line 1 of the program's output is "0": expected the ids of 2 OSDs`,
		"yes 0 0":            "two replicas are on the same OSD",
		"yes 0 4":            "there is no node 4",
		"yes | tr -d '\\n'":  "a line of more than 64 KiB",
		"no-such-program-xy": "exit status 127",
	} {
		algo, err := run(t.Context(), command)
		if want == "" && (err != nil || algo.Place(nil, 2, 2)[1] != 2) || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, %v; want %q", command, algo, err, want)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := run(ctx, "exec sleep 600"); !errors.Is(err, context.Canceled) {
		t.Errorf("after an interrupt: %v", err)
	}
}

func FuzzParse(f *testing.F) {
	_, nodes := generate(f, "hosts=4", "host")
	f.Add("0 1\n\n 03\t2\r\n")
	f.Add("0 1\n1 1\n")
	f.Fuzz(func(t *testing.T, output string) {
		placed, err := Parse(strings.NewReader(output), nodes, 2, 2)
		if err == nil && len(placed) != 2 {
			t.Fatalf("%q: got %v", output, placed)
		}
		for _, ids := range placed {
			if len(ids) != 2 || ids[0] == ids[1] || min(ids[0], ids[1]) < 0 || max(ids[0], ids[1]) > 3 {
				t.Errorf("%q: got %v", output, placed)
			}
		}
	})
}
