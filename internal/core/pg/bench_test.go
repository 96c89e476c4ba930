package pg

import (
	"fmt"
	"testing"
)

// BenchmarkWrite measures one write on all three replicas of a PG, including their in-memory stores and the test
// network.
func BenchmarkWrite(b *testing.B) {
	w := &world{t: &testing.T{}}
	w.begin([]string{"3"})
	w.settle()
	w.steps = -1 << 60
	b.ReportAllocs()
	for i := range b.N {
		w.out = nil
		w.clientCommand("write", []string{"c1", fmt.Sprint("o", i%100), "hello"})
		w.settle()
		if len(w.out) != 1 {
			b.Fatal(w.out)
		}
	}
}
