package realtime

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/messenger/inproc"
	"zeph/internal/test/bubble"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// failingStore is a store whose next Submit calls return errors that the test chooses.
type failingStore struct {
	*mem.Store
	errs []error // results of the next Submit calls; nil means success
}

func (m *failingStore) Submit(t *store.Txn, done func(error)) error {
	if len(m.errs) > 0 {
		err := m.errs[0]
		m.errs = m.errs[1:]
		if err != nil {
			return err
		}
	}
	return m.Store.Submit(t, done)
}

func withStore(t *testing.T, st store.Store, f func(*actor)) {
	bubble.Test(t, func(t *testing.T) {
		start := time.Now()
		s := &stage{t: t, clock: func() time.Duration { return time.Since(start) }, listenAt: "inproc://*"}
		s.transport = inproc.New()
		f(s.actor("osd.1", nil, func(c *Config) { c.Store = st }))
	})
}

func touch(n uint64) core.Submit {
	txn := new(store.Txn)
	txn.Touch(store.Key{Pool: 0, Name: string(rune('a' + n))})
	return core.Submit{Token: core.Token{N: n}, Txn: txn}
}

// Transactions that find the store busy are resubmitted in order.
func TestBusyStoreKeepsTheOrder(t *testing.T) {
	st := &failingStore{Store: mem.New(mem.Config{}), errs: []error{nil, store.ErrBusy, store.ErrBusy, store.ErrBusy}}
	withStore(t, st, func(a *actor) {
		for n := range uint64(5) {
			a.does(touch(n))
		}
		for n := range uint64(5) {
			if d := next[core.Durable](a); d.Token.N != n || d.Err != nil {
				t.Fatalf("outcome %d: %+v", n, d)
			}
		}
		if n := a.Stats().Submits; n != 0 {
			t.Errorf("%d wait", n)
		}
	})
}

// The result of a transaction that the store rejects is delivered in submission order.
func TestRefusalsKeepTheOrder(t *testing.T) {
	inner := mem.New(mem.Config{Stepped: true})
	st := &failingStore{Store: inner, errs: []error{nil, store.ErrFull, store.ErrBusy, nil, nil}}
	bubble.Test(t, func(t *testing.T) {
		start := time.Now()
		s := &stage{t: t, transport: inproc.New(), clock: func() time.Duration { return time.Since(start) }, listenAt: "inproc://*"}
		a := s.actor("osd.1", func(ev core.Event) []core.Effect { return nil }, func(c *Config) { c.Store = st })
		a.does(touch(0), touch(1), touch(2))
		synctest.Wait()
		time.Sleep(time.Second) // the transaction that found the store busy is resubmitted
		synctest.Wait()
		if len(a.events) != 0 {
			t.Fatalf("%+v before anything is durable", <-a.events)
		}
		inner.Commit(3)
		var got []uint64
		for range 3 {
			d := next[core.Durable](a)
			got = append(got, d.Token.N)
			if errors.Is(d.Err, store.ErrFull) != (d.Token.N == 1) {
				t.Errorf("%+v", d)
			}
		}
		if !slices.Equal(got, []uint64{0, 1, 2}) {
			t.Errorf("outcomes of %v", got)
		}
		a.kill()
	})
}

// A failed store stops the world.
func TestFailedStoreEndsTheWorld(t *testing.T) {
	st := &failingStore{Store: mem.New(mem.Config{}), errs: []error{store.ErrDead}}
	withStore(t, st, func(a *actor) {
		a.does(touch(0))
		if err := <-a.ended; !errors.Is(err, store.ErrDead) {
			t.Errorf("ended with %v", err)
		}
		a.ended <- nil
	})
}

func TestReadsAndStatistics(t *testing.T) {
	st := mem.New(mem.Config{Size: 1 << 20})
	bubble.Test(t, func(t *testing.T) {
		start := time.Now()
		s := &stage{t: t, transport: inproc.New(), clock: func() time.Duration { return time.Since(start) }, listenAt: "inproc://*"}
		told := make(chan core.StoreStats, 100)
		a := s.actor("osd.1", func(ev core.Event) []core.Effect {
			if st, ok := ev.(core.StoreStats); ok {
				told <- st
			}
			return nil
		}, func(c *Config) { c.Store, c.Readers = st, 1 })
		if st := <-told; st.Size != 1<<20 {
			t.Errorf("at the start: %+v", st)
		}
		a.does(touch(0))
		next[core.Durable](a)
		a.does(core.Read{Token: core.Token{PG: osdmap.PGID{Pool: 1}, N: 8}, Do: func(r store.Reader) any {
			_, err := r.Stat(store.Key{Name: "a"})
			return err
		}})
		if d := next[core.ReadDone](a); d.Token.N != 8 || d.Result != nil {
			t.Errorf("%+v", d)
		}
		if st := <-told; st.Txns != 1 {
			t.Errorf("after a commit: %+v", st)
		}
		a.kill()
	})
}

// stalledStore is a store whose current write has been stalled for a given time.
type stalledStore struct {
	*mem.Store
	since time.Duration
}

func (s stalledStore) Stats() store.Stats { return store.Stats{Stalled: s.since} }

// The reply to a ping shows that the disk is hung.
func TestPongShowsStalledDisk(t *testing.T) {
	st := stalledStore{mem.New(mem.Config{}), 3 * time.Second}
	withStore(t, st, func(a *actor) {
		client := a.stage.actor("client.a", nil)
		client.does(core.Call{Send: core.Send{To: a.dest(0), Class: wire.Heartbeat, Type: wire.TypePing, Body: &wire.Ping{}}})
		if p := next[core.Answered](client).Body.(*wire.Pong); p.Commit != 3_000_000 || p.Turn != 0 {
			t.Errorf("%+v", p)
		}
	})
}
