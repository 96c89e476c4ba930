package lab

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"zeph/internal/net/auth"
)

// TestRemoveKeepsWhatIsNotItsOwn removes a lab whose directory also holds a user's files and another cluster's store.
func TestRemoveKeepsWhatIsNotItsOwn(t *testing.T) {
	f := &fakeMons{}
	opts := f.options(t, filepath.Join(t.TempDir(), "lab[1]"))
	opts.Mons, opts.OSDs, opts.Hosts = 1, 3, 3
	l, err := Up(t.Context(), opts)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(err)
	must(l.Down(t.Context()))
	write := func(name string, content []byte) {
		path := filepath.Join(l.Dir(), name)
		must(os.MkdirAll(filepath.Dir(path), 0o755))
		must(os.WriteFile(path, content, 0o600))
	}
	admin, err := os.ReadFile(filepath.Join(l.Dir(), "zeph.client.admin.keyring"))
	must(err)
	write("zeph.client.app.keyring", admin)
	other := auth.FirstKeys(nil)
	other.Entries = other.Entries[1:]
	write("zeph.client.other.keyring", other.Encode())
	for _, name := range []string{"notes.txt", "osd.7/super", "page/index.html", "s3/photo.jpg"} {
		write(name, []byte("mine"))
	}

	mustKeep := func(why string) {
		t.Helper()
		for _, err := range []error{l.Remove(), l.Replace(t.Context(), "osd.1"), l.RemoveOSD(t.Context(), "osd.1")} {
			if err == nil || !strings.Contains(err.Error(), why) {
				t.Fatalf("got %v, want %q", err, why)
			}
		}
	}
	write("osd.1/super", []byte("zeph-store\nfsid "+newUUID()+"\n"))
	mustKeep("a store of another cluster")
	write("osd.1/super", nil)
	lock, err := os.Create(filepath.Join(l.Dir(), "osd.1", "lock"))
	must(err)
	defer lock.Close()
	must(syscall.Flock(int(lock.Fd()), syscall.LOCK_EX))
	mustKeep("in use by a process")
	must(syscall.Flock(int(lock.Fd()), syscall.LOCK_UN))

	must(l.Remove())
	var left []string
	for _, path := range matching(l.Dir(), "*") {
		left = append(left, filepath.Base(path))
	}
	if want := []string{"notes.txt", "osd.7", "page", "s3", "zeph.client.other.keyring"}; !slices.Equal(left, want) {
		t.Errorf("left %v, want %v", left, want)
	}
}

// TestTemporaryLab checks that a temporary lab neither takes over an earlier lab, nor acts on a later one.
func TestTemporaryLab(t *testing.T) {
	t.Parallel()
	f := &fakeMons{}
	lasting := f.options(t, filepath.Join(t.TempDir(), "lab"))
	lasting.Mons, lasting.OSDs = 1, 1
	temporary := lasting
	temporary.Temporary = true
	first, err := Up(t.Context(), temporary)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(first.Down(t.Context()), first.Remove()); err != nil {
		t.Fatal(err)
	}

	second := up(t, f, lasting)
	if err := first.Down(t.Context()); !errors.Is(err, ErrNoLab) {
		t.Errorf("stopping a lab that has been replaced: %v", err)
	}
	if err := second.Down(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := first.Remove(); !errors.Is(err, ErrNoLab) {
		t.Errorf("removing a lab that has been replaced: %v", err)
	}
	if _, err := Up(t.Context(), temporary); !errors.Is(err, ErrExists) {
		t.Errorf("starting a temporary lab over another: %v", err)
	}
	if got := list(t, second); len(got) != 2 || !got[0].hasStore() {
		t.Errorf("the second lab has %+v", got)
	}
}

// TestInterruptedTemporaryLab interrupts the start at a point where any other lab keeps its data.
func TestInterruptedTemporaryLab(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	f := &fakeMons{unhealthy: true}
	f.onStatus = func() {
		if len(f.commands) == 2 { // the rule and the pool have been created
			cancel()
		}
	}
	opts := f.options(t, filepath.Join(t.TempDir(), "lab"))
	opts.Temporary = true
	if _, err := Up(ctx, opts); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
	nothingLeft(t, opts.Dir)
}
