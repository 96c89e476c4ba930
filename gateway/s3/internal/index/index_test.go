package index

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	_ "zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/zephtest"
)

const kind = 'c'

// TestIndex runs all tests on one cluster, because a cluster takes a second to start.
func TestIndex(t *testing.T) {
	all := zephtest.Start(t, 1, 1).Pool("s3")
	for name, test := range map[string]func(*testing.T, client.Pool){
		"scan": testScan, "rows": testRows, "many": testMany, "leave": testLeave, "faults": testFaults, "remove": testRemove, "race": testRace,
		"full": testFull, "long-keys": testLongKeys, "merge": testMerge, "fence": testFence,
	} {
		t.Run(name, func(t *testing.T) {
			pool, err := all.Namespace(name)
			if err != nil {
				t.Fatal(err)
			}
			test(t, pool)
		})
	}
}

func create(t *testing.T, pool client.Pool, shards int) *Index {
	t.Helper()
	x := New(pool, shards)
	if err := x.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	return x
}

// set returns a callback for Change that sets an index entry to value.
func set(value string) func(*Rows) error {
	return func(r *Rows) error {
		r.Set(kind, "", []byte(value))
		return nil
	}
}

func mustChange(t *testing.T, x *Index, key string, f func(*Rows) error) {
	t.Helper()
	if err := x.Change(t.Context(), key, f); err != nil {
		t.Fatal(err)
	}
}

// keys returns the keys that a scan yields.
func keys(t *testing.T, s *Scan) (found []string) {
	t.Helper()
	for row, err := range s.Rows() {
		if err != nil {
			t.Fatal(err)
		}
		found = append(found, row.Key)
	}
	return found
}

// testScan checks a scan's entry order, prefix filtering, start position and skipping.
func testScan(t *testing.T, pool client.Pool) {
	x := create(t, pool, 3)
	all := []string{"a", "a\x01", "a/1", "a/2", "a0", "b\ud7ff", "b\ue000", "b\U0010ffff", "b\U0010ffffx", "é"}
	for _, key := range all {
		mustChange(t, x, key, set("v"))
	}
	for _, c := range []struct {
		prefix string
		after  Position
		want   []string
	}{
		{"", Position{}, all},
		{"a", Position{}, all[:5]},
		{"a/", Position{}, all[2:4]},
		{"", Position{Key: "a"}, all[1:]},
		{"a/", Position{Key: "a"}, all[2:4]},
		{"", Position{Key: "a", PastKey: true}, all[1:]},
		{"", Position{Key: "a/", PastAll: true}, all[4:]},
		{"", Position{Key: "b\ud7ff", PastAll: true}, all[6:]},
		{"", Position{Key: "b\U0010ffff", PastAll: true}, all[9:]},
		{"", Position{Key: "a0\x00b"}, all[5:]},
		{"", Position{Key: "b\U0010ffffx\xffy"}, all[9:]},
		{"", Position{Key: "b" + strings.Repeat("x", 2000)}, all[5:]},
		{"\xff", Position{}, nil},
		{"a\x00", Position{}, nil},
	} {
		if got := keys(t, x.Scan(t.Context(), kind, c.prefix, c.after)); !slices.Equal(got, c.want) {
			t.Errorf("scan of %q after %+v returned %q, want %q", c.prefix, c.after, got, c.want)
		}
	}
	scan := x.Scan(t.Context(), kind, "", Position{}).Expect(1)
	var got []string
	for row, err := range scan.Rows() {
		if err != nil {
			t.Fatal(err)
		}
		if got = append(got, row.Key); row.Key == "a/1" {
			scan.SkipTo(Position{Key: "b", PastAll: true})
		}
	}
	if want := []string{"a", "a\x01", "a/1", "é"}; !slices.Equal(got, want) {
		t.Errorf("a scan with a skip returned %q, want %q", got, want)
	}
	for _, key := range []string{"", "a\x00", "\xff", strings.Repeat("x", MaxLongKey+1)} {
		if err := x.Change(t.Context(), key, set("v")); !errors.Is(err, ErrKey) {
			t.Errorf("change of the key %.10q returned %v", key, err)
		}
	}
}

// testRows checks that a change sees both the entries stored in the cluster and its own writes.
func testRows(t *testing.T, pool client.Pool) {
	x := create(t, pool, 1)
	sub := strings.Repeat("s", MaxSub)
	key := strings.Repeat("k", MaxKey)
	mustChange(t, x, key, func(r *Rows) error {
		for _, s := range []string{"", "1", "3", sub} {
			r.Set(kind, s, []byte("old"+s))
		}
		r.Set('d', "2", []byte{})
		return nil
	})
	mustChange(t, x, key+"", func(r *Rows) error {
		r.Set(kind, "1", nil)
		r.Set(kind, "2", []byte("new"))
		var got []string
		for after := ""; ; {
			row, err := r.First(kind, after)
			if err != nil {
				return err
			}
			if row.Value == nil {
				break
			}
			got = append(got, fmt.Sprintf("%s=%s", row.Sub, row.Value))
			after = row.Sub
		}
		if want := []string{"2=new", "3=old3", sub + "=old" + sub}; !slices.Equal(got, want) {
			t.Errorf("the rows are %q, want %q", got, want)
		}
		for s, want := range map[string]string{"": "old", "1": "", "2": "new", "4": ""} {
			if value, err := r.Get(kind, s); err != nil || string(value) != want {
				return fmt.Errorf("row %q is %q, %w; want %q", s, value, err, want)
			}
		}
		if value, err := r.Get('d', "2"); err != nil || value == nil {
			return fmt.Errorf("an empty row is %v, %w", value, err)
		}
		return nil
	})
	if value, err := x.Get(t.Context(), kind, key, "2"); err != nil || string(value) != "new" {
		t.Errorf("the new row is %q, %v", value, err)
	}
	if value, err := x.Get(t.Context(), kind, key, "1"); err != nil || value != nil {
		t.Errorf("the removed row is %q, %v", value, err)
	}
	refused := errors.New("refused")
	err := x.Change(t.Context(), key, func(r *Rows) error {
		r.Set(kind, "2", nil)
		return refused
	})
	if value, _ := x.Get(t.Context(), kind, key, "2"); err != refused || value == nil {
		t.Errorf("a refused change returned %v, and left %q", err, value)
	}
}

// counting counts the writes to a pool.
type counting struct {
	pool
	writes atomic.Int32
}

func (c *counting) Apply(ctx context.Context, name string, w *client.Write) (client.Version, error) {
	c.writes.Add(1)
	return c.pool.Apply(ctx, name, w)
}

// testMany queues changes while a read is in flight. The changes must be batched into a few writes, even though many of
// them are large.
func testMany(t *testing.T, pool client.Pool) {
	x := create(t, pool, 1)
	h := &held{x.pool, make(chan struct{})}
	count := &counting{pool: h}
	x.pool = count
	const n = 700
	large := strings.Repeat("x", MaxValue)
	var all sync.WaitGroup
	called := make(chan struct{}, 9)
	all.Go(func() {
		err := x.Change(t.Context(), "first", func(r *Rows) error {
			called <- struct{}{}
			return set("v")(r)
		})
		if err != nil {
			t.Error(err)
		}
	})
	<-called
	for i := range n {
		all.Go(func() {
			value := "v"
			if i%4 == 0 {
				value = large
			}
			if err := x.Change(t.Context(), fmt.Sprintf("k%04d", i), set(value)); err != nil {
				t.Error(err)
			}
		})
	}
	for s := x.shards[0]; ; time.Sleep(time.Millisecond) {
		s.mu.Lock()
		waiting := len(s.waiting)
		s.mu.Unlock()
		if waiting == n {
			break
		}
	}
	close(h.release)
	all.Wait()
	if got := len(keys(t, x.Scan(t.Context(), kind, "", Position{}))); got != n+1 {
		t.Errorf("%d changes left %d rows", n+1, got)
	}
	if got := count.writes.Load(); got > 5 {
		t.Errorf("%d changes needed %d writes", n+1, got)
	}
}

// held is a pool whose reads block until release is closed.
type held struct {
	pool
	release chan struct{}
}

func (h *held) State(ctx context.Context, name string, ranges ...client.OmapRange) (*client.State, error) {
	<-h.release
	return h.pool.State(ctx, name, ranges...)
}

// testLeave checks that Change returns when its context is canceled, and that its callback is not called afterwards.
func testLeave(t *testing.T, pool client.Pool) {
	x := create(t, pool, 1)
	h := &held{x.pool, make(chan struct{})}
	x.pool = h
	ctx, cancel := context.WithCancel(t.Context())
	calls := 0
	err := x.Change(ctx, "a", func(r *Rows) error {
		calls++
		cancel()
		_, err := r.Get(kind, "")
		return err
	})
	if !errors.Is(err, context.Canceled) || !errors.Is(err, client.ErrUnknown) {
		t.Errorf("a canceled change returned %v", err)
	}
	close(h.release)
	mustChange(t, x, "a", set("v")) // this change is queued behind the canceled one
	if calls != 1 {
		t.Errorf("the function of a canceled change was called %d times", calls)
	}
}

// faulty is a pool whose writes often get no reply.
type faulty struct {
	pool
	late *sync.WaitGroup // writes that are applied after their callers have received an error
}

func (f *faulty) Apply(ctx context.Context, name string, w *client.Write) (client.Version, error) {
	unknown := fmt.Errorf("test: %w", client.ErrUnknown)
	switch rand.N(6) {
	case 0: // the write is applied
		f.pool.Apply(ctx, name, w)
		return client.Version{}, unknown
	case 1: // the write is lost
		return client.Version{}, unknown
	case 2: // the write is applied later, if its conditions still hold
		f.late.Go(func() {
			time.Sleep(rand.N(5 * time.Millisecond))
			f.pool.Apply(ctx, name, w)
		})
		return client.Version{}, unknown
	}
	return f.pool.Apply(ctx, name, w)
}

// testFaults increments a counter from several gateways while some write replies are lost. Each successful change must
// have been applied exactly once, and each failed change not at all.
func testFaults(t *testing.T, pool client.Pool) {
	create(t, pool, 2)
	var all, late sync.WaitGroup
	var done, unknown atomic.Int32
	for range 3 {
		x := New(pool, 2)
		x.pool = &faulty{x.pool, &late}
		for i := range 8 {
			all.Go(func() {
				for range 10 {
					err := x.Change(t.Context(), fmt.Sprint("counter", i%4), func(r *Rows) error {
						old, err := r.Get(kind, "")
						r.Set(kind, "", append(slices.Clone(old), 'x'))
						return err
					})
					switch {
					case err == nil:
						done.Add(1)
					case errors.Is(err, client.ErrUnknown):
						unknown.Add(1)
					default:
						t.Error(err)
					}
				}
			})
		}
	}
	all.Wait()
	late.Wait()
	sum := 0
	for row, err := range New(pool, 2).Scan(t.Context(), kind, "", Position{}).Rows() {
		if err != nil {
			t.Fatal(err)
		}
		sum += len(row.Value)
	}
	least, most := int(done.Load()), int(done.Load()+unknown.Load())
	if sum < least || sum > most || least < most/2 {
		t.Errorf("%d changes succeeded and %d are unknown, and the sum is %d", least, most-least, sum)
	}
}

func confirm() error { return nil }

func remove(t *testing.T, x *Index, unless ...byte) error {
	name, err := x.Seal(t.Context(), confirm, unless...)
	if err != nil {
		return err
	}
	return x.Remove(t.Context(), name)
}

// testRemove checks that a non-empty index cannot be removed, and that a removed index rejects changes.
func testRemove(t *testing.T, pool client.Pool) {
	x := create(t, pool, 3)
	ctx := t.Context()
	mustChange(t, x, "a", set("v"))
	if err := remove(t, x, kind); !errors.Is(err, ErrNotEmpty) {
		t.Fatalf("removing an index with rows returned %v", err)
	}
	for _, key := range []string{"a", "b", "c", "d"} {
		mustChange(t, x, key, set("v"))
	}
	refused := errors.New("refused")
	if _, err := x.Seal(ctx, func() error { return refused }, 'z'); err != refused {
		t.Errorf("a removal that is not confirmed returned %v", err)
	}
	mustChange(t, x, "a", set("v"))
	name, err := x.Seal(ctx, confirm, 'z')
	if err != nil {
		t.Fatal(err)
	}
	if got := len(keys(t, x.Scan(ctx, kind, "", Position{}))); got != 4 {
		t.Errorf("a sealed index has %d rows", got)
	}
	check := func() {
		t.Helper()
		for _, key := range []string{"a", "b", "c", "d"} {
			if err := x.Change(ctx, key, set("v")); !errors.Is(err, ErrRemoved) {
				t.Errorf("changing a removed index returned %v", err)
			}
		}
	}
	check()
	for range 2 {
		if err := remove(t, x); err != nil {
			t.Fatal(err)
		}
		check()
		if _, err := x.Get(ctx, kind, "a", ""); !errors.Is(err, ErrRemoved) {
			t.Errorf("reading a removed index returned %v", err)
		}
	}
	for info, err := range pool.List(ctx, client.ListOptions{}) {
		t.Errorf("object %s is left, %v", info.Name, err)
	}
	create(t, pool, 3)
	if err := x.Remove(ctx, name); err != nil {
		t.Fatal(err)
	}
	mustChange(t, x, "a", set("v")) // a delayed removal of the old index must not remove the new one
}

// testRace has one gateway add an entry while another removes the index. Exactly one of the two operations must
// succeed.
func testRace(t *testing.T, pool client.Pool) {
	outcomes := map[string]int{}
	for i := range 40 {
		create(t, pool, 3)
		var all sync.WaitGroup
		var added error
		var removed [2]error
		all.Go(func() {
			// Give the removal a longer head start in each iteration.
			time.Sleep(time.Duration(i) * 20 * time.Microsecond)
			added = New(pool, 3).Change(t.Context(), fmt.Sprint(i), set("v"))
		})
		for g := range removed {
			all.Go(func() { removed[g] = remove(t, New(pool, 3), kind) })
		}
		all.Wait()
		got := fmt.Sprint(added, removed)
		outcomes[got]++
		switch got {
		case fmt.Sprint(nil, [2]error{ErrNotEmpty, ErrNotEmpty}):
			if err := remove(t, New(pool, 3)); err != nil {
				t.Fatal(err)
			}
		case fmt.Sprint(ErrRemoved, [2]error{}):
		default:
			t.Fatalf("round %d: adding a row and removing the index returned %s", i, got)
		}
	}
	t.Log(outcomes)
}

// crowded is a pool that rejects the next write, as if the index shard had too many omap entries.
type crowded struct {
	pool
	refuse bool
}

func (c *crowded) Apply(ctx context.Context, name string, w *client.Write) (client.Version, error) {
	if c.refuse {
		c.refuse = false
		return client.Version{}, client.ErrTooLarge
	}
	return c.pool.Apply(ctx, name, w)
}

// testFull checks that an index shard that has no room for more entries still accepts deletions.
func testFull(t *testing.T, pool client.Pool) {
	x := create(t, pool, 1)
	mustChange(t, x, "a", set("v"))
	c := &crowded{x.pool, true}
	x.pool = c
	if err := x.Change(t.Context(), "b", set("v")); !errors.Is(err, client.ErrFull) {
		t.Errorf("a row for which there is no space returned %v", err)
	}
	c.refuse = true
	mustChange(t, x, "a", func(r *Rows) error {
		r.Set(kind, "", nil)
		if !r.Full() {
			r.Set('g', "", []byte("v"))
		}
		return nil
	})
	if value, err := x.Get(t.Context(), kind, "a", ""); err != nil || value != nil {
		t.Errorf("the row is %q after its removal, %v", value, err)
	}
	mustChange(t, x, "b", set("v"))
}
