package simcmd

import (
	"testing"
	"time"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
	_ "zeph/internal/test/testenv"
)

// TestReplay checks that the command to reproduce a run contains all of its steps, faults and operations.
func TestReplay(t *testing.T) {
	t.Parallel()
	const want = "zeph sim run --seed 7 --mons 1 --osds 3 --pgs 1 --seconds 1 --end healed --objects 2 --steps 1,3 --strikes reset/1@500ms --ops w0/1@100ms,w0/2@600ms"
	var f simFlags
	o := sim.Options{Seed: 7, Mons: 1, OSDs: 3, PGs: 1, Seconds: 1, End: scenario.Healed, Objects: 2, Steps: []int{1, 3},
		Strikes: []sim.Strike{{Kind: "reset", Number: 1, At: 500 * time.Millisecond}},
		Ops:     []sim.Op{{Client: "w0", Number: 1, At: 100 * time.Millisecond}, {Client: "w0", Number: 2, At: 600 * time.Millisecond}}}
	if got := f.withOptions(&o).replay(7); got != want {
		t.Errorf("replay: %s", got)
	}
}
