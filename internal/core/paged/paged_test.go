package paged

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// reader fetches one result from a cache.
type reader struct {
	Fetch
	client core.Peer
	pool   string
	result []byte // what the command returns for this reader
}

func newReader(gid wire.GID, pool string, content byte, size int) *reader {
	return &reader{client: core.Peer{GID: gid}, pool: pool, result: bytes.Repeat([]byte{content}, size)}
}

// request sends the next request, and returns the daemon's reply.
func (r *reader) request(c *Cache, now time.Duration) (Page, *wire.Error) {
	cmd := &wire.Command{Name: "pg ls", Args: r.Args([]wire.Setting{{Name: "pool", Value: r.pool}})}
	if IsLater(cmd) {
		return c.Later(now, r.client, cmd)
	}
	return c.First(now, r.client, cmd, r.result)
}

func (r *reader) step(c *Cache, now time.Duration) (isComplete bool, _ error) {
	page, err := r.request(c, now)
	if err != nil {
		return r.Add(nil, nil, err)
	}
	return r.Add(&wire.CommandReply{Size: page.Size, Checksum: page.Checksum}, page.Bulk, nil)
}

func (r *reader) start(t *testing.T, c *Cache, now time.Duration) {
	t.Helper()
	if isComplete, err := r.step(c, now); isComplete || err != nil {
		t.Fatalf("first page: complete %v, error %v", isComplete, err)
	}
}

func (r *reader) finish(c *Cache, now time.Duration) error {
	for {
		if isComplete, err := r.step(c, now); isComplete || err != nil {
			return err
		}
	}
}

// Many readers, of few clients and commands, take turns at a small cache. None may lose its result or get another's.
func TestInterleavedReaders(t *testing.T) {
	const limit, largest = 4 << 20, 3 * PageBytes
	random := rand.New(rand.NewPCG(1, 2))
	c := NewCache(limit)
	var readers []*reader
	for range 100 {
		size := []int{7, PageBytes, PageBytes + 1, 2 * PageBytes, largest}[random.IntN(5)]
		readers = append(readers, newReader(wire.GID(random.IntN(3)), strconv.Itoa(random.IntN(2)), byte(random.IntN(4)), size))
	}
	rejections := 0
	for len(readers) > 0 {
		i := random.IntN(len(readers))
		r := readers[i]
		switch isComplete, err := r.step(c, 0); {
		case errors.Is(err, wire.Busy):
			rejections++
		case err != nil:
			t.Fatal(err)
		case isComplete && !bytes.Equal(r.JSON, r.result):
			t.Fatalf("a reader got %d bytes that are not its result", len(r.JSON))
		case isComplete:
			readers = append(readers[:i], readers[i+1:]...)
		}
		if c.bytes > limit+largest+2*entryBytes {
			t.Fatalf("the cache holds %d bytes", c.bytes)
		}
	}
	if rejections == 0 {
		t.Error("the cache was never full")
	}
	c.Expire(keepFor)
	if c.bytes != 0 || len(c.entries) != 0 || len(c.results) != 0 {
		t.Errorf("after expiry: %d bytes, %d entries, %d results", c.bytes, len(c.entries), len(c.results))
	}
}

func TestEqualResultsAreStoredOnce(t *testing.T) {
	c := NewCache(4 * PageBytes)
	for gid := range wire.GID(100) {
		newReader(gid, "a", 'x', 2*PageBytes).start(t, c, 0)
	}
}

func TestAbandonedResultMakesRoom(t *testing.T) {
	c := NewCache(PageBytes)
	slow, next := newReader(1, "a", 'x', 3*PageBytes), newReader(2, "a", 'y', 3*PageBytes)
	slow.start(t, c, 0)
	if err := next.finish(c, idleAfter-1); !errors.Is(err, wire.Busy) {
		t.Errorf("while the first result is in use: %v", err)
	}
	if err := next.finish(c, idleAfter); err != nil {
		t.Errorf("once it is idle: %v", err)
	}
	if err := slow.finish(c, idleAfter); !errors.Is(err, ErrGone) {
		t.Errorf("the slow reader: %v", err)
	}
}

// The new leader has another result of the same size, for the same command of the same client.
func TestChangeOfLeader(t *testing.T) {
	first, second := newReader(1, "a", 'x', 2*PageBytes), newReader(1, "a", 'y', 2*PageBytes)
	first.start(t, NewCache(1<<30), 0)
	c := NewCache(1 << 30)
	second.start(t, c, 0)
	if _, err := first.request(c, 0); err == nil || err.Code != wire.Overtaken {
		t.Errorf("error %v, want %v", err, wire.Overtaken)
	}
	if err := second.finish(c, 0); err != nil {
		t.Error(err)
	}
}

func TestFirstPagesOfOneCommandDiffer(t *testing.T) {
	c, cmd := NewCache(1<<30), &wire.Command{Name: "pg ls"}
	a, b := new(result), new(result) // their hashes call for the same length
	taken := c.keyFor(core.Peer{}, cmd, a)
	c.entries[taken] = &entry{result: a}
	if c.keyFor(core.Peer{}, cmd, a) != taken || c.keyFor(core.Peer{}, cmd, b) == taken {
		t.Error("a result must keep its key, and share it with no other")
	}
}

func TestLastPageCanBeResent(t *testing.T) {
	c, r := NewCache(1<<30), newReader(1, "a", 'x', PageBytes+1)
	r.start(t, c, 0)
	for range 2 {
		if page, err := r.request(c, 0); err != nil || len(r.JSON)+len(page.Bulk) != len(r.result) {
			t.Errorf("%d bytes, %v", len(page.Bulk), err)
		}
	}
}

func TestForeignPagesAreNoticed(t *testing.T) {
	for name, tt := range map[string]struct {
		checksum, size uint64
		bulk           string
	}{"checksum": {1, 4, "cd"}, "size": {0, 5, "cde"}, "empty": {0, 4, ""}} {
		var f Fetch
		_, _ = f.Add(&wire.CommandReply{Size: 4, Checksum: tt.checksum}, []byte("ab"), nil)
		if _, err := f.Add(&wire.CommandReply{Size: tt.size}, []byte(tt.bulk), nil); !errors.Is(err, ErrGone) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
