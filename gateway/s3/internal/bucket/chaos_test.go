package bucket

import (
	"bytes"
	"context"
	"crypto/md5"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"zeph/gateway/s3/internal/clock"
	"zeph/pkg/client"
	"zeph/zephtest"
)

var soak = flag.Duration("soak", time.Second, "duration of TestChaos")

// TestChaos crashes gateways and kills OSDs while objects are put, uploaded in parts and removed, and while the
// gateways' clocks jump by years. Afterwards each object must reflect the last acknowledged request, or a later request
// that got no response, and must not be dated before the test. No orphaned data may remain in the cluster.
func TestChaos(t *testing.T) {
	t.Parallel()
	started := time.Now()
	cluster := zephtest.Start(t, 1, 3)
	s := openQuick(t, cluster.Pool("s3"))
	defer s.Close()
	want(t, "create", s.Create(t.Context(), Bucket{Name: "b"}), nil)
	cluster.Command(nil, "health mute", client.Args{"code": "S3_CLOCK_SKEW", "sticky": "true"})
	ctx, cancel := context.WithTimeout(t.Context(), *soak)
	defer cancel()
	users := make([]*chaosUser, 3)
	var all sync.WaitGroup
	for i := range users {
		users[i] = &chaosUser{name: fmt.Sprint("user", i), possible: map[string][]string{}}
		all.Go(func() {
			for ctx.Err() == nil {
				if err := users[i].run(ctx, cluster); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	for i := 0; ctx.Err() == nil; i++ {
		osd := fmt.Sprint("osd.", i%3)
		cluster.Kill(osd)
		time.Sleep(*soak / 10)
		cluster.Restart(osd)
		cluster.WaitHealthy()
	}
	all.Wait()
	answers := 0
	for _, u := range users {
		answers += u.answers
		for _, key := range slices.Sorted(maps.Keys(u.possible)) {
			if got := get(t, s, key, ""); !slices.Contains(u.possible[key], got) {
				t.Errorf("%s has %.20q, and may have %.20q", key, got, u.possible[key])
			}
			if o, err := s.Head(t.Context(), "b", key, ""); err == nil && o.Written().Before(started.Add(-time.Minute)) {
				t.Errorf("%s is dated %v", key, o.Written())
			}
		}
	}
	waitClean(t, s)
	t.Logf("%d answers", answers)
}

// chaosUser stores and removes objects that no other user changes.
type chaosUser struct {
	name     string
	possible map[string][]string // maps each key to the contents that its object may have
	answers  int
}

// run sends requests through a new gateway until that gateway crashes.
func (u *chaosUser) run(ctx context.Context, cluster *zephtest.Cluster) error {
	cut := &cutter{Transport: cluster.Transport(), left: -1}
	c, err := client.Connect(context.Background(), client.Config{Cluster: cluster.File(), Transport: cut})
	if err != nil {
		return err
	}
	defer c.Close()
	pool, err := c.Pool(context.Background(), "s3")
	if err != nil {
		return err
	}
	cfg := Config{Pool: pool, Grace: time.Millisecond, Clock: clock.Func(jumpingClock)}
	s, err := open(context.Background(), cfg, quick)
	if err != nil {
		return err
	}
	defer func() { // simulate a crash: skip Close, which would clean up
		s.stop()
		s.work.Wait()
	}()
	s.minPart = 1
	cut.start(50+rand.IntN(500), func() { c.Close() })
	for ctx.Err() == nil && !cut.isCut() {
		key := fmt.Sprint(u.name, "/", rand.IntN(4))
		text := strings.Repeat(randomText(10), 1+rand.IntN(maxInline/5)) // half of them fit inline
		if rand.IntN(4) == 0 {
			text = ErrNoKey.Error()
		}
		if len(u.possible[key]) == 0 {
			u.possible[key] = []string{ErrNoKey.Error()}
		}
		u.possible[key] = append(u.possible[key], text)
		if err := change(s, key, text); errors.Is(err, ErrPart) {
			return fmt.Errorf("the earlier upload of a part has won: %w", err)
		} else if err == nil {
			u.possible[key] = []string{text}
			u.answers++
		}
	}
	return nil
}

// jumpingClock is a clock that is right, minutes ahead, or years off, at random.
func jumpingClock() time.Time {
	skews := []time.Duration{0, 10 * time.Minute, decade, -5 * decade}
	return time.Now().Add(skews[rand.N(len(skews))])
}

// change sets an object's content to text, choosing randomly between a put and a multipart upload. If text is the
// message of ErrNoKey, it deletes the object instead.
func change(s *Store, key, text string) error {
	ctx := context.Background()
	if text == ErrNoKey.Error() {
		_, err := s.Delete(ctx, "b", key, "", Conditions{})
		return err
	}
	if rand.IntN(2) == 0 {
		o, err := s.Put(ctx, "b", Object{Key: key}, strings.NewReader(text), Conditions{}, nil)
		if sum := fmt.Sprintf("%x", md5.Sum([]byte(text))); err == nil && o.ETag != sum {
			err = fmt.Errorf("the ETag is %s, not %s", o.ETag, sum)
		}
		return err
	}
	up, err := s.Begin(ctx, "b", Object{Key: key})
	if err != nil {
		return err
	}
	half := len(text) / 2
	var parts []Part
	for i, body := range []string{text[:half], text[half:]} {
		_, err := s.PutPart(ctx, "b", key, up.ID, Part{Number: i + 1}, strings.NewReader("replaced"), nil)
		if err != nil {
			return err
		}
		p, err := s.PutPart(ctx, "b", key, up.ID, Part{Number: i + 1}, bytes.NewReader([]byte(body)), nil)
		if err != nil {
			return err
		}
		parts = append(parts, p)
	}
	_, err = s.Complete(ctx, "b", key, up.ID, parts, Conditions{}, nil)
	return err
}
