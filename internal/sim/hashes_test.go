package sim

import (
	"flag"
	"fmt"
	"testing"
)

var manyHashes = flag.Int("hashes", 0, "print the trace hashes of this many runs (make sim-hashes)")

// hashes returns the trace hashes of two short runs, one of which also encodes and decodes its messages. The clusters
// are small because the WebAssembly build is twenty times slower.
func hashes() []string {
	var all []string
	for _, o := range []Options{{Seed: 10, Mons: 1, OSDs: 4, PGs: 2, Seconds: 1}, {Seed: 17, OSDs: 4, PGs: 2, Seconds: 2, Faults: []string{"isolate", "crash", "cut"}}} {
		all = append(all, fmt.Sprintf("seed %d: %s", o.Seed, Run(o).TraceHash))
	}
	return all
}

// TestHashes prints the hashes that TestWasm and TestRace compare.
func TestHashes(t *testing.T) {
	t.Parallel()
	for _, hash := range hashes() {
		t.Log(hash)
	}
}

// TestManyHashes prints the trace hashes of short runs under faults, for comparing two builds. Renaming identifiers or
// rewording text must not change the hashes. The kinds of runs repeat every 7 seeds, so that each kind also meets the
// seeds that scale the limits down or turn on every feature.
func TestManyHashes(t *testing.T) {
	if *manyHashes == 0 {
		t.Skip("compares two builds: make sim-hashes")
	}
	for seed := range uint64(*manyHashes) {
		o := []Options{{}, {Erasure: codes}, {}, {Snapshots: true}, {}, {Mixed: true}, {Mixed: true}}[seed%7]
		o.Seed, o.Seconds = seed+1, 4
		fmt.Printf("%s: %s\n", replayCommand(&o), Run(o).TraceHash)
	}
}
