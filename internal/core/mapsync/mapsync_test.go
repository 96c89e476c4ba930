package mapsync

import (
	"bytes"
	"errors"
	"math"
	"slices"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// steps returns the Steps (an encoded change and the resulting map) for epochs 1 to n, indexed by epoch. The map of
// epoch e has the timestamp 1000·e ms.
func steps(t *testing.T, fsid byte, n int) []Step {
	t.Helper()
	all := []Step{{Map: osdmap.New(osdmap.UUID{fsid}, 0)}}
	for e := 1; e <= n; e++ {
		c := all[e-1].Map.Next(osdmap.UnixMilli(1000 * e))
		b, errEncode := c.Encode()
		m, errApply := all[e-1].Map.Apply(c)
		if err := errors.Join(errEncode, errApply); err != nil {
			t.Fatal(err)
		}
		all = append(all, Step{b, m})
	}
	return all
}

// historyOf returns a history that starts with the map of the first step.
func historyOf(all []Step) *History {
	h := NewHistory(new(placement.Atlas), all[0].Map)
	for _, s := range all[1:] {
		h.Add(s)
	}
	return h
}

func changesOf(all []Step, epochs ...int) (changes [][]byte) {
	for _, e := range epochs {
		changes = append(changes, all[e].Change)
	}
	return changes
}

func encoded(t *testing.T, m *osdmap.Map) []byte {
	t.Helper()
	b, err := m.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// A History returns the map of each of its epochs, even after it has been trimmed, or encoded and decoded.
func TestHistory(t *testing.T) {
	t.Parallel()
	all := steps(t, 1, 200)
	same := func(h *History, from osdmap.Epoch) {
		t.Helper()
		for _, want := range all[from:] {
			e := want.Map.Epoch()
			if m, ok := h.MapAt(e); !ok || !bytes.Equal(encoded(t, m), encoded(t, want.Map)) || h.MadeAt(e) != want.Map.Modified() {
				t.Fatalf("from %d: epoch %d is missing or differs", from, e)
			}
		}
		for _, e := range []osdmap.Epoch{from - 1, 201} {
			if _, ok := h.MapAt(e); ok || h.MadeAt(e) != 0 {
				t.Errorf("from %d: epoch %d is there", from, e)
			}
		}
	}
	h := historyOf(all[1:])
	for _, e := range []osdmap.Epoch{1, 40, 65, 160, 200} {
		short, err := h.From(e)
		if err != nil {
			t.Fatal(err)
		}
		same(short, e)
	}
	same(h, 1)
	decoded, err := DecodeHistory(new(placement.Atlas), encoded(t, all[198].Map), changesOf(all, 199, 200))
	if err != nil {
		t.Fatal(err)
	}
	same(decoded, 198)
	if _, err := DecodeHistory(new(placement.Atlas), encoded(t, all[198].Map), changesOf(all, 200)); !errors.Is(err, osdmap.ErrEpochGap) {
		t.Errorf("a stored history with a gap: %v", err)
	}
}

func TestApply(t *testing.T) {
	t.Parallel()
	all, foreign := steps(t, 1, 8), steps(t, 2, 8)
	for _, tt := range []struct {
		name    string
		changes [][]byte // encoded changes to apply on top of the map of epoch 3
		want    []osdmap.Epoch
		err     error
	}{
		{"none", nil, nil, nil},
		{"the next ones", changesOf(all, 4, 5), []osdmap.Epoch{4, 5}, nil},
		{"known ones are skipped", changesOf(all, 2, 3, 4, 4, 5), []osdmap.Epoch{4, 5}, nil},
		{"a gap at the start", changesOf(all, 5, 6), nil, osdmap.ErrEpochGap},
		{"nothing is applied after a gap", changesOf(all, 4, 6, 5), []osdmap.Epoch{4}, osdmap.ErrEpochGap},
		{"unreadable", [][]byte{all[4].Change, {0xff}, all[5].Change}, []osdmap.Epoch{4}, ErrUnreadable},
		{"of another cluster", changesOf(foreign, 4), nil, osdmap.ErrWrongCluster},
	} {
		var got []osdmap.Epoch
		var last error
		for s, err := range Apply(new(placement.Atlas), all[3].Map, tt.changes) {
			if last = err; err == nil {
				got = append(got, s.Map.Epoch())
			}
		}
		if !slices.Equal(got, tt.want) || !errors.Is(last, tt.err) {
			t.Errorf("%s: epochs %v, %v; want %v, %v", tt.name, got, last, tt.want, tt.err)
		}
	}
}

func TestContinues(t *testing.T) {
	t.Parallel()
	all := steps(t, 1, 5)
	for _, tt := range []struct {
		name string
		push wire.Maps // message to apply on top of the map of epoch 3
		want bool
	}{
		{"the same history", wire.Maps{Changes: changesOf(all, 4), Made: 3000}, true},
		{"another history", wire.Maps{Changes: changesOf(all, 4), Made: 3001}, false},
		{"the sender does not know the time", wire.Maps{Changes: changesOf(all, 4)}, true},
		{"the time is of another epoch", wire.Maps{Changes: changesOf(all, 3, 4), Made: 2000}, true},
		{"no changes", wire.Maps{Made: 3001}, true},
	} {
		if got := Continues(new(placement.Atlas), all[3].Map, &tt.push); got != tt.want {
			t.Errorf("%s: %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestAnswerWithChanges(t *testing.T) {
	t.Parallel()
	all := steps(t, 1, 8)
	h := historyOf(all[4:])
	for _, tt := range []struct {
		name    string
		after   osdmap.Epoch
		limit   int
		want    []int
		made    osdmap.UnixMilli
		trimmed bool
	}{
		{"all that are kept", 4, 0, []int{5, 6, 7, 8}, 4000, false},
		{"at most MaxChanges", 5, 2, []int{6, 7}, 5000, false},
		{"the requester is current", 8, 0, nil, 8000, false},
		{"the requester is ahead", 9, 0, nil, 0, false},
		{"the next change was trimmed", 3, 0, nil, 0, true},
		{"the requester has no map", 0, 0, nil, 0, true},
	} {
		s := Server{MaxChanges: tt.limit}
		r, bulk, err := s.Answer(h, &wire.GetMaps{After: tt.after})
		if err != nil || bulk != nil || r.Oldest != 5 || r.Newest != 8 {
			t.Fatalf("%s: %+v, %d bytes, %v", tt.name, r, len(bulk), err)
		}
		if !slices.EqualFunc(r.Changes, changesOf(all, tt.want...), bytes.Equal) || r.Made != tt.made || Trimmed(r, tt.after) != tt.trimmed {
			t.Errorf("%s: %d changes, made at %d, trimmed: %v", tt.name, len(r.Changes), r.Made, Trimmed(r, tt.after))
		}
		if push := s.Push(h, tt.after); (push == nil) != (tt.want == nil) || push != nil && (len(push.Changes) != len(tt.want) || push.Made != tt.made) {
			t.Errorf("%s: pushes %+v", tt.name, push)
		}
	}
	if r, _, _ := new(Server).Answer(h, &wire.GetMaps{After: math.MaxUint32}); len(r.Changes) > 0 {
		t.Errorf("%d changes after the highest epoch", len(r.Changes))
	}
}

// A message carries at most MaxBytes of encoded map changes, unless a single change exceeds that limit.
func TestChangesFitIntoMessage(t *testing.T) {
	t.Parallel()
	all := steps(t, 1, 5)
	for e, size := range map[int]int{2: MaxBytes / 3, 3: MaxBytes / 3, 4: MaxBytes + 1} {
		all[e].Change = make([]byte, size)
	}
	for after, want := range map[osdmap.Epoch]int{1: 2, 3: 1, 4: 1} {
		if got := new(Server).changesAfter(historyOf(all[1:]), after); len(got) != want {
			t.Errorf("after epoch %d: %d changes, want %d", after, len(got), want)
		}
	}
}

func TestLargeChangesAreNotPushed(t *testing.T) {
	t.Parallel()
	all := steps(t, 1, 3)
	all[3].Change = make([]byte, maxPushed)
	for has, want := range map[osdmap.Epoch]int{1: 0, 2: 1} {
		if push := new(Server).Push(historyOf(all[1:]), has); len(push.Changes) != want || push.Newest != 3 {
			t.Errorf("after epoch %d: %d changes up to epoch %d, want %d up to 3", has, len(push.Changes), push.Newest, want)
		}
	}
}

// When a follower fetches the newest map in several parts, all parts come from one epoch, even if a newer epoch is
// committed during the transfer.
func TestWholeMapInParts(t *testing.T) {
	t.Parallel()
	all := steps(t, 1, 4)
	h, large := historyOf(all[1:4]), bytes.Repeat([]byte("map"), MaxBytes-1)
	s := Server{epoch: 3, encoded: large}
	var f Follower
	var got []byte
	requests := 0
	for f.BeginWhole(0); f.FetchesWhole(); requests++ {
		r, part, refusal := s.Answer(h, f.Request(0, 0))
		if refusal != nil {
			t.Fatal(refusal)
		}
		var err error
		if got, err = f.AddPart(r, part); err != nil {
			t.Fatal(err)
		}
		if requests == 0 {
			h.Add(all[4])
		}
	}
	if requests != 3 || !bytes.Equal(got, large) {
		t.Errorf("%d bytes in %d requests, want %d in 3", len(got), requests, len(large))
	}
	if ask := f.Request(3, 7); *ask != (wire.GetMaps{After: 3, Mons: 7}) {
		t.Errorf("the request after the whole map: %+v", ask)
	}
	if _, part, err := s.Answer(h, &wire.GetMaps{Whole: true, Epoch: 2}); err != nil || !bytes.Equal(part, encoded(t, all[2].Map)) {
		t.Errorf("an older map: %d bytes, %v", len(part), err)
	}
	if _, part, err := s.Answer(h, &wire.GetMaps{Whole: true, Offset: math.MaxUint64}); err != nil || len(part) > 0 {
		t.Errorf("an offset after the end: %d bytes, %v", len(part), err)
	}
	if _, _, err := s.Answer(h, &wire.GetMaps{Whole: true, Epoch: 5}); err == nil || err.Code != wire.NotFound {
		t.Errorf("a map that is not kept: %v", err)
	}
}

func TestPartsThatDoNotFit(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name  string
		reply wire.GetMapsReply
		part  string
	}{
		{"another epoch", wire.GetMapsReply{Epoch: 4, Size: 9}, "abc"},
		{"an empty part", wire.GetMapsReply{Epoch: 3, Size: 9}, ""},
		{"more than the size", wire.GetMapsReply{Epoch: 3, Size: 2}, "abc"},
		{"larger than any map", wire.GetMapsReply{Epoch: 3, Size: osdmap.MaxEncodedBytes + 1}, "abc"},
	} {
		var f Follower
		f.BeginWhole(3)
		if b, err := f.AddPart(&tt.reply, []byte(tt.part)); b != nil || err == nil || f.FetchesWhole() {
			t.Errorf("%s: %q, %v, still fetching: %v", tt.name, b, err, f.FetchesWhole())
		}
	}
}

// An epoch that a peer has announced is forgotten only after several consecutive attempts to fetch it have failed.
func TestFalseEpochIsForgotten(t *testing.T) {
	t.Parallel()
	var f Follower
	f.Mention(99)
	f.Mention(7)
	f.Miss(5, 2)
	f.Hit()
	if f.Miss(5, 2) || f.Mentioned() != 99 {
		t.Errorf("after one miss in a row: %d", f.Mentioned())
	}
	if !f.Miss(5, 2) || f.Mentioned() != 5 {
		t.Errorf("after two misses in a row: %d", f.Mentioned())
	}
}
