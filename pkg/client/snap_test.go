package client_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/zephtest"
)

func expect(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("got %v, want %v", err, want)
	}
}

func takeSnap(t *testing.T, p client.Pool, name string) client.Pool {
	t.Helper()
	_, err := p.CreateSnap(t.Context(), name, client.SnapOptions{})
	expect(t, err, nil)
	snap, err := p.Snap(t.Context(), name)
	expect(t, err, nil)
	return snap
}

// TestSnapshotOfStripedObject takes snapshots while another client keeps replacing a striped object. Each snapshot must
// contain one complete version of the object, even though the writer has since removed that version's chunks.
func TestSnapshotOfStripedObject(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 3)
	c.Pool("demo")
	pools := connectPrograms(t, c, 2, smallChunk)
	put := func(ctx context.Context, i int) error {
		_, err := pools[0].Put(ctx, "large", bytes.NewReader(bytes.Repeat([]byte{byte(i)}, 3*smallChunk)), client.PutOptions{})
		return err
	}
	expect(t, put(t.Context(), 0), nil)
	ctx, stop := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	defer writer.Wait()
	defer stop()
	writer.Go(func() {
		for i := 1; ctx.Err() == nil; i++ {
			if err := put(t.Context(), i); err != nil {
				t.Error(err)
				return
			}
		}
	})
	snaps := []client.Pool{takeSnap(t, pools[1], "a"), takeSnap(t, pools[1], "b")}
	stop()
	writer.Wait()
	expect(t, pools[0].Remove(t.Context(), "large"), nil)
	for _, snap := range snaps {
		data, _, err := snap.Get(t.Context(), "large")
		if err != nil || len(data) != 3*smallChunk || bytes.Count(data, data[:1]) != len(data) {
			t.Fatalf("the snapshot has %d bytes: %v", len(data), err)
		}
		_, err = pools[1].Rollback(t.Context(), "large", snap, client.PutOptions{})
		expect(t, err, nil)
		if now, _, err := pools[0].Get(t.Context(), "large"); err != nil || !bytes.Equal(now, data) {
			t.Errorf("the rollback restored other data: %v", err)
		}
	}
	noLeftovers(t, pools[0])
}

func TestRollback(t *testing.T) {
	t.Parallel()
	t.Run("by the OSD", func(t *testing.T) { testRollback(t, client.PutOptions{}) })
	t.Run("by copy", func(t *testing.T) { testRollback(t, client.PutOptions{Xattrs: map[string][]byte{"kept": nil}}) })
}

func testRollback(t *testing.T, opt client.PutOptions) {
	t.Parallel()
	p, ctx := zephtest.Start(t, 1, 3).Pool("demo"), t.Context()
	old := make([]byte, 200_000) // so that reading it takes a second request, which checks the version
	_, err := p.Apply(ctx, "a", new(client.Write).Append(old).SetXattr("kept", []byte("1")).SetOmap("old", nil))
	expect(t, err, nil)
	snap := takeSnap(t, p, "monday")
	_, err = p.CreateSnap(ctx, "monday", client.SnapOptions{})
	expect(t, err, client.ErrExists)
	_, err = snap.Put(ctx, "a", strings.NewReader("x"), client.PutOptions{})
	expect(t, err, client.ErrDenied)
	_, err = snap.Notify(ctx, "a", nil)
	expect(t, err, client.ErrDenied)
	_, err = snap.Watchers(ctx, "a")
	expect(t, err, client.ErrDenied)
	for _, err = range snap.Watch(ctx, "a") {
		break
	}
	expect(t, err, client.ErrDenied)

	change := new(client.Write).Append([]byte("er")).RemoveXattr("kept").SetOmap("new", nil)
	for i := range 20 { // too many for a copy to remove in one request
		change.SetXattr(fmt.Sprint("added", i), nil)
	}
	_, err = p.Apply(ctx, "a", change)
	expect(t, err, nil)
	_, err = p.Append(ctx, "later", []byte("x"))
	expect(t, err, nil)
	for _, name := range []string{"a", "later"} {
		_, err = p.Rollback(ctx, name, snap, opt)
		expect(t, err, nil)
	}
	s, err := p.State(ctx, "a", client.OmapRange{})
	expect(t, err, nil)
	if got := fmt.Sprint(s.Size, slices.Collect(maps.Keys(s.Xattrs)), s.Omap); got != "200000 [kept] [{[{old []}] false}]" {
		t.Errorf("after the rollback: %s", got)
	}
	_, err = p.Rollback(ctx, "later", snap, client.PutOptions{})
	expect(t, err, client.ErrNotFound)

	expect(t, p.RemoveSnap(ctx, "monday"), nil)
	_, err = snap.Stat(ctx, "a")
	expect(t, err, client.ErrNoSnap)
	expect(t, p.RemoveSnap(ctx, "monday"), client.ErrNoSnap)
}

// TestSnapshotAtQuota removes a striped object from a pool that has reached its quota. The object's clones do not count
// toward the quota, so the pool accepts writes again.
func TestSnapshotAtQuota(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c, ctx := zephtest.Start(t, 1, 3), t.Context()
		c.Pool("demo")
		p, data := connectPrograms(t, c, 1, smallChunk)[0], make([]byte, 3*smallChunk)
		_, err := p.Put(ctx, "large", bytes.NewReader(data), client.PutOptions{})
		expect(t, err, nil)
		snap := takeSnap(t, p, "monday")
		c.Command(nil, "pool quota", client.Args{"name": "demo", "bytes": "1"})
		isFull := func(check status.Check) bool { return check.Code == "POOL_FULL" }
		c.Wait("quota", func(s *status.Status) bool { return slices.ContainsFunc(s.Health.Checks, isFull) })
		_, err = p.Client().Map(ctx, client.MapOptions{Fresh: true})
		expect(t, err, nil)
		expect(t, p.Remove(ctx, "large"), nil)
		if got, _, err := snap.Get(ctx, "large"); err != nil || !bytes.Equal(got, data) {
			t.Errorf("the snapshot has %d bytes: %v", len(got), err)
		}

		c.Wait("free quota", func(s *status.Status) bool { return !slices.ContainsFunc(s.Health.Checks, isFull) })
		_, err = p.Append(ctx, "a", data)
		expect(t, err, nil)
	})
}

// TestRemovalNeedsTheVersion checks that a removal that was decided on one version of an object spares the next.
func TestRemovalNeedsTheVersion(t *testing.T) {
	t.Parallel()
	c, ctx := zephtest.Start(t, 1, 3), t.Context()
	c.Pool("demo")
	p := connectPrograms(t, c, 1, smallChunk)[0]
	for _, size := range []int{1, 3 * smallChunk} {
		old, err := p.Put(ctx, "a", bytes.NewReader(make([]byte, size)), client.PutOptions{})
		expect(t, err, nil)
		now, err := p.Apply(ctx, "a", new(client.Write).SetOmap("k", nil))
		expect(t, err, nil)
		expect(t, p.RemoveVersion(ctx, "a", old.Version), client.ErrMismatch)
		expect(t, p.RemoveVersion(ctx, "a", client.Version{}), client.ErrMismatch)
		expect(t, p.RemoveVersion(ctx, "a", now), nil)
		expect(t, p.RemoveVersion(ctx, "a", now), client.ErrNotFound)
	}
	noLeftovers(t, p)
}

// TestGCAsksForNewSnapshots runs GC during a rollback, in a client whose map predates the snapshot.
func TestGCAsksForNewSnapshots(t *testing.T) {
	t.Parallel()
	c, ctx := zephtest.Start(t, 1, 3), t.Context()
	c.Pool("demo")
	p := connectPrograms(t, c, 1, smallChunk)[0]
	_, err := p.Put(ctx, "a", bytes.NewReader(make([]byte, 2*smallChunk)), client.PutOptions{})
	expect(t, err, nil)
	old, err := p.Client().Map(ctx, client.MapOptions{})
	expect(t, err, nil)
	snap := takeSnap(t, p, "monday")
	expect(t, p.Remove(ctx, "a"), nil)
	_, err = p.Rollback(ctx, "a", snap, client.PutOptions{Progress: func(int) {
		p.Client().SetMap(old)
		if got, err := p.GC(ctx, client.GCOptions{}); err != nil || got.Pieces > 0 {
			t.Errorf("GC has removed %d chunks: %v", got.Pieces, err)
		}
	}})
	expect(t, err, nil)
}

// A prefix is any bytes, but a request can carry only text of a limited length.
func TestListWithAnyPrefix(t *testing.T) {
	t.Parallel()
	p := zephtest.Start(t, 1, 1).Pool("demo")
	for _, name := range []string{"ä", "äb", "b"} {
		_, err := p.Put(t.Context(), name, strings.NewReader("data"), client.PutOptions{})
		expect(t, err, nil)
	}
	for prefix, want := range map[string]int{"ä": 2, "ä"[:1]: 2, "b": 1, "c": 0, strings.Repeat("b", 1<<20): 0} {
		got := 0
		for _, err := range p.List(t.Context(), client.ListOptions{Prefix: prefix}) {
			expect(t, err, nil)
			got++
		}
		if got != want {
			t.Errorf("the prefix %.10q selects %d objects, want %d", prefix, got, want)
		}
	}
}
