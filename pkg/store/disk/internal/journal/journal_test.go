package journal

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"zeph/internal/disk/blockio"
	"zeph/internal/disk/blockio/powerloss"
)

// small is a configuration with tiny segments, so that the tests span many of them.
var small = Config{ID: 42, Segment: 16 << 10, Largest: 64 << 10}

func create(t testing.TB, cfg Config) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "journal")
	if err := Create(dir, cfg); err != nil {
		t.Fatal(err)
	}
	return dir
}

// reopen opens a journal, and returns the batches that it replays.
func reopen(t testing.TB, dir string, cfg Config, covered uint64) (*Journal, []string) {
	t.Helper()
	var bodies []string
	j, err := Open(dir, cfg, covered, func(body []byte) error {
		bodies = append(bodies, string(body))
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return j, bodies
}

func add(t testing.TB, j *Journal, body string) {
	t.Helper()
	if err := j.Append(append(j.Begin(), body...)); err != nil {
		t.Fatal(err)
	}
}

// batch returns the body of a batch, which is derived from its number.
func batch(n uint64) string {
	r := rand.New(rand.NewPCG(n, 0))
	length := r.IntN(3000)
	if r.IntN(20) == 0 {
		length = r.IntN(100_000)
	}
	return fmt.Sprint(n, " ") + string(bytes.Repeat([]byte{byte(n)}, length))
}

// TestReopen appends, trims and reopens at random. Each time the journal must replay the batches that are not covered
// by a checkpoint, and reuse its segments.
func TestReopen(t *testing.T) {
	draw := rand.New(rand.NewPCG(1, 1))
	dir := create(t, small)
	j, _ := reopen(t, dir, small, 0)
	covered := uint64(0)
	for range 1500 {
		switch draw.IntN(40) {
		case 0:
			covered += uint64(draw.IntN(int(j.Last()-covered) + 1))
			j.Trim(covered)
		case 1:
			last := j.Last()
			if err := j.Close(); err != nil {
				t.Fatal(err)
			}
			var got []string
			j, got = reopen(t, dir, small, covered)
			want := []string(nil)
			for n := covered + 1; n <= last; n++ {
				want = append(want, batch(n))
			}
			if !slices.Equal(got, want) || j.Last() != last {
				t.Fatalf("replayed %d batches up to %d, want %d up to %d", len(got), j.Last(), len(want), last)
			}
		default:
			add(t, j, batch(j.Last()+1))
		}
	}
	if size := j.Size(); size > 4<<20 {
		t.Errorf("%d batches take %d bytes: are segments used again?", j.Last(), size)
	}
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestPowerLoss cuts the power after each write, and again after the journal is reopened. No batch whose Append has
// returned may be lost.
func TestPowerLoss(t *testing.T) {
	draw := rand.New(rand.NewPCG(2, 2))
	dir := create(t, small)
	cfg, recording := small, powerloss.New(dir)
	if err := recording.Begin(); err != nil {
		t.Fatal(err)
	}
	first := recording.Len()
	cfg.Recorder = recording
	j, _ := reopen(t, dir, cfg, 0)
	covered := map[int]uint64{0: 0} // last checkpointed batch, keyed by I/O event index
	for n := uint64(1); n <= 60; n++ {
		add(t, j, batch(n))
		recording.Mark(n)
		if n%20 == 0 {
			j.Trim(n - 10)
			covered[recording.Len()] = n - 10
		}
	}
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	upTo := uint64(0)
	for at := first; at <= recording.Len(); at++ {
		upTo = max(upTo, covered[at])
		left := t.TempDir()
		acked, err := recording.Leave(left, at, draw)
		if err != nil {
			t.Fatal(err)
		}
		for range 2 { // reopen twice, to check that a batch appended after recovery survives too
			j, got := reopen(t, left, small, upTo)
			if j.Last() < acked || j.Last() > acked+1 || uint64(len(got)) != j.Last()-upTo {
				t.Fatalf("event %d: batch %d was durable, the journal has %d to %d", at, acked, upTo+1, j.Last())
			}
			for i, body := range got {
				if body != batch(upTo+1+uint64(i)) {
					t.Fatalf("event %d: batch %d is different", at, upTo+1+uint64(i))
				}
			}
			add(t, j, batch(j.Last()+1))
			acked = j.Last()
			if err := j.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestCorruption corrupts one byte of each batch in turn. If durable batches follow the corrupt one, the journal must fail
// to open. Only corruption in the last batch is treated as a torn write.
func TestCorruption(t *testing.T) {
	dir := create(t, small)
	j, _ := reopen(t, dir, small, 0)
	type place struct {
		name string
		at   int64
	}
	var places []place
	for n := uint64(1); n <= 30; n++ {
		body := batch(n)
		add(t, j, body)
		length := aligned(headerBytes + len(body))
		places = append(places, place{j.used[len(j.used)-1].file.Name(), j.off - int64(length) + int64(n)%int64(headerBytes+len(body))})
	}
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	flip := func(p place) {
		f, err := os.OpenFile(p.name, os.O_RDWR, 0)
		if err != nil {
			t.Fatal(err)
		}
		var b [1]byte
		_, err = f.ReadAt(b[:], p.at)
		b[0] ^= 4
		_, writeErr := f.WriteAt(b[:], p.at)
		if err := errors.Join(err, writeErr, f.Close()); err != nil {
			t.Fatal(err)
		}
	}
	for i, p := range places {
		flip(p)
		j, err := Open(dir, small, 0, func([]byte) error { return nil })
		if i+1 < len(places) && !errors.Is(err, ErrDamaged) {
			t.Errorf("batch %d is damaged: %v", i+1, err)
		} else if i+1 == len(places) && (err != nil || j.Last() != uint64(i)) {
			t.Errorf("the last batch is damaged: %v", err)
		}
		if err == nil {
			_ = j.Close()
		}
		flip(p)
	}
	// corruption in checkpointed batches is harmless
	for _, tt := range []struct{ covered, replayed uint64 }{{30, 0}, {29, 1}} {
		flip(places[28])
		j, got := reopen(t, dir, small, tt.covered)
		if uint64(len(got)) != tt.replayed || j.Last() != 30 {
			t.Errorf("covered %d: replayed %d batches up to %d", tt.covered, len(got), j.Last())
		}
		_ = j.Close()
		flip(places[28])
	}
	flip(places[29])
	j, _ = reopen(t, dir, small, 30)
	add(t, j, "next")
	_ = j.Close()
	if j, got := reopen(t, dir, small, 30); !slices.Equal(got, []string{"next"}) || j.Last() != 31 {
		t.Errorf("after damage in the last batch, which was covered: replayed %d batches up to %d", len(got), j.Last())
	}
	if _, err := Open(filepath.Join(dir, "none"), small, 3, nil); !errors.Is(err, ErrDamaged) {
		t.Errorf("without a folder: %v", err)
	}
}

// TestShrink removes segments whose batches are all covered by a checkpoint, and checks that the journal keeps working.
func TestShrink(t *testing.T) {
	dir := create(t, small)
	j, _ := reopen(t, dir, small, 0)
	for n := uint64(1); n <= 200; n++ {
		add(t, j, batch(n))
	}
	before := j.Size()
	if err := errors.Join(j.Close(), Shrink(dir)); err != nil {
		t.Fatal(err)
	}
	j, got := reopen(t, dir, small, 200)
	if len(got) > 0 || j.Size() != 2*small.Segment || before <= j.Size() {
		t.Errorf("replayed %d batches; %d bytes, %d before", len(got), j.Size(), before)
	}
	for n := uint64(201); n <= 300; n++ {
		add(t, j, batch(n))
	}
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	if j, got := reopen(t, dir, small, 200); len(got) != 100 || got[0] != batch(201) || j.Last() != 300 {
		t.Errorf("replayed %d batches up to %d", len(got), j.Last())
	}
}

// TestCorruptionAroundCheckpoint corrupts both the last batch covered by a checkpoint and the next one. The batches after
// them are durable, so the journal must not open without them.
func TestCorruptionAroundCheckpoint(t *testing.T) {
	dir := create(t, small)
	j, _ := reopen(t, dir, small, 0)
	for range 4 {
		add(t, j, "a batch")
	}
	name := j.used[0].file.Name()
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.WriteAt(make([]byte, 2*blockio.Align), blockio.Align) // wipe batches 2 and 3
	if err := errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
	if j, err := Open(dir, small, 2, func([]byte) error { return nil }); !errors.Is(err, ErrDamaged) {
		t.Errorf("batches 3 and 4 are lost: %v", err)
		if err == nil {
			_ = j.Close()
		}
	}
}

// TestLargeBatch writes a batch that is larger than all segments and buffers.
func TestLargeBatch(t *testing.T) {
	dir := create(t, small)
	j, _ := reopen(t, dir, small, 0)
	large := string(bytes.Repeat([]byte("large"), 2_000_000))
	for _, body := range []string{"a", large, "b"} {
		add(t, j, body)
	}
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	j, got := reopen(t, dir, small, 0)
	if !slices.Equal(got, []string{"a", large, "b"}) {
		t.Errorf("replayed %d batches", len(got))
	}
	_ = j.Close()
}

// BenchmarkAppend measures durable 4 KiB batches against plain synced writes of the same size.
func BenchmarkAppend(b *testing.B) {
	body := string(make([]byte, 4096-headerBytes))
	b.Run("journal", func(b *testing.B) {
		j, _ := reopen(b, create(b, Config{}), Config{}, 0)
		for b.Loop() {
			add(b, j, body)
			j.Trim(j.Last())
		}
		_ = j.Close()
	})
	b.Run("raw", func(b *testing.B) {
		s, err := makeSegment(filepath.Join(b.TempDir(), "raw"), 1<<20, nil)
		if err != nil {
			b.Fatal(err)
		}
		buffer, at := blockio.Buffer(4096), int64(0)
		for b.Loop() {
			if err := errors.Join(s.file.WriteDirect(buffer, at), s.file.Sync()); err != nil {
				b.Fatal(err)
			}
			at = (at + 4096) % s.size
		}
		_ = s.file.Close()
	})
}
