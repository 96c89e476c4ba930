package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"testing"
	"time"

	"zeph/internal/test/bubble"
)

func omapOf(t *testing.T, p Pool, name string) map[string]string {
	t.Helper()
	rows := make(map[string]string)
	for row, err := range p.Omap(t.Context(), name, "") {
		wantError(t, err, nil)
		rows[row.Key] = string(row.Value)
	}
	return rows
}

func setOmap(t *testing.T, p Pool, name string, rows map[string]string) {
	t.Helper()
	w := new(Write)
	for _, key := range sortedKeys(rows) {
		w.SetOmap(key, []byte(rows[key]))
	}
	_, err := p.Apply(t.Context(), name, w)
	wantError(t, err, nil)
}

// TestCopyOmap checks that a copy has the complete omap of the source, and no entries from the object that it replaces.
func TestCopyOmap(t *testing.T) {
	t.Parallel()
	_, p := demo(t)
	other, err := p.c.Pool(t.Context(), "other")
	wantError(t, err, nil)
	for _, size := range []int{10, chunk, chunk + 10} {
		for _, count := range []int{0, 1, 9} {
			name := fmt.Sprint(size, "/", count)
			put(t, p, name, bytesOf(5, size))
			rows := make(map[string]string)
			for i := range count {
				rows[fmt.Sprint("key", i)] = fmt.Sprint("value", i)
			}
			if count > 0 {
				setOmap(t, p, name, rows)
			}
			setOmap(t, other, "to", map[string]string{"old": "row"})
			_, err := p.Copy(t.Context(), name, other, "to", PutOptions{})
			wantError(t, err, nil)
			mustGet(t, other, "to", bytesOf(5, size))
			if got := omapOf(t, other, "to"); !maps.Equal(got, rows) {
				t.Errorf("%s: the copy has %d rows, want %d", name, len(got), len(rows))
			}
			_, err = p.Copy(t.Context(), name, p, name, PutOptions{})
			wantError(t, err, nil)
			if got := omapOf(t, p, name); !maps.Equal(got, rows) {
				t.Errorf("%s copied to itself: %d rows, want %d", name, len(got), len(rows))
			}
		}
	}
}

// TestCopyDuringChanges checks that all parts of a copy belong to one version, even if the source changes during the
// copy.
func TestCopyDuringChanges(t *testing.T) {
	t.Parallel()
	_, p := demo(t)
	change := func(ctx context.Context, i int) {
		mark := []byte(fmt.Sprint(i))
		_, err := p.Apply(ctx, "from", new(Write).Truncate(0).Append(bytes.Repeat(mark, 1000)).SetXattr("mark", mark).SetOmap("mark", mark))
		if ctx.Err() == nil {
			wantError(t, err, nil)
		}
	}
	change(t.Context(), 100)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for i := 101; i < 1000 && ctx.Err() == nil; i++ {
			change(ctx, i)
		}
	}()
	for range 20 {
		_, err := p.Copy(t.Context(), "from", p, "to", PutOptions{})
		wantError(t, err, nil)
		data, _, err := p.Get(t.Context(), "to")
		wantError(t, err, nil)
		attr, err := p.GetXattr(t.Context(), "to", "mark")
		wantError(t, err, nil)
		if row := omapOf(t, p, "to")["mark"]; row != string(attr) || row != string(data[:3]) {
			t.Fatalf("bytes of %s, attribute of %s, omap of %s", data[:3], attr, row)
		}
	}
	cancel()
	<-ended
}

// TestCopyGivesUp checks that a copy times out if the source object keeps changing between requests.
func TestCopyGivesUp(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		f, p := demo(t, func(c *Config) { c.Timeout = time.Second })
		put(t, p, "from", nil)
		_, err := p.WriteAt(t.Context(), "from", 0, bytesOf(1, 2*chunk))
		wantError(t, err, nil)
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		f.busy("from", -1)
		_, err = p.Copy(ctx, "from", p, "to", PutOptions{})
		wantError(t, err, ErrChanged)
	})
}

func TestCopy(t *testing.T) {
	t.Parallel()
	f, p := demo(t)
	other, err := p.c.Pool(t.Context(), "other")
	wantError(t, err, nil)
	for _, size := range []int{10, chunk + 10} {
		data := bytesOf(5, size)
		put(t, p, "from", data)
		wantError(t, p.SetXattr(t.Context(), "from", "k", []byte("v")), nil)
		info, err := p.Copy(t.Context(), "from", other, "to", PutOptions{})
		if err != nil || info.Sum != sumOf(data) {
			t.Fatalf("%+v, %v", info, err)
		}
		mustGet(t, other, "to", data)
		v, err := other.GetXattr(t.Context(), "to", "k")
		if err != nil || string(v) != "v" {
			t.Errorf("attribute %q, %v", v, err)
		}
	}
	_, err = p.Copy(t.Context(), "none", other, "to", PutOptions{})
	wantError(t, err, ErrNotFound)
	_ = f
}

// TestCopyIsNotOvertaken checks that a copy is never treated as superseded by a concurrent large put, because the
// copied omap would then be lost.
func TestCopyIsNotOvertaken(t *testing.T) {
	t.Parallel()
	before, now := &head{}, &head{manifest: &manifest{}}
	if !new(PutOptions).overtaken(before, now) || (&PutOptions{omap: &omapPage{}}).overtaken(before, now) {
		t.Error("only the put without an omap may be overtaken")
	}
}

// TestCopySparesAnotherWriter checks that the rest of a large omap is not written into an object that another client
// has stored in the place of the copy.
func TestCopySparesAnotherWriter(t *testing.T) {
	t.Parallel()
	_, p := demo(t)
	rows := make(map[string]string)
	for i := range 9 {
		rows[fmt.Sprint("key", i)] = "value"
	}
	setOmap(t, p, "from", rows)
	copied, err := p.Copy(t.Context(), "from", p, "to", PutOptions{Progress: func(int) {
		wantError(t, p.Remove(t.Context(), "to"), nil)
		put(t, p, "to", []byte("theirs"))
	}})
	wantError(t, err, ErrMismatch)
	wantError(t, p.RemoveVersion(t.Context(), "to", copied.Version), ErrMismatch)
	if got := omapOf(t, p, "to"); len(got) > 0 {
		t.Errorf("the other client's object has the entries %v", got)
	}
}

// TestRemovedCopyIsAnError checks that a copy that was removed before it was complete counts neither as a success, nor
// as a source that does not exist.
func TestRemovedCopyIsAnError(t *testing.T) {
	t.Parallel()
	_, p := demo(t)
	rows := make(map[string]string)
	for i := range 9 {
		rows[fmt.Sprint("key", i)] = "value"
	}
	setOmap(t, p, "from", rows)
	_, err := p.Copy(t.Context(), "from", p, "to", PutOptions{Progress: func(int) {
		wantError(t, p.Remove(t.Context(), "to"), nil)
	}})
	if !errors.Is(err, ErrMismatch) || errors.Is(err, ErrNotFound) {
		t.Errorf("got %v", err)
	}
}
