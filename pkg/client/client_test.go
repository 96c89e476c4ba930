package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"zeph/internal/test/bubble"
	_ "zeph/internal/test/testenv"
	"zeph/pkg/wire"
)

func (f *fake) connect(change ...func(*Config)) *Client {
	cfg := Config{Cluster: f.cluster, Transport: f.transport, Name: "test"}
	for _, c := range change {
		c(&cfg)
	}
	c, err := Connect(f.t.Context(), cfg)
	if err != nil {
		f.t.Fatal(err)
	}
	c.chunk = chunk
	f.t.Cleanup(func() { c.Close() })
	return c
}

// chunk is the chunk size in these tests.
const chunk = 4096

// demo starts a fake cluster, connects a client, and returns the cluster and its pool "demo".
func demo(t *testing.T, change ...func(*Config)) (*fake, Pool) {
	f := newFake(t)
	p, err := f.connect(change...).Pool(t.Context(), "demo")
	if err != nil {
		t.Fatal(err)
	}
	return f, p
}

func bytesOf(seed uint64, n int) []byte {
	b := make([]byte, n)
	rand.NewChaCha8([32]byte{byte(seed)}).Read(b)
	return b
}

func put(t *testing.T, p Pool, name string, data []byte) Info {
	t.Helper()
	info, err := p.Put(t.Context(), name, bytes.NewReader(data), PutOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return info
}

func mustGet(t *testing.T, p Pool, name string, want []byte) {
	t.Helper()
	got, info, err := p.Get(t.Context(), name)
	if err != nil || !bytes.Equal(got, want) || info.Size != uint64(len(want)) {
		t.Fatalf("get %s: %d bytes, want %d; %+v, %v", name, len(got), len(want), info, err)
	}
}

func wantError(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("error %v, want %v", err, want)
	}
}

// TestPutAndGet overwrites objects, for every combination of old and new size. The sizes are less than a chunk, exactly
// one chunk, and several chunks.
func TestPutAndGet(t *testing.T) {
	t.Parallel()
	f, p := demo(t)
	sizes := []int{0, 1, 3000, chunk, chunk + 1, 2 * chunk, 3*chunk + 5}
	for i, size := range sizes {
		for j, over := range sizes {
			data := bytesOf(uint64(i*10+j), size)
			put(t, p, "a", bytesOf(1, over))
			info := put(t, p, "a", data)
			mustGet(t, p, "a", data)
			stat, err := p.Stat(t.Context(), "a")
			if err != nil || stat.Version != info.Version || stat.Size != uint64(size) || stat.Striped != (size > chunk) || stat.Sum != sumOf(data) {
				t.Fatalf("%d bytes over %d: %+v, %v", size, over, stat, err)
			}
			chunks := 0
			if size > chunk {
				chunks = (size + chunk - 1) / chunk
			}
			if left := f.names(wire.PiecesNamespace); len(left) != chunks {
				t.Fatalf("%d bytes over %d: %d pieces in the store, want %d", size, over, len(left), chunks)
			}
		}
	}
	if err := p.Remove(t.Context(), "a"); err != nil {
		t.Fatal(err)
	}
	_, _, err := p.Get(t.Context(), "a")
	wantError(t, err, ErrNotFound)
	if left := append(f.names(wire.PiecesNamespace), f.names("")...); len(left) > 0 {
		t.Errorf("left: %q", left)
	}
}

func TestConditions(t *testing.T) {
	t.Parallel()
	_, p := demo(t)
	for _, size := range []int{10, 3000, chunk + 10} {
		data := bytesOf(1, size)
		try := func(opt PutOptions) (Info, error) { return p.Put(t.Context(), "c", bytes.NewReader(data), opt) }
		_, err := try(PutOptions{IfExists: true})
		wantError(t, err, ErrNotFound)
		first, err := try(PutOptions{IfAbsent: true})
		wantError(t, err, nil)
		_, err = try(PutOptions{IfAbsent: true})
		wantError(t, err, ErrExists)
		second, err := try(PutOptions{IfVersion: &first.Version, Xattrs: map[string][]byte{"k": []byte("v")}})
		wantError(t, err, nil)
		_, err = try(PutOptions{IfVersion: &first.Version})
		wantError(t, err, ErrMismatch)
		_, err = try(PutOptions{IfExists: true})
		wantError(t, err, nil)
		if first.Version.Compare(second.Version) >= 0 {
			t.Errorf("versions %v, %v", first.Version, second.Version)
		}
		mustGet(t, p, "c", data)
		v, err := p.GetXattr(t.Context(), "c", "k")
		if err != nil || string(v) != "v" {
			t.Errorf("attribute %q, %v", v, err)
		}
		wantError(t, p.Remove(t.Context(), "c"), nil)
		wantError(t, p.Remove(t.Context(), "c"), ErrNotFound)
	}
}

func TestStepsAndAttributes(t *testing.T) {
	t.Parallel()
	_, p := demo(t)
	ctx := t.Context()
	_, err := p.Append(ctx, "log", []byte("one "))
	wantError(t, err, nil)
	_, err = p.Append(ctx, "log", []byte("two"))
	wantError(t, err, nil)
	_, err = p.WriteAt(ctx, "log", 1, []byte("NE"))
	wantError(t, err, nil)
	mustGet(t, p, "log", []byte("oNE two"))
	_, err = p.Truncate(ctx, "log", 3)
	wantError(t, err, nil)
	mustGet(t, p, "log", []byte("oNE"))
	_, err = p.Truncate(ctx, "none", 3)
	wantError(t, err, ErrNotFound)

	_, err = p.Apply(ctx, "log", new(Write).IsXattr("state", []byte("draft")).Append([]byte("!")))
	wantError(t, err, ErrMismatch)
	v, err := p.Apply(ctx, "log", new(Write).Append([]byte("!")).SetXattr("state", []byte("final")).SetOmap("k1", []byte("v1")))
	wantError(t, err, nil)
	_, err = p.Apply(ctx, "log", new(Write).IsVersion(v).IsXattr("state", []byte("final")).Append([]byte("?")))
	wantError(t, err, nil)
	mustGet(t, p, "log", []byte("oNE!?"))
	_, err = p.Apply(ctx, "log", new(Write).Absent().Append([]byte("?")))
	wantError(t, err, ErrExists)
	_, err = p.Apply(ctx, "new", new(Write).Absent().Append([]byte("?")))
	wantError(t, err, nil)
	_, err = p.Apply(ctx, "log", new(Write).SetXattr("zeph.kind", nil))
	wantError(t, err, ErrName)

	wantError(t, p.SetOmap(ctx, "log", map[string][]byte{"k3": []byte("v3"), "k2": []byte("v2"), "k4": nil}), nil)
	wantError(t, p.RemoveOmap(ctx, "log", "k2"), nil)
	var rows []string
	for row, err := range p.Omap(ctx, "log", "") {
		wantError(t, err, nil)
		rows = append(rows, row.Key+"="+string(row.Value))
	}
	if want := []string{"k1=v1", "k3=v3", "k4="}; !slices.Equal(rows, want) {
		t.Errorf("omap %q, want %q", rows, want)
	}
	attrs, err := p.Xattrs(ctx, "log")
	if err != nil || !slices.Equal(slices.Collect(maps.Keys(attrs)), []string{"state"}) {
		t.Errorf("attributes %q, %v", attrs, err)
	}
	wantError(t, p.RemoveXattr(ctx, "log", "state"), nil)
	_, err = p.GetXattr(ctx, "log", "state")
	wantError(t, err, ErrNotFound)
}

// TestState reads an object's state, then modifies and removes the object, each time on the condition that the state is
// unchanged.
func TestState(t *testing.T) {
	t.Parallel()
	_, p := demo(t)
	ctx := t.Context()
	_, err := p.State(ctx, "o")
	wantError(t, err, ErrNotFound)
	_, err = p.Apply(ctx, "o", new(Write).Remove())
	wantError(t, err, ErrNotFound)
	wantError(t, p.SetOmap(ctx, "o", map[string][]byte{"k1": nil, "k2": []byte("v2"), "k3": []byte("v3")}), nil)
	wantError(t, p.SetXattr(ctx, "o", "a", []byte("b")), nil)
	s, err := p.State(ctx, "o", OmapRange{After: "k1", Limit: 1}, OmapRange{}, OmapRange{After: "k3"})
	wantError(t, err, nil)
	want := fmt.Sprint([]OmapPage{{[]Row{{"k2", []byte("v2")}}, true}, {[]Row{{"k1", nil}, {"k2", []byte("v2")}}, true}, {}})
	if got := fmt.Sprint(s.Omap); got != want || string(s.Xattrs["a"]) != "b" {
		t.Errorf("the state is %s and %q, want %s", got, s.Xattrs, want)
	}
	changed, err := p.Apply(ctx, "o", new(Write).IsVersion(s.Version).SetOmap("k1", nil))
	wantError(t, err, nil)
	_, err = p.Apply(ctx, "o", new(Write).IsVersion(s.Version).Remove())
	wantError(t, err, ErrMismatch)
	if _, err = p.Apply(ctx, "o", new(Write).Remove().SetOmap("k1", nil)); err == nil {
		t.Error("a step after the removal was accepted")
	}
	_, err = p.Apply(ctx, "o", new(Write).IsVersion(changed).Remove())
	wantError(t, err, nil)
	_, err = p.Stat(ctx, "o")
	wantError(t, err, ErrNotFound)
	put(t, p, "big", bytesOf(3, chunk+7))
	_, err = p.Apply(ctx, "big", new(Write).Remove())
	wantError(t, err, ErrStriped)
}

// TestStripedRefuses checks that a striped object rejects partial writes with ErrStriped but accepts attributes.
func TestStripedRefuses(t *testing.T) {
	t.Parallel()
	_, p := demo(t)
	data := bytesOf(3, chunk+7)
	info := put(t, p, "big", data)
	_, err := p.Append(t.Context(), "big", []byte("x"))
	wantError(t, err, ErrStriped)
	_, err = p.WriteAt(t.Context(), "big", 0, []byte("x"))
	wantError(t, err, ErrStriped)
	wantError(t, p.SetXattr(t.Context(), "big", "k", []byte("v")), nil)
	_, err = p.Apply(t.Context(), "big", new(Write).IsVersion(info.Version).SetXattr("k", nil))
	wantError(t, err, ErrMismatch) // SetXattr changed the object's version
	mustGet(t, p, "big", data)
}

// TestForeignObjects operates on objects without a kind attribute, such as those created by clients that do not use
// this library.
func TestForeignObjects(t *testing.T) {
	t.Parallel()
	_, p := demo(t)
	_, _, err := p.write(t.Context(), "f", writeFull([]byte("abc")))
	wantError(t, err, nil)
	mustGet(t, p, "f", []byte("abc"))
	_, err = p.Append(t.Context(), "f", []byte("def"))
	wantError(t, err, nil)
	mustGet(t, p, "f", []byte("abcdef"))
	_, _, err = p.write(t.Context(), "g", writeFull(bytesOf(1, 9000)))
	wantError(t, err, nil)
	mustGet(t, p, "g", bytesOf(1, 9000))
	put(t, p, "g", bytesOf(2, 9000))
	mustGet(t, p, "g", bytesOf(2, 9000))
}

func TestReadAt(t *testing.T) {
	t.Parallel()
	_, p := demo(t)
	for _, size := range []int{1000, 2*chunk + 1000} {
		data := bytesOf(4, size)
		put(t, p, "r", data)
		for _, c := range []struct{ off, n int }{{0, 10}, {990, 10}, {990, 11}, {size - 5, 5}, {size - 5, 10}, {size, 1}, {size + 9, 1}, {chunk - 3, 6}, {5, size}} {
			buf := make([]byte, c.n)
			n, err := p.ReadAt(t.Context(), "r", buf, uint64(c.off))
			want := data[min(c.off, size):min(c.off+c.n, size)]
			if !bytes.Equal(buf[:n], want) || (err == io.EOF) != (n < c.n) || err != nil && err != io.EOF {
				t.Errorf("%d bytes at %d of %d: got %d, want %d, %v", c.n, c.off, size, n, len(want), err)
			}
			got, release, err := p.ReadChunk(t.Context(), "r", uint64(c.off), c.n)
			if want = want[:min(len(want), chunk-c.off%chunk)]; !bytes.Equal(got, want) || (err == io.EOF) != (len(want) == 0) {
				t.Errorf("chunk of %d bytes at %d of %d: got %d, want %d, %v", c.n, c.off, size, len(got), len(want), err)
			}
			if err == nil {
				release()
			}
		}
	}
}

func TestList(t *testing.T) {
	t.Parallel()
	f, p := demo(t)
	sizes := map[string]uint64{}
	for i := range 30 {
		name := strings.Repeat("x", i%5+1) + string(rune('a'+i))
		put(t, p, name, bytesOf(1, i))
		sizes[name] = uint64(i)
	}
	put(t, p, "big", bytesOf(1, chunk+1))
	sizes["big"] = chunk + 1
	inner, err := p.Namespace("inner")
	wantError(t, err, nil)
	put(t, inner, "elsewhere", nil)
	_, _, err = p.write(t.Context(), "void", all(setXattr(attrKind, []byte(kindVoid)), setXattr(attrNote+"x", nil)))
	wantError(t, err, nil)
	got := map[string]uint64{}
	for info, err := range p.List(t.Context(), ListOptions{}) {
		wantError(t, err, nil)
		got[info.Name] = info.Size
	}
	if !maps.Equal(got, sizes) {
		t.Errorf("listed %v, want %v; the store has %q", got, sizes, f.names(""))
	}
	for info, err := range p.List(t.Context(), ListOptions{Prefix: "xxx"}) {
		if err != nil || !strings.HasPrefix(info.Name, "xxx") {
			t.Errorf("%+v, %v", info, err)
		}
	}
	_, _, err = p.Get(t.Context(), "void")
	wantError(t, err, ErrNotFound)
}

// A follower monitor's map may not yet contain a newly created pool, so the client asks the leader before it reports
// that the pool does not exist.
func TestPoolUnknownToFollower(t *testing.T) {
	f := newFake(t)
	change := f.omap.Next(4)
	pool, _ := f.omap.Pool(1)
	pool.ID, pool.Name = 3, "new"
	change.Pools = append(change.Pools, pool)
	var err error
	f.unapplied, err = f.omap.Apply(change)
	wantError(t, err, nil)
	c := f.connect()
	if p, err := c.Pool(t.Context(), "new"); err != nil || p.ID() != pool.ID {
		t.Errorf("pool %d, %v", p.ID(), err)
	}
	_, err = c.Pool(t.Context(), "absent")
	wantError(t, err, ErrNoPool)
}

func TestCommands(t *testing.T) {
	t.Parallel()
	f := newFake(t)
	c := f.connect()
	a, err := c.MonCommand(t.Context(), "echo", Args{"json": `{"a": "in more than one part"}`})
	if err != nil || string(a.JSON) != `{"a": "in more than one part"}` || a.Text != "echoed" {
		t.Errorf("%+v, %v", a, err)
	}
	_, err = c.MonCommand(t.Context(), "frobnicate", nil)
	wantError(t, err, ErrDenied)
	_, err = c.Pool(t.Context(), "nix")
	wantError(t, err, ErrNoPool)
}

// TestUnknown checks that an unanswered write returns ErrUnknown, and an unanswered read returns ErrTimeout.
func TestUnknown(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		f, p := demo(t)
		f.mu.Lock()
		f.before = func(name string, body any) bool { return name != "x" }
		f.mu.Unlock()
		_, err := p.Put(t.Context(), "x", strings.NewReader("x"), PutOptions{})
		wantError(t, err, ErrUnknown)
		_, _, err = p.Get(t.Context(), "x")
		if !errors.Is(err, ErrTimeout) || errors.Is(err, ErrUnknown) {
			t.Errorf("get: %v", err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		defer cancel()
		_, err = p.Append(ctx, "x", []byte("x"))
		if !errors.Is(err, ErrUnknown) || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("append: %v", err)
		}
	})
}

// TestClosed checks that a closed client returns ErrUnknown only for a write that was in flight when the client was
// closed.
func TestClosed(t *testing.T) {
	t.Parallel()
	f, p := demo(t)
	sent := make(chan bool, 10)
	f.mu.Lock()
	f.before = func(name string, body any) bool { sent <- true; return false }
	f.mu.Unlock()
	read, written := make(chan error, 1), make(chan error, 1)
	go func() {
		_, err := p.ReadAt(t.Context(), "a", make([]byte, 1), 0)
		read <- err
	}()
	<-sent
	go func() {
		_, err := p.Append(t.Context(), "b", []byte("b"))
		written <- err
	}()
	<-sent
	p.c.Close()
	_, late := p.Append(t.Context(), "c", []byte("c"))
	for _, tt := range []struct {
		what    string
		err     error
		unknown bool
	}{{"read", <-read, false}, {"write", <-written, true}, {"write after Close", late, false}} {
		if !errors.Is(tt.err, ErrClosed) || errors.Is(tt.err, ErrUnknown) != tt.unknown {
			t.Errorf("%s: %v", tt.what, tt.err)
		}
	}
}

// TestReplacedWhileRead replaces a striped object during a read. The read restarts if the destination writer can
// discard what it has already received, and fails otherwise.
func TestReplacedWhileRead(t *testing.T) {
	t.Parallel()
	f, p := demo(t, func(c *Config) { c.Parallel = 1 })
	put(t, p, "a", bytesOf(1, 3*chunk))
	data := bytesOf(2, 2*chunk)
	var once sync.Once
	replace := func() { once.Do(func() { put(t, p, "a", data) }) }
	_, err := p.GetTo(t.Context(), "a", writer(replace))
	wantError(t, err, ErrChanged)

	once = sync.Once{}
	put(t, p, "a", bytesOf(1, 3*chunk))
	m := &restartableWriter{do: replace}
	if _, err := p.GetTo(t.Context(), "a", m); err != nil || !bytes.Equal(m.Bytes(), data) {
		t.Errorf("%d bytes, %v", m.Len(), err)
	}
	_ = f
}

type writer func()

func (w writer) Write(b []byte) (int, error) { w(); return len(b), nil }

type restartableWriter struct {
	buffer
	do func()
}

func (m *restartableWriter) Write(b []byte) (int, error) { m.do(); return m.buffer.Write(b) }

// TestCorruption checks that corrupt data causes ErrDamaged.
func TestCorruption(t *testing.T) {
	t.Parallel()
	f, p := demo(t)
	put(t, p, "small", bytesOf(1, 100))
	put(t, p, "big", bytesOf(1, chunk+100))
	f.mu.Lock()
	for _, o := range f.objects {
		if len(o.data) > 0 {
			o.data[50]++
		}
	}
	f.mu.Unlock()
	for _, name := range []string{"small", "big"} {
		_, _, err := p.Get(t.Context(), name)
		wantError(t, err, ErrDamaged)
	}
	for _, name := range f.names(wire.PiecesNamespace) {
		if strings.Contains(name, ".00000001.") {
			_, _, err := p.chunks().write(t.Context(), name, step(wire.StepRemove))
			wantError(t, err, nil)
		}
	}
	_, _, err := p.Get(t.Context(), "big")
	wantError(t, err, ErrDamaged)
}

// TestManyAtOnce puts and removes a large object many times concurrently. The final object must be the complete data of
// one of the puts, and no orphaned chunks may remain.
func TestManyAtOnce(t *testing.T) {
	t.Parallel()
	f, p := demo(t)
	var wg sync.WaitGroup
	sums := map[string]bool{}
	for i := range 6 {
		data := bytesOf(uint64(i+1), chunk+i*100+1)
		sums[sumOf(data)] = true
		wg.Go(func() {
			for {
				if _, err := p.Put(t.Context(), "a", bytes.NewReader(data), PutOptions{}); err == nil {
					return
				} else if !errors.Is(err, ErrMismatch) {
					t.Error(err)
					return
				}
			}
		})
	}
	wg.Go(func() {
		for range 5 {
			if err := p.Remove(t.Context(), "a"); err != nil && !errors.Is(err, ErrNotFound) && !errors.Is(err, ErrMismatch) {
				t.Error(err)
			}
		}
	})
	wg.Wait()
	_, info, err := p.Get(t.Context(), "a")
	if errors.Is(err, ErrNotFound) {
		return
	}
	if err != nil || !sums[info.Sum] || len(f.names(wire.PiecesNamespace)) != 2 {
		t.Errorf("%+v, %v, %d pieces", info, err, len(f.names(wire.PiecesNamespace)))
	}
}

// TestRealSizes uses the production chunk size, at which even an unstriped object may need several requests.
func TestRealSizes(t *testing.T) {
	t.Parallel()
	_, p := demo(t)
	p.c.chunk = PieceSize
	for i, size := range []int{blindBytes + 1, firstBytes, firstBytes + 1, PieceSize, PieceSize + 1, 300_000} {
		data := bytesOf(uint64(i), size)
		put(t, p, "a", data)
		mustGet(t, p, "a", data)
	}
	whole := bytesOf(9, firstBytes+2*PieceSize+5)
	_, _, err := p.write(t.Context(), "long", writeFull(whole))
	wantError(t, err, nil)
	mustGet(t, p, "long", whole)
}
