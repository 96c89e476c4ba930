package buffers

import (
	"math/rand/v2"
	"testing"
)

// TestOneOwner checks that a buffer is never handed to two owners at the same time, for any order of calls and any
// buffer lengths.
func TestOneOwner(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	type owned struct {
		b    []byte
		mark byte
	}
	var mine []owned
	for step := range 5000 {
		if len(mine) > 0 && rng.IntN(2) == 0 {
			i := rng.IntN(len(mine))
			b, mark := mine[i].b, mine[i].mark
			if b[0] != mark || b[len(b)-1] != mark {
				t.Fatalf("step %d: %d bytes changed while they had an owner", step, len(b))
			}
			mine[i] = mine[len(mine)-1]
			mine = mine[:len(mine)-1]
			Put(b[:rng.IntN(len(b)+1)])
			continue
		}
		n := 1 + rng.IntN(3*Shortest)
		b := Get(n)
		if len(b) != n || n >= Shortest && pageOffset(b) != 0 {
			t.Fatalf("Get(%d) returned %d bytes at offset %d of a page", n, len(b), pageOffset(b))
		}
		mark := byte(rng.Uint32())
		b[0], b[n-1] = mark, mark
		mine = append(mine, owned{b, mark})
	}
}

func TestPool(t *testing.T) {
	var p pool
	first := newMemory(2 * Shortest)
	p.keep(first)
	if p.take(Shortest) != nil || p.take(3*Shortest) != nil {
		t.Error("the pool returned memory of another size")
	}
	if got := p.take(2*Shortest - 100); len(got) != len(first) || &got[0] != &first[0] || p.size != 0 {
		t.Errorf("got %d bytes of %d; %d are kept", len(got), len(first), p.size)
	}
	const part = kept / 4
	for range 10 {
		p.keep(newMemory(part))
	}
	if p.size != kept || len(p.free) != 4 {
		t.Errorf("the pool has %d bytes in %d parts, the limit is %d", p.size, len(p.free), kept)
	}
	if p.keep(newMemory(kept + 1)); p.size != kept {
		t.Errorf("the pool has %d bytes after one that is too long", p.size)
	}
}

// TestPoison checks that poisoning makes it possible to detect a buffer that is used after Put.
func TestPoison(t *testing.T) {
	Poison.Store(true)
	defer Poison.Store(false)
	for _, n := range []int{pageSize, pageSize + smallSlack + 1, 7*pageSize + smallSlack, Shortest} {
		b := Get(n)
		b[5] = 1
		if Put(b); b[5] != 0xDB {
			t.Errorf("%d bytes that came back were not overwritten", n)
		}
	}
}

func BenchmarkGetPut(b *testing.B) {
	for b.Loop() {
		Put(Get(4<<20 + 16))
	}
}
