package client

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

// TestPutGivesUp checks that a put whose chunks cannot be stored keeps the old object and leaves nothing else behind.
func TestPutGivesUp(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		f, p := demo(t)
		old := bytesOf(1, 100)
		put(t, p, "a", old)
		f.mu.Lock()
		f.before = func(name string, body any) bool {
			_, ok := body.(*wire.Write)
			return !ok || !strings.Contains(name, ".00000002.")
		}
		f.mu.Unlock()
		_, err := p.Put(t.Context(), "a", bytes.NewReader(bytesOf(2, 5*chunk)), PutOptions{})
		if !errors.Is(err, ErrTimeout) || errors.Is(err, ErrUnknown) {
			t.Fatalf("error %v, want ErrTimeout", err)
		}
		mustGet(t, p, "a", old)
		h, _, err := p.readHead(t.Context(), "a")
		if err != nil || len(h.notes) > 0 {
			t.Errorf("notes are left: %v, %v", h.notes, err)
		}

		p = connectAgain(t, f)
		p.c.cleanupTime = 0 // does not apply while the OSDs reply
		_, err = p.Put(t.Context(), "b", io.MultiReader(bytes.NewReader(bytesOf(2, 2*chunk)), failing{}), PutOptions{})
		wantError(t, err, errFailing)
		if left := f.names(""); !slices.Equal(left, []string{"a"}) {
			t.Errorf("left: %q", left)
		}
	})
}

func connectAgain(t *testing.T, f *fake) Pool {
	p, err := f.connect().Pool(t.Context(), "demo")
	if err != nil {
		t.Fatal(err)
	}
	return p
}

type failing struct{}

var errFailing = errors.New("the disk is gone")

func (failing) Read([]byte) (int, error) { return 0, errFailing }

// TestSwitchWithoutAnswer drops either the request that commits a put's new manifest, or only the reply to that
// request. In both cases the client must find out whether the manifest was committed.
func TestSwitchWithoutAnswer(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		f, p := demo(t)
		lost := 0
		f.before = func(name string, body any) bool {
			w, ok := body.(*wire.Write)
			if !ok || !slices.ContainsFunc(w.Steps, func(s wire.Step) bool { return s.Name == attrManifest }) {
				return true
			}
			lost++
			return false
		}
		data := bytesOf(1, chunk+1)
		_, err := p.Put(t.Context(), "a", bytes.NewReader(data), PutOptions{})
		if errors.Is(err, ErrUnknown) || !errors.Is(err, ErrTimeout) {
			t.Fatalf("a switch that did not happen ends with %v", err)
		}
		if left := append(f.names(wire.PiecesNamespace), f.names("")...); len(left) > 0 || lost == 0 {
			t.Errorf("left: %q; %d lost", left, lost)
		}
		f.mu.Lock()
		f.after = func(name string, body any) bool {
			w, ok := body.(*wire.Write)
			return !ok || !slices.ContainsFunc(w.Steps, func(s wire.Step) bool { return s.Name == attrManifest })
		}
		f.before = nil
		f.mu.Unlock()
		info, err := p.Put(t.Context(), "a", bytes.NewReader(data), PutOptions{})
		if err != nil || !info.Striped {
			t.Fatalf("a switch that happened ends with %+v, %v", info, err)
		}
		mustGet(t, p, "a", data)
	})
}

// TestSweep checks that GC removes the in-progress marker (note) and the chunks of an interrupted put. If the put was
// merely slow and resumes after GC, it fails and leaves the object unchanged.
func TestSweep(t *testing.T) {
	t.Parallel()
	f, p := demo(t)
	old := bytesOf(1, 2*chunk)
	put(t, p, "a", old)
	put(t, p, "small", []byte("x"))
	r, w := io.Pipe()
	var wg sync.WaitGroup
	var slow error
	stored := make(chan struct{}, 100)
	wg.Go(func() {
		_, slow = p.Put(t.Context(), "a", r, PutOptions{Progress: func(int) { stored <- struct{}{} }})
	})
	w.Write(bytesOf(2, chunk+10))
	<-stored
	res, err := p.GC(t.Context(), GCOptions{Older: time.Hour})
	if err != nil || res.Young != 1 || res.Pieces != 0 {
		t.Fatalf("gc of a recent put: %+v, %v", res, err)
	}
	res, err = p.GC(t.Context(), GCOptions{DryRun: true})
	if err != nil || res.Notes != 1 || res.Pieces != 1 || len(f.names(wire.PiecesNamespace)) != 3 {
		t.Fatalf("dry run: %+v, %v", res, err)
	}
	if res, err = p.GC(t.Context(), GCOptions{Prefix: "b"}); err != nil || res != (GCResult{}) {
		t.Fatalf("gc of other objects: %+v, %v", res, err)
	}
	res, err = p.GC(t.Context(), GCOptions{Prefix: "a"})
	if err != nil || res.Notes != 1 || res.Pieces != 1 || len(f.names(wire.PiecesNamespace)) != 2 {
		t.Fatalf("gc: %+v, %v", res, err)
	}
	w.Close()
	wg.Wait()
	wantError(t, slow, ErrSwept)
	mustGet(t, p, "a", old)
	if res, err = p.GC(t.Context(), GCOptions{}); err != nil || res != (GCResult{}) {
		t.Errorf("another gc: %+v, %v", res, err)
	}
	// Create a placeholder object (kindVoid) that has a put's in-progress marker but no chunks.
	_, _, err = p.write(t.Context(), "void", all(setXattr(attrKind, []byte(kindVoid)), setXattr(attrNote+strings.Repeat("0", 32), nil)))
	wantError(t, err, nil)
	if res, err = p.GC(t.Context(), GCOptions{Prefix: "a"}); err != nil || res != (GCResult{}) {
		t.Errorf("gc of other objects: %+v, %v", res, err)
	}
	if res, err = p.GC(t.Context(), GCOptions{}); err != nil || res.Notes != 1 || !slices.Equal(f.names(""), []string{"a", "small"}) {
		t.Errorf("%+v, %v; left: %q", res, err, f.names(""))
	}
}

// TestSweepKeepsNeighbours checks that GC in one namespace keeps the chunks of another namespace whose name differs
// only by a trailing slash, even though both namespaces store their chunks in the same place.
func TestSweepKeepsNeighbours(t *testing.T) {
	t.Parallel()
	_, p := demo(t)
	data := map[string][]byte{"prod": bytesOf(1, 2*chunk), "prod/": bytesOf(2, 2*chunk)}
	in := func(namespace string) Pool {
		ns, err := p.Namespace(namespace)
		wantError(t, err, nil)
		return ns
	}
	for namespace, bytes := range data {
		put(t, in(namespace), "a", bytes)
	}
	if res, err := p.GC(t.Context(), GCOptions{}); err != nil || res != (GCResult{}) {
		t.Errorf("%+v, %v", res, err)
	}
	for namespace, bytes := range data {
		mustGet(t, in(namespace), "a", bytes)
	}
}

// TestRemoveDuringPut removes an object while a large put to it is in progress. The put must succeed afterwards.
func TestRemoveDuringPut(t *testing.T) {
	t.Parallel()
	f, p := demo(t)
	put(t, p, "a", bytesOf(1, 2*chunk))
	data := bytesOf(2, chunk+10)
	r, w := io.Pipe()
	var wg sync.WaitGroup
	wg.Go(func() {
		if _, err := p.Put(t.Context(), "a", r, PutOptions{IfExists: false}); err != nil {
			t.Error(err)
		}
	})
	w.Write(data)
	for {
		if h, _, err := p.readHead(t.Context(), "a"); err != nil || len(h.notes) == 1 {
			break
		}
	}
	wantError(t, p.Remove(t.Context(), "a"), nil)
	_, err := p.Stat(t.Context(), "a")
	wantError(t, err, ErrNotFound)
	w.Close()
	wg.Wait()
	mustGet(t, p, "a", data)
	if len(f.names(wire.PiecesNamespace)) != 2 {
		t.Errorf("pieces: %q", f.names(wire.PiecesNamespace))
	}
}

// TestInterruptedPutWithoutReadPermission checks that a client that cannot read the record still cleans up after a failed
// put, but never removes chunks that may have become the object's content.
func TestInterruptedPutWithoutReadPermission(t *testing.T) {
	t.Parallel()
	f, p := demo(t)
	f.set(func() { f.writeOnly = true })
	data := bytesOf(1, 2*chunk)
	wantNothing := func(when string) {
		t.Helper()
		if left := append(f.names(wire.PiecesNamespace), f.names("")...); len(left) > 0 {
			t.Errorf("left after %s: %q", when, left)
		}
	}
	_, err := p.Put(t.Context(), "a", io.MultiReader(bytes.NewReader(data), failing{}), PutOptions{})
	wantError(t, err, errFailing)
	wantNothing("a failed input")

	// loseSwitch cancels the put at the request that commits it, and drops that request or its reply.
	loseSwitch := func(hook *func(string, any) bool) error {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		f.set(func() {
			f.before = nil
			*hook = func(_ string, body any) bool {
				w, ok := body.(*wire.Write)
				if ok && slices.ContainsFunc(w.Steps, func(s wire.Step) bool { return s.Name == attrManifest }) {
					cancel()
					return false
				}
				return true
			}
		})
		_, err := p.Put(ctx, "a", bytes.NewReader(data), PutOptions{})
		return err
	}
	if err := loseSwitch(&f.before); !errors.Is(err, ErrTimeout) || errors.Is(err, ErrUnknown) {
		t.Errorf("a switch that did not happen ends with %v", err)
	}
	wantNothing("a lost switch")
	wantError(t, loseSwitch(&f.after), ErrUnknown)
	f.set(func() { f.writeOnly = false })
	mustGet(t, p, "a", data)
}

// A large put finds out only at the switch that it does not understand the record. It must still clean up, because GC
// does not understand that record either.
func TestLargePutOverUnknownKind(t *testing.T) {
	t.Parallel()
	f, p := demo(t)
	_, _, err := p.write(t.Context(), "a", all(writeFull([]byte("x")), setXattr(attrKind, []byte("future"))))
	wantError(t, err, nil)
	_, err = p.Put(t.Context(), "a", bytes.NewReader(bytesOf(1, 2*chunk)), PutOptions{})
	if err == nil || !strings.Contains(err.Error(), "unknown kind") {
		t.Errorf("the put ends with %v", err)
	}
	if left := f.names(wire.PiecesNamespace); len(left) > 0 {
		t.Errorf("chunks are left: %q", left)
	}
	if _, _, err = p.write(t.Context(), "a", all(isXattr(attrKind, []byte("future")), countXattrs(attrOwn, 1))); err != nil {
		t.Errorf("the record has changed: %v", err)
	}
}

// TestSweepNeedsTwoClocks checks that GC cancels a put only if the monitor agrees that it has been idle for long.
func TestSweepNeedsTwoClocks(t *testing.T) {
	t.Parallel()
	f, p := demo(t)
	started := time.Now().Add(-48 * time.Hour)
	note := setXattr(attrNote+"00", started.UTC().AppendFormat(nil, time.RFC3339))
	reply, _, err := p.write(t.Context(), "a", all(setXattr(attrKind, []byte(kindVoid)), note))
	if err != nil || modifiedOf(reply).After(started) {
		t.Fatalf("the fake's clock must be before %v: %+v, %v", started, reply, err)
	}
	for _, tc := range []struct {
		idle time.Duration // according to the monitor
		want GCResult
	}{{time.Minute, GCResult{Young: 1}}, {2 * time.Hour, GCResult{Notes: 1}}} {
		f.monTime.Store(started.Add(tc.idle).UnixMilli())
		if res, err := p.GC(t.Context(), GCOptions{Older: time.Hour}); err != nil || res != tc.want {
			t.Errorf("after %v: %+v, %v", tc.idle, res, err)
		}
	}
}
