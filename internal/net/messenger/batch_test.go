package messenger

import (
	"bytes"
	"testing"

	"pgregory.net/rapid"
)

// A batch writes the buffers that it copied and those that it only references in the order in which they were added,
// even if every write is short.
func TestBatchKeepsOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var b batch
		var want []byte
		freed, referred := 0, 0
		for range rapid.IntRange(0, 40).Draw(t, "pieces") {
			p := bytes.Repeat([]byte{rapid.Byte().Draw(t, "byte")}, rapid.SampledFrom([]int{1, 5, 128, 4000, 70000}).Draw(t, "size"))
			want = append(want, p...)
			if rapid.Bool().Draw(t, "refer") {
				referred++
				b.addReference(p, func() { freed++ })
			} else {
				b.commit(append(b.reserve(len(p)), p...))
			}
		}
		var got []byte
		for !b.empty() {
			all := bytes.Join(b.unwritten(), nil)
			n := rapid.IntRange(1, len(all)).Draw(t, "written")
			got = append(got, all[:n]...)
			b.advance(n)
		}
		if !bytes.Equal(got, want) {
			t.Fatalf("wrote %d bytes, want %d that were added", len(got), len(want))
		}
		if b.release(true); freed != referred {
			t.Fatalf("%d of %d pieces freed", freed, referred)
		}
		if !b.empty() || b.bytes != 0 || len(b.chunks) != 0 {
			t.Fatalf("not empty after release: %+v", b)
		}
	})
}

func TestQueueKeepsOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var q queue
		next, first := uint64(0), uint64(0)
		for range rapid.IntRange(0, 400).Draw(t, "steps") {
			if next > first && rapid.Bool().Draw(t, "pop") {
				if f := q.front().header.Request; f != first {
					t.Fatalf("front is %d, want %d", f, first)
				}
				if w := q.pop(); w.header.Request != first {
					t.Fatalf("popped %d, want %d", w.header.Request, first)
				}
				first++
				continue
			}
			var w outgoing
			w.header.Request = next
			q.push(w)
			next++
		}
		if q.empty() != (first == next) {
			t.Fatalf("empty: %v with %d in it", q.empty(), next-first)
		}
	})
}

// A slab is at least as large as requested, and not much larger. Poisoning overwrites it.
func TestSlabs(t *testing.T) {
	for _, n := range []int{1, kib, kib + 1, 8192, 8193, 64 * kib, 16*mib + 64*kib} {
		s := getSlab(n)
		if len(s.b) < n {
			t.Errorf("%d bytes for %d", len(s.b), n)
		}
		if n >= kib && len(s.b) > 2*n {
			t.Errorf("%d bytes for %d", len(s.b), n)
		}
		s.put(true)
	}
	s := getSlab(100)
	s.put(true)
	for _, c := range s.b {
		if c != 0xDB {
			t.Fatalf("byte %#x left in a poisoned slab", c)
		}
	}
}
