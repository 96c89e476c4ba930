package client_test

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/pkg/store"
	"zeph/zephtest"
)

// TestRollbackAtQuota restores a striped object, and one whose omap takes several slices and whose attributes leave no
// room for the OSD's mark. A reader must see either object whole, and repeating the rollback must write nothing.
func TestRollbackAtQuota(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c, ctx := zephtest.Start(t, 1, 3), t.Context()
		c.Pool("demo")
		p, data := connectPrograms(t, c, 1, smallChunk)[0], bytes.Repeat([]byte("abc"), smallChunk)
		_, err := p.Put(ctx, "striped", bytes.NewReader(data), client.PutOptions{})
		expect(t, err, nil)
		const rows = 3500
		index := new(client.Write).SetXattr("a", make([]byte, store.MaxAttrs-50))
		for i := range rows {
			index.SetOmap(fmt.Sprintf("%04d", i), nil)
		}
		_, err = p.Apply(ctx, "index", index)
		expect(t, err, nil)
		snap := takeSnap(t, p, "monday")
		_, err = p.Put(ctx, "striped", bytes.NewReader(data[1:]), client.PutOptions{})
		expect(t, err, nil)
		expect(t, p.Remove(ctx, "index"), nil)
		_, err = p.Apply(ctx, "index", new(client.Write).SetXattr("b", make([]byte, store.MaxAttrs-50)).SetOmap("last", nil))
		expect(t, err, nil)
		reachQuota(t, c, p)

		reading, stop := context.WithCancel(ctx)
		var reader sync.WaitGroup
		defer reader.Wait()
		defer stop()
		reader.Go(func() {
			// Virtual time does not pass while this loop runs, so it pauses in case the rollback waits for a timer.
			// A rollback that does not wait is over long before the first pause.
			const readsPerPause = 5000
			for reads := 1; reading.Err() == nil; reads++ {
				if reads%readsPerPause == 0 {
					time.Sleep(time.Second)
				}
				s, err := p.State(ctx, "index", client.OmapRange{After: fmt.Sprint(rows - 2)})
				if err != nil || len(s.Omap[0].Rows) != 1 || len(s.Xattrs) != 1 {
					t.Errorf("a reader sees the attributes %v and the entries %v: %v", slices.Collect(maps.Keys(s.Xattrs)), s.Omap, err)
					return
				}
			}
		})
		for _, name := range []string{"striped", "index"} {
			was, err := snap.State(ctx, name)
			expect(t, err, nil)
			var versions []client.Version
			for _, want := range []bool{true, false} {
				if differs, err := p.Differs(ctx, name, snap); err != nil || differs != want {
					t.Errorf("%s differs: %v, %v; want %v", name, differs, err, want)
				}
				info, err := p.Rollback(ctx, name, snap, client.PutOptions{})
				expect(t, err, nil)
				versions = append(versions, info.Version)
			}
			now, err := p.State(ctx, name)
			expect(t, err, nil)
			if now.Version != versions[0] || now.Version != versions[1] || now.Version.Compare(was.Version) <= 0 {
				t.Errorf("%s had version %v, and has %v after rollbacks that returned %v", name, was.Version, now.Version, versions)
			}
			if now.Size != was.Size || !now.Modified.Equal(was.Modified) || !maps.EqualFunc(now.Xattrs, was.Xattrs, bytes.Equal) {
				t.Errorf("%s has %d bytes from %v, want %d from %v and the same attributes", name, now.Size, now.Modified, was.Size, was.Modified)
			}
		}
		if got, _, err := p.Get(ctx, "striped"); err != nil || !bytes.Equal(got, data) {
			t.Errorf("the striped object has %d bytes: %v", len(got), err)
		}
		noLeftovers(t, p)
	})
}

// TestGCDuringRollback runs GC after each restored chunk, when no manifest names the chunks yet.
func TestGCDuringRollback(t *testing.T) {
	t.Parallel()
	c, ctx := zephtest.Start(t, 1, 3), t.Context()
	c.Pool("demo")
	p := connectPrograms(t, c, 1, smallChunk)[0]
	_, err := p.Put(ctx, "striped", bytes.NewReader(make([]byte, 3*smallChunk)), client.PutOptions{})
	expect(t, err, nil)
	snap := takeSnap(t, p, "monday")
	expect(t, p.Remove(ctx, "striped"), nil)
	_, err = p.Rollback(ctx, "striped", snap, client.PutOptions{Progress: func(int) {
		if got, err := p.GC(ctx, client.GCOptions{}); err != nil || got.Pieces > 0 {
			t.Errorf("GC has removed %d chunks: %v", got.Pieces, err)
		}
	}})
	expect(t, err, nil)
	_, _, err = p.Get(ctx, "striped")
	expect(t, err, nil)
}

// reachQuota gives a pool a quota of one byte, and waits until it is in force.
func reachQuota(t *testing.T, c *zephtest.Cluster, p client.Pool) {
	t.Helper()
	c.Command(nil, "pool quota", client.Args{"name": p.Name(), "bytes": "1"})
	c.Wait("quota", func(s *status.Status) bool {
		return slices.ContainsFunc(s.Health.Checks, func(check status.Check) bool { return check.Code == "POOL_FULL" })
	})
	_, err := p.Client().Map(t.Context(), client.MapOptions{Fresh: true})
	expect(t, err, nil)
}
