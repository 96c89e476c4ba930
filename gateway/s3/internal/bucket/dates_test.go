package bucket

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"zeph/gateway/s3/internal/clock"
)

const decade = 3650 * 24 * time.Hour

// TestDates overwrites a key while the clock jumps, and checks each version against the dates of all earlier ones.
func TestDates(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	skews := []time.Duration{0, 0, 0, 3 * time.Second, 10 * time.Minute, decade}
	for range 100 {
		now := time.Unix(1_800_000_000, 0).UTC()
		var previous *Object
		var shown []time.Time
		for range 30 {
			now = now.Add(time.Duration(random.IntN(1500)) * time.Millisecond)
			at := now.Add(skews[random.IntN(len(skews))])
			o := &Object{}
			o.date(at, now, previous)
			outOfOrder := previous != nil && !o.Modified.After(previous.Modified)
			if outOfOrder || !o.Written().Equal(at) || len(o.dates().Replaced) > maxRanges {
				t.Fatalf("a write at %v has %v and %s", at, o.Modified, o.Extra)
			}
			for _, date := range shown {
				if date.Unix() >= at.Unix() && !o.MayHaveReplaced(date) {
					t.Fatalf("a write at %v counts as unmodified since %v: %s", at, date, o.Extra)
				}
			}
			previous, shown = o, append(shown, at)
		}
	}
}

// TestOwnDate checks that a version's own date identifies it, unless earlier content has the same one.
func TestOwnDate(t *testing.T) {
	t.Parallel()
	now := time.Unix(1_800_000_000, 0)
	for _, later := range []time.Duration{-time.Second, 0, time.Second, decade} {
		var o Object
		o.date(now, now, &Object{Modified: now.Add(later)})
		if o.MayHaveReplaced(now) != (later == 0) {
			t.Errorf("after content that is dated %v later, the version has %s", later, o.Extra)
		}
	}
}

// testMisdated checks that what a gateway left behind while its clock was ahead neither wins nor stays.
func testMisdated(t *testing.T, s *Store) {
	ctx, future := t.Context(), time.Now().Add(decade)
	b, err := s.space(ctx, "b")
	want(t, "space", err, nil)
	u, err := s.Begin(ctx, "b", Object{Key: "a"})
	want(t, "begin", err, nil)
	first, err := s.PutPart(ctx, "b", "a", u.ID, Part{Number: 1}, strings.NewReader("first"), nil)
	want(t, "first part", err, nil)
	first.Modified = future
	entry, err := json.Marshal(first)
	want(t, "encode", err, nil)
	want(t, "misdate the part", b.pool.SetOmap(ctx, u.Data, map[string][]byte{partRow(&first): entry}), nil)
	second, err := s.PutPart(ctx, "b", "a", u.ID, Part{Number: 1}, strings.NewReader("second"), nil)
	want(t, "second part", err, nil)
	_, err = s.Complete(ctx, "b", "a", u.ID, []Part{second}, Conditions{}, nil)
	want(t, "complete", err, nil)

	o := put(t, s, "garbage", large("x"))
	want(t, "misdate garbage", b.change(ctx, o.Key, func(v *versions) error {
		v.rows.Set(kindCurrent, "", nil)
		return v.discardData(garbage{Data: o.Data, After: future})
	}), nil)
	s.cleaner.expect("b", time.Now())
	waitClean(t, s)

	unsynced := newStore(s.cfg, quick)
	expired := &Object{Extra: map[string][]byte{ExtraRetention: []byte(`{"RetainUntilDate":"1999-01-01T00:00:00Z"}`)}}
	want(t, "an expired lock", s.CheckUnlocked(expired, false), nil)
	want(t, "an expired lock without the cluster's time", unsynced.CheckUnlocked(expired, false), clock.ErrUnknown)

	cfg := s.cfg
	cfg.Clock = clock.Func(func() time.Time { return time.Unix(0, 0) })
	behind, err := open(ctx, cfg, quick)
	if err != nil {
		t.Fatal(err)
	}
	defer behind.Close()
	wait(t, "a gateway in 1970 to count as running", func() bool {
		all, err := Gateways(ctx, cfg.Pool)
		return err == nil && len(all) == 2
	})
}
