package workload

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"sync"
	"testing"

	_ "zeph/internal/test/testenv"
)

// counter is a Pool that counts the calls for each object. All objects have the given size.
type counter struct {
	size int

	mu    sync.Mutex
	calls map[string]int
}

func (c *counter) count(call string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.calls[call]++
	return nil
}

func (c *counter) Put(_ context.Context, name string, _ []byte) error { return c.count("put " + name) }
func (c *counter) Remove(_ context.Context, name string) error        { return c.count("remove " + name) }
func (c *counter) WriteAt(context.Context, string, []byte, int) error { return errors.ErrUnsupported }
func (c *counter) Get(_ context.Context, name string, _ []byte) (int, error) {
	return c.size, c.count("get " + name)
}

func serve(t *testing.T, j Job, p Pool) (r Result, err error) {
	in, _ := json.Marshal(j)
	var out bytes.Buffer
	if err := Serve(t.Context(), bytes.NewReader(in), &out, func(Job) (Pool, error) { return p, nil }); err != nil {
		return r, err
	}
	return r, json.Unmarshal(out.Bytes(), &r)
}

// A second read of an object would come from a cache, and a second write would not create it.
func TestEachObjectOnce(t *testing.T) {
	set := Objects{"o", 100, 8}
	for op, c := range map[Op]struct {
		call     string
		measured int
	}{ReadOnce: {"get ", 100}, Create: {"put ", 100}, Fill: {"put ", 0}, Remove: {"remove ", 0}} {
		p := &counter{size: 8, calls: map[string]int{}}
		r, err := serve(t, Job{Op: op, Objects: set, Size: 8, InFlight: 7, Seconds: 3600}, p)
		if err != nil || r.Ops != c.measured || len(p.calls) != set.Count {
			t.Errorf("%s: %d operations on %d objects: %v", op, r.Ops, len(p.calls), err)
		}
		for i := range set.Count {
			if n := p.calls[c.call+set.name(i)]; n != 1 {
				t.Errorf("%s: %d calls for %s", op, n, set.name(i))
			}
		}
	}
}

func TestFailures(t *testing.T) {
	for op, want := range map[Op]string{ReadOnce: "got 5 bytes, expected 8", "scan": `unknown operation "scan"`} {
		j := Job{Op: op, Objects: Objects{"o", 3, 8}, Size: 8, InFlight: 1, Seconds: 3600}
		if _, err := serve(t, j, &counter{size: 5, calls: map[string]int{}}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, expected %q", op, err, want)
		}
	}
}
