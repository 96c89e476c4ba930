package client

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"zeph/pkg/wire"
)

// busy simulates a competing client by changing an object's data, attributes and omap before each request to it, so
// that every request that is conditional on the object's version fails. The changes stop after the given number of
// requests.
func (f *fake) busy(name string, times int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.before = func(at string, body any) bool {
		if at != name || times == 0 {
			return true
		}
		times--
		f.seq++
		key := fakeKey{1, "", name}
		o := f.objects[key].copy()
		if o == nil {
			o = &fakeObject{attrs: map[string][]byte{attrKind: []byte(kindPlain)}, rows: map[string][]byte{}}
		}
		if kind := o.attrs[attrKind]; kind == nil || string(kind) == kindPlain {
			o.data = append(o.data, '.')
			o.attrs[attrSum] = nil
		}
		if string(o.attrs[attrKind]) != kindVoid {
			o.attrs[fmt.Sprint("a", f.seq)], o.rows[fmt.Sprint("r", f.seq)] = nil, nil
		}
		o.version = wire.PGVersion{Epoch: f.omap.Epoch(), Seq: f.seq}
		f.objects[key] = o
		return true
	}
}

// TestCallsSucceedDespiteConflicts checks that client operations without preconditions succeed even if the object
// changes before every request that they send.
func TestCallsSucceedDespiteConflicts(t *testing.T) {
	t.Parallel()
	f, p := demo(t)
	ctx := t.Context()
	kinds := map[string]func(name string){
		"absent": func(string) {},
		"plain":  func(name string) { put(t, p, name, []byte("abc")) },
		"long": func(name string) { // unstriped, but too large to be read along with the record
			_, err := p.Append(ctx, name, bytesOf(3, 3*chunk))
			wantError(t, err, nil)
		},
		"striped": func(name string) { put(t, p, name, bytesOf(1, 2*chunk)) },
		"foreign": func(name string) {
			_, _, err := p.write(ctx, name, writeFull([]byte("abc")))
			wantError(t, err, nil)
		},
		"void": func(name string) {
			_, _, err := p.write(ctx, name, all(setXattr(attrKind, []byte(kindVoid)), setXattr(attrNote+strings.Repeat("0", 32), nil)))
			wantError(t, err, nil)
		},
	}
	calls := map[string]func(name string) error{
		"append":    func(name string) error { _, err := p.Append(ctx, name, []byte("x")); return err },
		"write at":  func(name string) error { _, err := p.WriteAt(ctx, name, 0, []byte("x")); return err },
		"truncate":  func(name string) error { _, err := p.Truncate(ctx, name, 1); return err },
		"set xattr": func(name string) error { return p.SetXattr(ctx, name, "k", nil) },
		"set omap":  func(name string) error { return p.SetOmap(ctx, name, map[string][]byte{"k": nil}) },
		"put":       func(name string) error { _, err := p.Put(ctx, name, strings.NewReader("x"), PutOptions{}); return err },
		"put large": func(name string) error {
			_, err := p.Put(ctx, name, bytes.NewReader(bytesOf(2, 3*chunk)), PutOptions{})
			return err
		},
		"remove": func(name string) error { return p.Remove(ctx, name) },
		"get":    func(name string) error { _, err := p.GetTo(ctx, name, onlyWriter{}); return err },
		"read at": func(name string) error {
			_, err := p.ReadAt(ctx, name, make([]byte, 2*chunk), 1)
			if err == io.EOF {
				return nil
			}
			return err
		},
	}
	needObject := []string{"truncate", "remove", "get", "read at"}
	for _, kind := range sortedKeys(kinds) {
		for _, call := range sortedKeys(calls) {
			name := kind + ", " + call
			kinds[kind](name)
			f.busy(name, 1000)
			err := calls[call](name)
			switch {
			case kind == "striped" && errors.Is(err, ErrStriped): // expected, and unrelated to conflicts
			case errors.Is(err, ErrNotFound) && slices.Contains(needObject, call) && (kind == "absent" || kind == "void"):
			case err != nil:
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

// onlyWriter is an io.Writer that, like a pipe, has no Restart method.
type onlyWriter struct{}

func (onlyWriter) Write(b []byte) (int, error) { return len(b), nil }

// TestRemoveKeepsNotes removes an object while a large put is in progress. The removal must leave only the put's
// in-progress marker (note), and the put must succeed.
func TestRemoveKeepsNotes(t *testing.T) {
	t.Parallel()
	f, p := demo(t)
	put(t, p, "a", []byte("old"))
	wantError(t, p.SetXattr(t.Context(), "a", "k", nil), nil)
	data := bytesOf(1, 3*chunk)
	var removed atomic.Bool
	_, err := p.Put(t.Context(), "a", bytes.NewReader(data), PutOptions{Progress: func(int) {
		if removed.Swap(true) {
			return
		}
		f.busy("a", 3)
		wantError(t, p.Remove(t.Context(), "a"), nil)
		h, _, err := p.readHead(t.Context(), "a")
		if err != nil || h.exists() || len(h.notes) != 1 || len(h.attrs) > 0 {
			t.Errorf("after the removal: %+v, %v", h, err)
		}
	}})
	wantError(t, err, nil)
	mustGet(t, p, "a", data)
}

// TestRemoveObjectThatIsSetAside checks that only an unconditional removal destroys an object that recovery has set
// aside.
func TestRemoveObjectThatIsSetAside(t *testing.T) {
	t.Parallel()
	f, p := demo(t)
	ctx := t.Context()
	put(t, p, "a", []byte("old"))
	f.set(func() { f.setAside = true })
	_, err := p.Put(ctx, "a", strings.NewReader("new"), PutOptions{})
	wantError(t, err, ErrDamaged)
	wantError(t, p.RemoveVersion(ctx, "a", Version{}), ErrDamaged)
	wantError(t, p.Remove(ctx, "a"), nil)
	f.set(func() { f.setAside = false })
	wantError(t, p.Remove(ctx, "a"), ErrNotFound)
}

// RemoveVersion skips the read of the record only where that would show nothing to clean up or to keep.
func TestRemoveVersionLooksOnlyIfItMust(t *testing.T) {
	t.Parallel()
	f, p := demo(t)
	ctx := t.Context()
	remove := func(name string) (requests int) {
		info, err := p.Stat(ctx, name)
		wantError(t, err, nil)
		count := func(string, any) bool {
			requests++
			return true
		}
		f.set(func() { f.before = count })
		err = p.RemoveVersion(ctx, name, info.Version)
		f.set(func() { f.before = nil })
		wantError(t, err, nil)
		return requests
	}
	put(t, p, "plain", []byte("data"))
	if n := remove("plain"); n != 1 {
		t.Errorf("removing a plain object took %d requests", n)
	}
	put(t, p, "striped", make([]byte, p.c.chunk+1))
	remove("striped")
	if left := f.names(p.chunks().ns); len(left) > 0 {
		t.Errorf("the chunks %q are left", left)
	}
	put(t, p, "marked", []byte("data"))
	_, _, err := p.write(ctx, "marked", setXattr(attrNote+strings.Repeat("0", 32), nil))
	wantError(t, err, nil)
	remove("marked")
	if h, _, err := p.readHead(ctx, "marked"); err != nil || h.exists() || len(h.notes) != 1 {
		t.Errorf("the record is %+v, want only the marker of the put in progress: %v", h, err)
	}
}
