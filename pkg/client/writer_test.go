package client

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"runtime"
	"slices"
	"testing"
	"testing/iotest"
	"time"

	"zeph/internal/net/buffers"
	"zeph/pkg/wire"
)

// startWriter creates a Writer for the object "a" and writes data to it.
func startWriter(ctx context.Context, t *testing.T, p Pool, data []byte) *Writer {
	t.Helper()
	w, err := p.Create(ctx, "a", PutOptions{})
	wantError(t, err, nil)
	for part := range slices.Chunk(data, 1000) {
		_, err := w.Write(part)
		wantError(t, err, nil)
	}
	return w
}

// wantOnly checks that the pool holds nothing but the plain object "a" with the given data.
func wantOnly(t *testing.T, f *fake, p Pool, data []byte) {
	t.Helper()
	mustGet(t, p, "a", data)
	h, _, err := p.readHead(t.Context(), "a")
	wantError(t, err, nil)
	if chunks := f.names(wire.PiecesNamespace); len(h.notes) > 0 || len(chunks) > 0 {
		t.Errorf("left: notes %v, chunks %q", h.notes, chunks)
	}
}

func TestWriterCommitsOnClose(t *testing.T) {
	t.Parallel()
	_, p := demo(t)
	old := []byte("old")
	for _, size := range []int{0, 10, chunk, chunk + 1, 9 * chunk} {
		put(t, p, "a", old)
		data := bytesOf(1, size)
		w := startWriter(t.Context(), t, p, data)
		mustGet(t, p, "a", old)
		wantError(t, w.Close(), nil)
		w.Abort()
		wantError(t, w.Close(), nil)
		mustGet(t, p, "a", data)
		if stat, err := p.Stat(t.Context(), "a"); err != nil || stat != w.Info() {
			t.Errorf("the writer reports %+v, and Stat %+v, %v", w.Info(), stat, err)
		}
		_, err := w.Write(old)
		wantError(t, err, fs.ErrClosed)
	}
}

func TestUnfinishedWriterLeavesOldObject(t *testing.T) {
	t.Parallel()
	f, p := demo(t)
	old := []byte("old")
	put(t, p, "a", old)
	for _, size := range []int{10, 9*chunk + 1} {
		data := bytesOf(1, size)
		w := startWriter(t.Context(), t, p, data)
		w.Abort()
		wantOnly(t, f, p, old)
		wantError(t, w.Close(), context.Canceled)

		ctx, cancel := context.WithCancel(t.Context())
		w = startWriter(ctx, t, p, data)
		cancel()
		wantError(t, w.Close(), context.Canceled)
		wantOnly(t, f, p, old)

		for result, ended := startWriter(t.Context(), t, p, data).result, false; !ended; {
			runtime.GC() // the Writer is unreachable, so garbage collection aborts its upload
			select {
			case <-result.done:
				ended = true
			case <-time.After(100 * time.Millisecond):
			}
		}
		wantOnly(t, f, p, old)

		w, err := p.Create(t.Context(), "a", PutOptions{IfAbsent: true})
		wantError(t, err, nil)
		if _, err := w.Write(data); size > chunk {
			wantError(t, err, ErrExists)
		}
		wantError(t, w.Close(), fs.ErrExist)
		wantOnly(t, f, p, old)
	}
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(buf []byte) (int, error) { return f(buf) }

// TestPutWithBlockedReader checks that Put can return while a Read on its input is still blocked, and that Put does not
// release the buffer that this Read is using.
func TestPutWithBlockedReader(t *testing.T) {
	t.Parallel()
	f, p := demo(t)
	p.c.chunk = buffers.Shortest // smaller buffers are never reused
	old := []byte("old")
	put(t, p, "a", old)
	for _, size := range []int{0, 10, 2 * p.c.chunk} {
		ctx, cancel := context.WithCancelCause(t.Context())
		var held []byte
		blocked := readerFunc(func(buf []byte) (int, error) {
			held = buf
			clear(held)
			cancel(errFailing)
			<-t.Context().Done()
			return 0, io.EOF
		})
		_, err := p.Put(ctx, "a", io.MultiReader(bytes.NewReader(bytesOf(1, size)), blocked), PutOptions{})
		wantError(t, err, context.Canceled)
		wantOnly(t, f, p, old)
		if slices.Max(held) != 0 { // a released buffer would have been filled with poison bytes
			t.Errorf("after %d bytes: the reader's buffer was released", size)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	r, w := io.Pipe()
	defer w.Close()
	_, err := p.Put(ctx, "a", r, PutOptions{})
	wantError(t, err, context.DeadlineExceeded)
}

// TestPutRejectsTruncatedInput checks that Put fails if its reader returns the error that an HTTP body or a
// decompressor returns for truncated input.
func TestPutRejectsTruncatedInput(t *testing.T) {
	t.Parallel()
	f, p := demo(t)
	old := []byte("old")
	put(t, p, "a", old)
	for _, size := range []int{10, 2*chunk + 10} {
		r := io.MultiReader(bytes.NewReader(bytesOf(1, size)), iotest.ErrReader(io.ErrUnexpectedEOF))
		_, err := p.Put(t.Context(), "a", r, PutOptions{})
		wantError(t, err, io.ErrUnexpectedEOF)
		wantOnly(t, f, p, old)
	}
}

func TestPutReturnsModified(t *testing.T) {
	t.Parallel()
	for _, noModified := range []bool{false, true} {
		f, p := demo(t)
		f.mu.Lock()
		f.noModified = noModified
		f.mu.Unlock()
		for _, size := range []int{0, 10, chunk + 1} {
			if info := put(t, p, "a", bytesOf(1, size)); info.Modified.UnixMilli() != 1 {
				t.Errorf("without a time in the reply %v: %+v", noModified, info)
			}
		}
	}
}

func TestStandardErrors(t *testing.T) {
	t.Parallel()
	standard := []error{fs.ErrNotExist, fs.ErrExist, fs.ErrPermission, context.DeadlineExceeded}
	for err, want := range map[error]error{
		ErrNotFound:                  fs.ErrNotExist,
		ErrNoPool:                    fs.ErrNotExist,
		ErrExists:                    fs.ErrExist,
		wire.NoAccess.Errorf("caps"): fs.ErrPermission,
		wire.WantsKey(wire.Entity{}): fs.ErrPermission,
		ErrTimeout:                   context.DeadlineExceeded,
		asTimeout(ErrUnknown):        context.DeadlineExceeded,
		wire.Denied.Errorf("unsafe"): nil,
		ErrMismatch:                  nil,
	} {
		wrapped := Pool{}.wrap("get", "a", err)
		wantError(t, wrapped, err)
		for _, s := range standard {
			if got := errors.Is(wrapped, s); got != (s == want) {
				t.Errorf("errors.Is(%q, %q) = %v", wrapped, s, got)
			}
		}
	}
}
