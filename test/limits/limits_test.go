// Package limits tests that whatever can be stored can be recovered. Its table has a row for every limit that the manual
// states for an object, a request or a pool's snapshots. Each row's object is at that limit, in its worst shape, and
// goes through an object's whole life in each pool type. A new limit needs a new row.
//
// To test one row: go test ./test/limits -run 'Limits/POOLTYPE/ROW'. The rows with the most omap entries use the store in
// memory, unless you add -disk.
package limits

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// The pool types.
const replicated, erasure = "replicated", "erasure"

var onDisk = flag.Bool("disk", false, "use the disk store for the slow rows too")

// TestLimits stores the objects of many rows in one PG, so that they share the stages. The pools have the least
// redundancy with which they serve while an OSD is down.
func TestLimits(t *testing.T) {
	testenv.Long(t, "moves objects of 128 MiB, and omaps with a million entries")
	for _, kind := range []string{replicated, erasure} {
		for group, slow := range map[string]bool{"slow": true, "others": false} {
			t.Run(kind+" "+group, func(t *testing.T) {
				t.Parallel()
				testRows(t, kind, slow)
			})
		}
	}
}

func testRows(t *testing.T, kind string, slow bool) {
	var options []zephtest.Option
	if !slow || *onDisk {
		options = append(options, zephtest.Disk())
	}
	l := &life{t: t, kind: kind, snaps: 1, c: zephtest.Start(t, 1, 4, options...)}
	// All daemons share this process, which may stall on a loaded machine.
	l.c.Command(nil, "config set", client.Args{"who": "global", "name": "osd_heartbeat_grace", "value": "1m"})
	l.pool = l.createPool("limits")
	for _, row := range table {
		if row.slow == slow && cmp.Or(row.only, kind) == kind {
			t.Run(row.name, func(t *testing.T) { l.add(t, row) })
		}
	}
	if !slow {
		l.snaps = maxSnaps
	}
	for _, stage := range []struct {
		name string
		run  func()
	}{
		{"snapshot", l.snapshot}, {"recover", l.recover}, {"backfill", l.backfill}, {"split", l.split},
		{"scrub", l.scrub}, {"roll back", l.rollBack}, {"export", l.export}, {"remove", l.remove},
	} {
		if t.Failed() {
			return
		}
		began := time.Now()
		l.stage = stage.name
		stage.run()
		t.Logf("%s: %v", stage.name, time.Since(began).Round(time.Millisecond))
	}
}

// life takes objects through the stages of their life.
type life struct {
	t     *testing.T
	c     *zephtest.Cluster
	kind  string
	pool  client.Pool
	snaps int // how many snapshots to take
	stage string

	objects []*object
	snapped []object // the objects as they are in the newest snapshot
	history []object // one more object, as it is in each snapshot
}

func (l *life) check(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatalf("%s: %v", l.stage, shorten(err))
	}
}

// shorten returns an error's text without the padding of the longest names.
func shorten(err error) string { return strings.ReplaceAll(fmt.Sprint(err), "~~", "") }

// forAll calls do for each object.
func (l *life) forAll(p client.Pool, do func(*object, context.Context, client.Pool) error) {
	l.t.Helper()
	for _, o := range l.objects {
		if err := do(o, l.t.Context(), p); err != nil {
			l.check(fmt.Errorf("%s: %w", o.name, err))
		}
	}
}

// connect returns a client that is patient enough for a loaded machine.
func (l *life) connect() *client.Client {
	c, err := client.Connect(l.t.Context(), client.Config{Cluster: l.c.File(), Transport: l.c.Transport(), Timeout: patience})
	l.check(err)
	l.t.Cleanup(func() { c.Close() })
	return c
}

func (l *life) createPool(name string) client.Pool {
	c, opt := l.connect(), client.PoolOptions{PGNum: 1, Size: 2, MinSize: 1}
	if l.kind == erasure {
		l.check(c.SetErasureProfile(l.t.Context(), "small", client.ErasureProfile{K: 2, M: 1}))
		opt = client.PoolOptions{PGNum: 1, ErasureProfile: "small"}
	}
	p, err := c.CreatePool(l.t.Context(), name, opt)
	l.check(err)
	return p
}

// withLongestName names an object, unless it has a name.
func withLongestName(o object, name string) *object {
	if o.name == "" {
		o.name, o.namespace = name+strings.Repeat("~", maxName-len(name)), strings.Repeat("~", maxNamespace)
	}
	return &o
}

// add stores a row's object, rewrites it, and checks that the requests above its limit are rejected without effect.
func (l *life) add(t *testing.T, row limit) {
	ctx, o := t.Context(), withLongestName(row.at(), row.name)
	if o.data == nil {
		o.data = []byte{1}
	}
	if err := cmp.Or(o.store(ctx, l.pool), o.change(ctx, l.pool), o.change(ctx, l.pool)); err != nil {
		t.Fatal(shorten(err))
	}
	for says, request := range row.above {
		wantRejection(t, request(ctx, o.in(l.pool), o), says)
	}
	if err := o.verify(ctx, l.pool); err != nil {
		t.Fatal(shorten(err))
	}
	l.objects = append(l.objects, o)
}

// wantRejection checks that a request was rejected outright, with an error that names the limit.
func wantRejection(t *testing.T, err error, says string) {
	t.Helper()
	if errors.Is(err, client.ErrTimeout) || errors.Is(err, client.ErrUnknown) || !strings.Contains(shorten(err), says) {
		t.Errorf("above the limit: got %s; want a rejection that says %q", shorten(err), says)
	}
}

// patience is how long the test waits for a request or for the PGs.
const patience = 5 * time.Minute

// await waits until a condition holds for all PGs of the pool, and returns them.
func (l *life) await(what string, holds func(status.PG) bool) []status.PG {
	l.t.Helper()
	again := time.Tick(20 * time.Millisecond)
	for deadline := time.Now().Add(patience); ; <-again {
		var list status.PGList
		l.c.Command(&list, "pg ls", client.Args{"pool": l.pool.Name()})
		if list.Known && len(list.PGs) > 0 && !slices.ContainsFunc(list.PGs, func(pg status.PG) bool { return !holds(pg) }) {
			return list.PGs
		}
		if time.Now().After(deadline) {
			l.t.Fatalf("%s: not %s: %+v", l.stage, what, list.PGs)
		}
	}
}

func isClean(pg status.PG) bool { return pg.State == "active+clean" }

func (l *life) awaitState(word string) {
	l.t.Helper()
	l.await(word, func(pg status.PG) bool { return status.HasState(pg.State, word) })
}

func snapName(i int) string { return fmt.Sprint("snap", i) }

// snapshot takes the snapshots. One more object gets a clone for each of them.
func (l *life) snapshot() {
	ctx := l.t.Context()
	if l.kind == erasure {
		_, err := l.pool.CreateSnap(ctx, snapName(0), client.SnapOptions{})
		wantRejection(l.t, err, "erasure")
		return
	}
	o := withLongestName(object{data: []byte{1}, attrs: entries(10, 4, 1), omap: entries(10, 4, 1)}, "most snapshots")
	l.objects = append(l.objects, o)
	for i := range l.snaps {
		l.check(o.change(ctx, l.pool))
		l.history = append(l.history, *o)
		_, err := l.pool.CreateSnap(ctx, snapName(i), client.SnapOptions{})
		l.check(err)
	}
	if l.snaps == maxSnaps {
		_, err := l.pool.CreateSnap(ctx, snapName(maxSnaps), client.SnapOptions{})
		wantRejection(l.t, err, fmt.Sprint(maxSnaps))
	}
	for _, o := range l.objects {
		l.snapped = append(l.snapped, *o)
	}
}

// recover changes the objects while the primary is down, so that it has to recover them and their new clones.
func (l *life) recover() {
	primary := l.await("clean", isClean)[0].Primary
	l.c.Stop(primary.String())
	l.forAll(l.pool, (*object).change)
	l.awaitState("undersized")
	l.c.Restart(primary.String())
	l.await("recovered", func(pg status.PG) bool { return isClean(pg) && pg.Primary == primary })
}

// backfill replaces a replica that did not take part in the recovery, so that later stages use only copies of the
// objects. First it adds more objects with the longest names than the log or a page of a listing holds.
func (l *life) backfill() {
	const fillers = 1100
	errs := make(chan error, fillers)
	for i := range fillers {
		go func() { errs <- withLongestName(object{data: []byte{1}}, fmt.Sprint(i)).store(l.t.Context(), l.pool) }()
	}
	for range fillers {
		l.check(<-errs)
	}
	old := l.await("clean", isClean)[0].Acting[1]
	l.c.Command(nil, "flag set", client.Args{"flag": "nobackfill"})
	l.c.Command(nil, "osd out", client.Args{"id": fmt.Sprint(int32(old))})
	l.awaitState("backfill_wait")
	l.c.Command(nil, "flag unset", client.Args{"flag": "nobackfill"})
	l.await("backfilled", func(pg status.PG) bool { return isClean(pg) && !slices.Contains(pg.Acting, old) })
}

func (l *life) split() {
	l.c.Command(nil, "pool set", client.Args{"name": l.pool.Name(), "pg_num": "2"})
	l.await("split", func(pg status.PG) bool { return isClean(pg) && pg.Objects > 0 && l.pgNum() == 2 })
	l.forAll(l.pool, (*object).verify)
}

func (l *life) pgNum() (n int) {
	var list status.PGList
	l.c.Command(&list, "pg ls", client.Args{"pool": l.pool.Name()})
	return len(list.PGs)
}

// scrub compares the replicas that recovery and backfill have made.
func (l *life) scrub() {
	began := osdmap.UnixMilli(time.Now().UnixMilli())
	isScrubbed := func(pg status.PG) bool {
		if pg.DeepMS < began && isClean(pg) { // ask repeatedly, because the split may still move a PG, which ends its scrub
			id, err := osdmap.ParsePGID(pg.PG)
			l.check(err)
			if _, err = l.pool.Client().PGCommand(l.t.Context(), id, "pg deep-scrub", nil); !errors.Is(err, client.ErrDenied) &&
				!errors.Is(err, client.ErrUnknown) {
				l.check(err)
			}
		}
		return pg.DeepMS >= began
	}
	for _, pg := range l.await("scrubbed", isScrubbed) {
		if pg.Damaged > 0 {
			l.t.Errorf("pg %s has %d inconsistent objects", pg.PG, pg.Damaged)
		}
	}
}

// rollBack reads every snapshot, and restores the objects from the newest one.
func (l *life) rollBack() {
	ctx := l.t.Context()
	var snap client.Pool
	for i, was := range l.history {
		var err error
		snap, err = l.pool.Snap(ctx, snapName(i))
		l.check(err)
		l.check(was.verify(ctx, snap))
	}
	for i, was := range l.snapped {
		_, err := was.in(l.pool).Rollback(ctx, was.name, snap, client.PutOptions{})
		l.check(err)
		*l.objects[i] = was
	}
}

// export restores an archive of the pool into another one.
func (l *life) export() {
	f, err := os.Create(filepath.Join(l.t.TempDir(), "archive"))
	l.check(err)
	defer f.Close()
	_, err = l.pool.Export(l.t.Context(), f, client.ArchiveOptions{})
	l.check(err)
	_, err = f.Seek(0, io.SeekStart)
	l.check(err)
	restored := l.createPool("restored")
	_, err = restored.Import(l.t.Context(), f, client.ImportOptions{})
	l.check(err)
	l.forAll(restored, (*object).verify)
}

// remove removes the snapshots and the objects, and waits until nothing is left of them.
func (l *life) remove() {
	ctx := l.t.Context()
	for i := range l.history {
		l.check(l.pool.RemoveSnap(ctx, snapName(i)))
	}
	l.forAll(l.pool, func(o *object, ctx context.Context, p client.Pool) error { return o.in(p).Remove(ctx, o.name) })
	fillers := withLongestName(object{}, "").in(l.pool)
	errs, n := make(chan error), 0
	for info, err := range fillers.List(ctx, client.ListOptions{}) {
		l.check(err)
		n++
		go func() { errs <- fillers.Remove(ctx, info.Name) }()
	}
	for range n {
		l.check(<-errs)
	}
	l.await("empty", func(pg status.PG) bool { return isClean(pg) && pg.Objects == 0 })
}
