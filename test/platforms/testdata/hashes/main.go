// Hashes prints the trace hashes of a few short simulations under faults. It compiles much faster than zeph does.
package main

import (
	"fmt"

	"zeph/internal/sim"
)

func main() {
	for _, o := range []sim.Options{{Seed: 1}, {Seed: 6, Mixed: true}, {Seed: 7, Mixed: true}} {
		o.Seconds, o.OSDs, o.PGs = 2, 5, 2
		fmt.Printf("seed %d: %s\n", o.Seed, sim.Run(o).TraceHash)
	}
}
