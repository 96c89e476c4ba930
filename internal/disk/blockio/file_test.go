package blockio

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
)

type recorder []string

func (r *recorder) Wrote(string, int64, []byte) { *r = append(*r, "write") }
func (r *recorder) Resized(string, int64)       { *r = append(*r, "resize") }
func (r *recorder) Synced(string)               { *r = append(*r, "sync") }

func openNew(t *testing.T, r Recorder) *File {
	t.Helper()
	f, err := Open(filepath.Join(t.TempDir(), "f"), r)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	return f
}

// TestWaysAgree writes and reads blocks with every combination of I/O modes, using aligned and unaligned memory.
func TestWaysAgree(t *testing.T) {
	f := openNew(t, nil)
	if err := f.Extend(1 << 20); err != nil {
		t.Fatal(err)
	}
	aligned := bytes.Repeat([]byte("aligned."), 2*Align/8)
	other := append([]byte("x"), aligned...)[1:]
	direct := Buffer(len(aligned))
	copy(direct, aligned)
	writes := []func([]byte, int64) error{
		f.WriteDirect,
		f.WriteDurable,
		func(b []byte, off int64) error { _, err := f.WriteAt(b, off); return err },
	}
	at := int64(0)
	for _, write := range writes {
		for _, data := range [][]byte{direct, other} {
			if err := write(data, at); err != nil {
				t.Fatal(err)
			}
			got := make([]byte, len(data)+1)[1:]
			for name, read := range map[string]func([]byte, int64) (int, error){"cache": f.ReadAt, "long": f.ReadLong, "direct": f.ReadDirect} {
				clear(got)
				if _, err := read(got, at); err != nil || !bytes.Equal(got, data) {
					t.Errorf("%s at %d: %v, or other data", name, at, err)
				}
			}
			if clear(got); f.ReadCached(got, at) && !bytes.Equal(got, data) {
				t.Errorf("cached at %d: other data", at)
			}
			at += int64(len(data))
		}
	}
	if size, err := f.Size(); err != nil || size != 1<<20 {
		t.Errorf("size: %d, %v", size, err)
	}
	if f.ReadCached(make([]byte, Align), 2<<20) {
		t.Error("read beyond the end")
	}
}

// TestLargeBounce writes more unaligned data than fits in the bounce buffer.
func TestLargeBounce(t *testing.T) {
	f := openNew(t, nil)
	data := make([]byte, 2*bounceBytes+Align+1)[1:]
	for i := range data {
		data[i] = byte(i % 251)
	}
	if err := f.WriteDirect(data, Align); err != nil {
		t.Fatal(err)
	}
	got := make([]byte, len(data))
	if _, err := f.ReadAt(got, Align); err != nil || !bytes.Equal(got, data) {
		t.Errorf("%v, or other data", err)
	}
}

func TestReadOnly(t *testing.T) {
	f := openNew(t, nil)
	data := bytes.Repeat([]byte{1}, Align)
	if _, err := f.WriteAt(data, 0); err != nil {
		t.Fatal(err)
	}
	r, err := OpenReadOnly(f.Name())
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	got := make([]byte, Align)
	if _, err := r.ReadDirect(got, 0); err != nil || !bytes.Equal(got, data) {
		t.Errorf("%v, or other data", err)
	}
	if _, err := r.WriteAt(data, 0); err == nil || r.WriteDirect(data, 0) == nil {
		t.Error("it can be written to")
	}
	if _, err := OpenReadOnly(f.Name() + ".none"); err == nil {
		t.Error("a file was created")
	}
}

func TestRecorder(t *testing.T) {
	var r recorder
	f := openNew(t, &r)
	err := f.Extend(2 * Align)
	if err == nil {
		err = f.WriteDirect(Buffer(Align), 0)
	}
	if err == nil {
		_, err = f.WriteAt([]byte("x"), Align)
	}
	if err == nil {
		err = f.Sync()
	}
	if want := (recorder{"resize", "write", "write", "sync"}); err != nil || !reflect.DeepEqual(r, want) {
		t.Errorf("%v, %v", r, err)
	}
}

// TestPunch checks that a hole reads as zeros and that the data around it is unchanged.
func TestPunch(t *testing.T) {
	f := openNew(t, nil)
	data := bytes.Repeat([]byte{1}, 3*Align)
	if _, err := f.WriteAt(data, 0); err != nil {
		t.Fatal(err)
	}
	file, err := os.OpenFile(f.Name(), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := Punch(file, Align, Align); err != nil {
		t.Skip("the file system has no holes: ", err)
	}
	clear(data[Align : 2*Align])
	got := make([]byte, len(data))
	if _, err := f.ReadAt(got, 0); err != nil || !bytes.Equal(got, data) {
		t.Errorf("%v, or other data", err)
	}
	if err := DropCache(f.Name()); err != nil {
		t.Error(err)
	}
}

// TestFailedSyncPoisons checks that a failed sync is reported to all concurrent callers, even though the simulated
// kernel, like Linux, reports the error to only one of them.
func TestFailedSyncPoisons(t *testing.T) {
	f := openNew(t, nil)
	var reported atomic.Bool
	f.datasync = func(*os.File) error {
		if reported.Swap(true) {
			return nil
		}
		runtime.Gosched() // let the other callers race with the error
		return syscall.ENOSPC
	}
	var callers sync.WaitGroup
	for range 8 {
		callers.Go(func() {
			if f.Sync() == nil {
				t.Error("a sync succeeded")
			}
		})
	}
	callers.Wait()
	block := Buffer(Align)
	_, written := f.WriteAt(block, 0)
	for i, err := range []error{f.Sync(), written, f.WriteDirect(block, 0), f.WriteDurable(block, 0)} {
		if err == nil || errors.Is(err, syscall.ENOSPC) {
			t.Errorf("call %d after the failure: %v", i, err)
		}
	}
}

// TestHugeParts gathers parts that fill the bounce buffer several times.
func TestHugeParts(t *testing.T) {
	f := openNew(t, nil)
	var parts [][]byte
	for i, n := range []int{bounceBytes + Align, bounceBytes / 2, Align, bounceBytes / 2} {
		part := Buffer(n)
		if bytes.Count(part, []byte{0}) != n {
			t.Fatalf("a new buffer of %d bytes is not all zeros", n)
		}
		parts = append(parts, part[:copy(part, bytes.Repeat([]byte{byte(i + 1)}, n))])
	}
	if err := f.WriteGathered(parts, Align); err != nil {
		t.Fatal(err)
	}
	want := bytes.Join(parts, nil)
	got := make([]byte, len(want))
	if _, err := f.ReadAt(got, Align); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%v, or other data", err)
	}
}
