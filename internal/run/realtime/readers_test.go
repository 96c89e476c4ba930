package realtime

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/messenger/inproc"
	"zeph/internal/test/bubble"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
)

// A large client read waits in FIFO order until earlier reads have sent their data and released their memory. Small
// reads and internal reads bypass this queue.
func TestReadsWaitForMemory(t *testing.T) {
	const size = 100 << 10
	st := mem.New(mem.Config{})
	fill := new(store.Txn)
	large, small := store.Key{Name: "large"}, store.Key{Name: "small"}
	fill.WriteFull(large, make([]byte, size))
	fill.WriteFull(small, make([]byte, 10))
	if err := st.Submit(fill, func(error) {}); err != nil {
		t.Fatal(err)
	}
	bubble.Test(t, func(t *testing.T) {
		start := time.Now()
		w, err := New(Config{
			// Reads for a client of which nothing is known may use 1/8 of Memory.
			Entity: entity("osd.1"), Transport: inproc.New(), Store: st, Memory: 24 * size,
			Clock: func() time.Duration { return time.Since(start) },
		})
		if err != nil {
			t.Fatal(err)
		}
		defer w.Close()
		r := w.readers
		runs := 0
		read := func(n uint64, k store.Key, client bool) {
			r.add(core.Read{Token: core.Token{N: n}, Client: client, For: 1, Do: func(st store.Reader) any {
				runs++
				data, _, err := st.Read(nil, k, 0, 16<<20)
				if err != nil {
					return err
				}
				return data
			}})
		}
		run := func() (done []uint64) { // runs all reads that may run now
			for {
				r.mu.Lock()
				i, _ := r.first()
				r.mu.Unlock()
				if i < 0 {
					break
				}
				e, _ := r.takeNext()
				r.read(e)
			}
			for _, ev := range w.box.take(nil) {
				if d, ok := ev.(core.ReadDone); ok {
					if _, failed := d.Result.(error); failed {
						t.Errorf("read %d: %v", d.Token.N, d.Result)
					}
					done = append(done, d.Token.N)
				}
			}
			return done
		}
		same := func(got []uint64, want ...uint64) {
			t.Helper()
			if len(got) != len(want) {
				t.Fatalf("reads %v are done, want %v", got, want)
			}
			for i := range got {
				if got[i] != want[i] {
					t.Fatalf("reads %v are done, want %v", got, want)
				}
			}
		}
		for n := range uint64(6) {
			read(n, large, true)
		}
		read(6, small, true)
		read(7, large, false)
		same(run(), 0, 1, 2, 6, 7)
		if r.used() > 4*size+10 {
			t.Errorf("reads use %d bytes", r.used())
		}
		if r.starving(time.Second) {
			t.Error("starving is true at once")
		}
		time.Sleep(2 * time.Second)
		if !r.starving(time.Second) {
			t.Error("starving is false after two seconds")
		}
		for _, n := range []uint64{0, 1, 6} {
			l := r.takeMemory(core.Token{N: n})
			r.release(l, l.bytes)
		}
		same(run(), 3, 4)
		for _, n := range []uint64{2, 3, 4, 7} {
			l := r.takeMemory(core.Token{N: n})
			r.release(l, l.bytes)
		}
		same(run(), 5)
		l := r.takeMemory(core.Token{N: 5})
		r.release(l, l.bytes)
		if r.used() != 0 || len(r.finished) != 0 {
			t.Errorf("reads use %d bytes at the end", r.used())
		}
	})
}

// corruptReader is a store in which every object has 1 MiB of corrupt data.
type corruptReader struct{ store.Reader }

func (corruptReader) Stat(store.Key) (store.Info, error) { return store.Info{Size: 1 << 20}, nil }

func (corruptReader) Read(dst []byte, _ store.Key, _, _ uint64) ([]byte, store.Info, error) {
	return dst, store.Info{}, &store.CorruptError{Part: store.PartData}
}

// TestFailedReadsShareOneReservation simulates an OSD that reads a shard with many corrupt blocks. Charging each failed
// attempt to the memory budget would exhaust it and stall all other large reads.
func TestFailedReadsShareOneReservation(t *testing.T) {
	r := &readers{budgets: [numBudgets]readBudget{{limit: 4 << 20}}}
	m := &meteredReader{Reader: corruptReader{}, r: r, readMemory: readMemory{budget: &r.budgets[0]}}
	m.to.isClient = true
	for range 10 {
		if _, _, err := m.Read(nil, store.Key{}, 0, 1<<20); err == nil {
			t.Fatal("the read succeeded")
		}
	}
	if r.used() != 1<<20 || m.returned != 0 {
		t.Errorf("%d bytes are reserved, and %d count as returned", r.used(), m.returned)
	}
}

// filledReader reads objects whose bytes all equal their hash.
type filledReader struct{ store.Reader }

func (filledReader) Read(dst []byte, k store.Key, _, n uint64) ([]byte, store.Info, error) {
	return append(dst, bytes.Repeat([]byte{byte(k.Hash)}, int(n))...), store.Info{}, nil
}

// TestReadOnceAppends reads objects into one buffer, as recovery does for a bundle. Replaced buffers are poisoned.
func TestReadOnceAppends(t *testing.T) {
	r := &readers{budgets: [numBudgets]readBudget{1: {limit: 1 << 20, used: 1}}}
	m := &meteredReader{Reader: filledReader{}, r: r, readMemory: readMemory{budget: &r.budgets[1]}}
	var got, want []byte
	for i := range 100 {
		k, n := store.Key{Hash: uint32(i)}, []uint64{100, 4096, 0, 9000}[i%4]
		got, _, _ = m.ReadOnce(got, k, 0, n)
		want, _, _ = filledReader{}.Read(want, k, 0, n)
	}
	if !bytes.Equal(got, want) {
		t.Error("the data differs")
	}
	if &got[0] != &m.buffer[0] {
		t.Error("the data is not in the pooled buffer")
	}
	r.budgets[1].limit = r.budgets[1].used
	if _, _, err := m.ReadOnce(got, store.Key{}, 0, 4096); !errors.Is(err, store.ErrBusy) || m.lacking < len(got) {
		t.Errorf("past the budget: %v, waits for %d more bytes", err, m.lacking)
	}
}
