package bucket

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// TestCrashes runs a sequence of puts, uploads and removals repeatedly, crashing the gateway at a different outgoing
// message each time. Afterwards each object must reflect either the last acknowledged step or the next one, and another
// gateway must remove the unreferenced data.
func TestCrashes(t *testing.T) {
	t.Parallel()
	for name, dataPool := range map[string]string{"one pool": "", "data pool": "data"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bubble.Test(t, func(t *testing.T) { testCrashes(t, dataPool) })
		})
	}
}

func testCrashes(t *testing.T, dataPool string) {
	cluster := zephtest.Start(t, 1, 1)
	if dataPool != "" {
		cluster.Pool(dataPool)
	}
	s, err := open(t.Context(), Config{Pool: cluster.Pool("s3"), DataPool: dataPool, Shards: 2, Grace: time.Millisecond}, quick)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	want(t, "create", s.Create(t.Context(), Bucket{Name: "b"}), nil)
	last := map[string]int{} // maps each key to its last acknowledged step
	for at := 1; ; at++ {
		key := fmt.Sprint("key", at)
		last[key] = crashAt(t, cluster, at, key)
		if last[key] == len(crashSteps) {
			break
		}
	}
	t.Logf("%d crashes", len(last)-1)
	for key, step := range last {
		got := get(t, s, key, "")
		if got != contentAfter(step) && got != contentAfter(step+1) {
			t.Errorf("%s has %.20q after step %d", key, got, step)
		}
	}
	waitClean(t, s)
}

// crashSteps lists the operations that a gateway executes until it crashes, each with the object's resulting content.
var crashSteps = []crashStep{
	putStep(large("one")),
	putStep(large("two")),
	putStep("one"), // inline
	putStep("two"),
	{"two", func(ctx context.Context, s *Store, key string, u *Upload, p *Part) error {
		begun, err := s.Begin(ctx, "b", Object{Key: key})
		if err == nil {
			*u = *begun
		}
		return err
	}},
	{"two", func(ctx context.Context, s *Store, key string, u *Upload, p *Part) (err error) {
		*p, err = s.PutPart(ctx, "b", key, u.ID, Part{Number: 1}, strings.NewReader("three"), nil)
		return err
	}},
	{"three", func(ctx context.Context, s *Store, key string, u *Upload, p *Part) error {
		_, err := s.Complete(ctx, "b", key, u.ID, []Part{*p}, Conditions{}, nil)
		return err
	}},
	{ErrNoKey.Error(), func(ctx context.Context, s *Store, key string, u *Upload, p *Part) error {
		_, err := s.Delete(ctx, "b", key, "", Conditions{})
		return err
	}},
}

type crashStep struct {
	content string
	do      func(ctx context.Context, s *Store, key string, u *Upload, p *Part) error
}

func putStep(content string) crashStep {
	return crashStep{content, func(ctx context.Context, s *Store, key string, u *Upload, p *Part) error {
		_, err := s.Put(ctx, "b", Object{Key: key}, strings.NewReader(content), Conditions{}, nil)
		return err
	}}
}

// contentAfter returns the content of an object after a number of steps.
func contentAfter(steps int) string {
	if steps == 0 {
		return ErrNoKey.Error()
	}
	return crashSteps[min(steps, len(crashSteps))-1].content
}

// crashAt runs crashSteps through a gateway that crashes while sending message number "at". It returns how many steps
// were acknowledged.
func crashAt(t *testing.T, cluster *zephtest.Cluster, at int, key string) (answered int) {
	t.Helper()
	cut := &cutter{Transport: cluster.Transport(), left: -1}
	c, err := client.Connect(t.Context(), client.Config{Cluster: cluster.File(), Transport: cut})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	pool, err := c.Pool(t.Context(), "s3")
	if err != nil {
		t.Fatal(err)
	}
	s := openQuick(t, pool)
	defer func() { // simulate a crash: skip Close, which would clean up
		s.stop()
		s.work.Wait()
	}()
	cut.start(at, func() { c.Close() })
	var u Upload
	var p Part
	for _, step := range crashSteps {
		if err := step.do(t.Context(), s, key, &u, &p); err != nil {
			if !cut.isCut() {
				t.Fatalf("crash %d: %v", at, err)
			}
			return answered
		}
		answered++
	}
	return answered
}

// cutter is a transport that fails permanently after a number of writes.
type cutter struct {
	messenger.Transport
	mu    sync.Mutex
	left  int // writes left before the failure; negative until start is called
	crash func()
}

// start arms the transport to fail, and to call crash, at the nth write from now.
func (c *cutter) start(n int, crash func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.left, c.crash = n, crash
}

func (c *cutter) isCut() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.left == 0
}

// write counts a write, and reports whether the transport should let it through.
func (c *cutter) write() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.left > 0 {
		if c.left--; c.left == 0 {
			go c.crash()
		}
	}
	return c.left != 0
}

func (c *cutter) Dial(ctx context.Context, endpoint string, p messenger.Pattern) (messenger.Conn, error) {
	conn, err := c.Transport.Dial(ctx, endpoint, p)
	if err != nil {
		return nil, err
	}
	return &cutConn{conn, c}, nil
}

type cutConn struct {
	messenger.Conn
	cutter *cutter
}

func (c *cutConn) Writev(bufs [][]byte, wait bool) (int, error) {
	if !c.cutter.write() {
		return 0, errors.New("the gateway has crashed")
	}
	return c.Conn.Writev(bufs, wait)
}

// TestSweptTooEarly pauses a gateway between writing an object's data and its index entry, for so long that another
// gateway declares it dead and removes the data. The put must then fail.
func TestSweptTooEarly(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		pool := zephtest.Start(t, 1, 1).Pool("s3")
		slow, err := open(t.Context(), Config{Pool: pool, Shards: 1}, times{beat: time.Hour, dead: quick.dead})
		want(t, "open", err, nil)
		defer slow.Close()
		slow.shardInline = 0 // disable inlining, because only separate data objects can be swept
		want(t, "create", slow.Create(t.Context(), Bucket{Name: "b"}), nil)
		s := openQuick(t, pool)
		defer s.Close()
		_, err = slow.Put(t.Context(), "b", Object{Key: "a"}, strings.NewReader("x"), Conditions{}, func(*Object) error {
			waitClean(t, s)
			return slow.run.beat(t.Context()) // the paused gateway heartbeats again, but its data is already gone
		})
		if err == nil {
			t.Errorf("a put whose data were removed has succeeded, and the object has %q", get(t, s, "a", ""))
		}
		_, err = slow.Put(t.Context(), "b", Object{Key: "a"}, strings.NewReader("x"), Conditions{}, nil)
		want(t, "another put", err, nil)
		if got := get(t, s, "a", ""); got != "x" {
			t.Errorf("the object has %q", got)
		}
	})
}

// TestUploadWhileOSDDies kills an OSD during a multipart upload. The completed object must contain the data of all
// parts.
func TestUploadWhileOSDDies(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		cluster := zephtest.Start(t, 1, 3)
		s := openQuick(t, cluster.Pool("s3"))
		defer s.Close()
		ctx := t.Context()
		want(t, "create", s.Create(ctx, Bucket{Name: "b"}), nil)
		u, err := s.Begin(ctx, "b", Object{Key: "a"})
		if err != nil {
			t.Fatal(err)
		}
		sum := sha256.New()
		parts := make([]Part, 4)
		var all sync.WaitGroup
		for i := range parts {
			body := bytes.Repeat([]byte{byte(i), 1, 2, 3, 5, 8}, testPart/6+i+1)
			sum.Write(body)
			all.Go(func() {
				var err error
				if parts[i], err = s.PutPart(ctx, "b", "a", u.ID, Part{Number: i + 1}, bytes.NewReader(body), nil); err != nil {
					t.Error(err)
				}
			})
		}
		cluster.Kill("osd.1")
		all.Wait()
		if _, err := s.Complete(ctx, "b", "a", u.ID, parts, Conditions{}, nil); err != nil {
			t.Fatal(err)
		}
		o, err := s.Head(ctx, "b", "a", "")
		if err != nil {
			t.Fatal(err)
		}
		if got := sha256.Sum256(read(t, s, o, 0, o.Size)); !bytes.Equal(got[:], sum.Sum(nil)) {
			t.Error("the object has other bytes than its parts")
		}
	})
}

// TestUploadAfterCrash resumes a multipart upload on a second gateway, after that gateway has cleaned up what the
// crashed first gateway left behind.
func TestUploadAfterCrash(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		pool := zephtest.Start(t, 1, 1).Pool("s3")
		ctx := t.Context()
		first := openQuick(t, pool)
		want(t, "create", first.Create(ctx, Bucket{Name: "b"}), nil)
		u, err := first.Begin(ctx, "b", Object{Key: "a"})
		want(t, "begin", err, nil)
		body := strings.Repeat("x", testPart)
		p1, err := first.PutPart(ctx, "b", "a", u.ID, Part{Number: 1}, strings.NewReader(body), nil)
		want(t, "put a part", err, nil)
		first.stop() // simulate a crash: skip Close, which would clean up
		first.work.Wait()

		s := openQuick(t, pool)
		defer s.Close()
		wait(t, "the end of the first run", func() bool {
			_, err := pool.GetOmap(ctx, runsObject, rowRun+first.run.id)
			return errors.Is(err, client.ErrNotFound)
		})
		p2, err := s.PutPart(ctx, "b", "a", u.ID, Part{Number: 2}, strings.NewReader("y"), nil)
		want(t, "put another part", err, nil)
		_, err = s.Complete(ctx, "b", "a", u.ID, []Part{p1, p2}, Conditions{}, nil)
		want(t, "complete", err, nil)
		waitClean(t, s)
		if got := get(t, s, "a", ""); got != body+"y" {
			t.Errorf("the object has %d bytes", len(got))
		}
	})
}
