package disk

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// editStopped runs edit on a stopped store. Only the changes that edit commits are kept.
func editStopped(t *testing.T, dir string, edit func(*orphanEditor) error) {
	t.Helper()
	s, err := openLocked(dir, Config{})
	if err != nil {
		t.Fatal(err)
	}
	e := &orphanEditor{c: s.committer}
	e.begin()
	err = edit(e)
	e.b.recycle()
	if err := errors.Join(err, s.closeFiles(), unlock(s.lock)); err != nil {
		t.Fatal(err)
	}
}

// removeAs07 removes the PGs as release 0.7 did on arm64: their objects stay.
func removeAs07(e *orphanEditor) error {
	for id, p := range e.c.pgs.all {
		e.b.delete(bucketPGs, spanKey(p.state.Span))
		if err := e.b.dropRows(id); err != nil {
			return err
		}
	}
	return e.commit()
}

// verifiedOrphans returns the digests of a stopped store's orphans, and what fsck finds.
func verifiedOrphans(t *testing.T, dir string) (all []store.Verified, found []string) {
	t.Helper()
	f, err := OpenFolder(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	err = f.Orphans(func(o Orphan) error {
		v, err := o.Reader.Verify(o.Stored)
		all = append(all, v)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all, findings(t, f)
}

// expectKept creates and removes a PG over a store's orphans, which must neither show nor change them.
func expectKept(t *testing.T, dir string, want []store.Verified) {
	t.Helper()
	s := reopen(t, dir, Config{})
	if n := s.Orphans(); len(n) != 1 || n[0].Pool != 1 || n[0].Objects != uint64(len(want)) {
		t.Errorf("the store counts %+v, expected %d objects", n, len(want))
	}
	do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1) })
	from, to := store.SpanOf(pgOne, 1).Bounds()
	if items, _, err := s.List(from, to, 0); err != nil || len(items) > 0 {
		t.Errorf("a new PG has %v, %v", items, err)
	}
	do(t, s, func(t *store.Txn) { t.WriteFull(keyA, bytes.Repeat([]byte("new"), groupBytes)) })
	do(t, s, func(t *store.Txn) { t.RemovePG(pgOne, 64) })
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if got, found := verifiedOrphans(t, dir); !reflect.DeepEqual(got, want) || len(found) > 0 {
		t.Errorf("the orphans are\n%+v, expected\n%+v; fsck found %q", got, want, found)
	}
}

// TestOrphans orphans an object with several block groups, a large omap and a clone. It then does so again, and crashes
// while the second object is being set aside.
func TestOrphans(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := openNew(t, dir, Config{})
	clone := keyA
	clone.Clone = store.Version{Epoch: 1, Seq: 1}
	var want []store.Verified
	for round := range 2 {
		do(t, s, func(t *store.Txn) {
			t.MakePG(pgOne, 1)
			t.WriteFull(keyA, bytes.Repeat([]byte{1, 2, byte(round)}, groupBytes))
			t.SetAttr(keyA, "colour", []byte("red"))
			t.SetVersion(keyA, clone.Clone, 1)
		})
		do(t, s, func(t *store.Txn) { t.Clone(keyA, clone) })
		for page := range 10 {
			rows := make([]store.Row, 1000)
			for i := range rows {
				rows[i] = store.Row{Key: fmt.Sprintf("%d.%03d", page, i), Value: []byte("v")}
			}
			do(t, s, func(t *store.Txn) { t.SetOmap(keyA, rows...) })
		}
		head, headErr := s.Verify(keyA)
		cloned, cloneErr := s.Verify(clone)
		if err := errors.Join(headErr, cloneErr, s.Close()); err != nil {
			t.Fatal(err)
		}
		want = append(want, head, cloned)
		editStopped(t, dir, removeAs07)
		if round == 1 { // crash in the middle of the omap, and then between the head and its clone
			editStopped(t, dir, func(e *orphanEditor) error { return e.setAside(keyA) })
			editStopped(t, dir, func(e *orphanEditor) error { return errors.Join(e.setAside(keyA), e.commit()) })
		}
		expectKept(t, dir, want)
		s = reopen(t, dir, Config{})
	}

	do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1); t.WriteFull(keyA, []byte("live")) })
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if n, err := DiscardOrphans(t.Context(), dir, func(uint64) {}); n != 4 || err != nil {
		t.Errorf("discarded %d: %v", n, err)
	}
	if left, found := verifiedOrphans(t, dir); len(left)+len(found) > 0 {
		t.Errorf("%v are left, and fsck found %q", left, found)
	}
	if data, _, err := reopen(t, dir, Config{}).Read(nil, keyA, 0, 10); string(data) != "live" {
		t.Errorf("the PG's object is %q: %v", data, err)
	}
}

func TestOrphansOfFormat1(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	writeFormat1(t, dir, oldObjects(rand.New(rand.NewPCG(1, 1))))
	editStopped(t, dir, removeAs07)
	want, _ := verifiedOrphans(t, dir)
	expectKept(t, dir, want)
}

// TestCountedRange checks that the two independent computations of a PG's range agree.
func TestCountedRange(t *testing.T) {
	t.Parallel()
	for _, pgNum := range []uint32{1, 2, 12, 1000} {
		for seed := range pgNum {
			span := store.SpanOf(osdmap.PGID{Pool: 255, Seed: seed}, pgNum)
			first, end := span.Bounds()
			from, to := countedRange(span)
			if !bytes.Equal(from, objectBound(first)) || !bytes.Equal(to, bytes.TrimRight(objectBound(end), "\x00")) {
				t.Errorf("%v: from %x to %x, but its bounds are %v and %v", span, from, to, first, end)
			}
		}
	}
}
