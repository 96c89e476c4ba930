package serve

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	_ "zeph/internal/test/testenv"
	"zeph/internal/view"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// frames generates test frames and adds them to a feed, one per time step. Each frame has one log line, and its first
// PG has one more object than in the previous frame.
type frames struct {
	t    *testing.T
	feed *feed
	now  time.Time
	home map[string][]osdmap.OSDID
	pgs  int
	n    int
}

func newFrames(t *testing.T, pgs int) *frames {
	return &frames{t: t, feed: newFeed(), now: time.UnixMilli(1e12), home: map[string][]osdmap.OSDID{"1.0": {1}}, pgs: pgs}
}

func (f *frames) add(n int) {
	f.t.Helper()
	for range n {
		f.n++
		list := &status.PGList{}
		for i := range f.pgs {
			list.PGs = append(list.PGs, status.PG{PG: fmt.Sprintf("1.%x", i), Seconds: int64(f.n)})
		}
		list.PGs[0].Objects = uint64(f.n)
		frame := view.Frame{TimeMS: int64(f.n), PGs: list, Home: f.home, Log: []status.LogLine{{Seq: uint64(f.n)}}}
		if err := f.feed.add(frame, nil, f.now); err != nil {
			f.t.Fatal(err)
		}
		f.now = f.now.Add(framePause)
	}
}

func (f *frames) open(after uint64) *reader {
	f.t.Helper()
	r, ok := f.feed.open(after, owner)
	if !ok {
		f.t.Fatal("the feed has no place for a reader")
	}
	return r
}

// read returns the next frame, or nil if there is none yet.
func read(t *testing.T, r *reader) *view.Frame {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, text, err := r.next(ctx)
	if err != nil {
		return nil
	}
	f := &view.Frame{}
	if err := json.Unmarshal(slices.Concat(text...), f); err != nil {
		t.Fatal(err)
	}
	return f
}

// window is a browser tab that follows a feed.
type window struct {
	t    *testing.T
	r    *reader
	pgs  map[string]status.PG
	home map[string][]osdmap.OSDID
}

func (f *frames) window() *window { return &window{t: f.t, r: f.open(0)} }

// follow reads all available frames and checks that the tab always has the current state. It returns the number of
// frames and of log lines.
func (w *window) follow() (frames, lines int) {
	w.t.Helper()
	for f := read(w.t, w.r); f != nil; f = read(w.t, w.r) {
		if f.Home != nil {
			w.home = f.Home
		}
		if !f.Partial {
			w.pgs = make(map[string]status.PG)
		}
		for _, pg := range f.PGs.PGs {
			w.pgs[pg.PG] = pg
		}
		if w.pgs["1.0"].Objects != uint64(f.TimeMS) || w.home == nil {
			w.t.Errorf("frame %d: PG 1.0 has %d objects, home %v", f.TimeMS, w.pgs["1.0"].Objects, w.home)
		}
		frames, lines = frames+1, lines+len(f.Log)
	}
	return frames, lines
}

// TestFeed: a new tab gets the history, then each new frame, and every log line once.
func TestFeed(t *testing.T) {
	t.Parallel()
	for _, pgs := range []int{4, fewPGs + 1} {
		f := newFrames(t, pgs)
		f.add(25)
		w := f.window()
		if n, lines := w.follow(); n != 25 || lines != 25 {
			t.Errorf("%d PGs: a new page got %d frames and %d log lines, want 25", pgs, n, lines)
		}
		f.add(3)
		if n, lines := w.follow(); n != 3 || lines != 3 {
			t.Errorf("%d PGs: then %d frames and %d log lines, want 3", pgs, n, lines)
		}
		last := w.r.frame
		w.r.close()
		f.add(4)
		again := f.open(last)
		if first := read(t, again); first == nil || first.TimeMS != 29 || len(first.Log) != 1 {
			t.Errorf("%d PGs: a page that connects again got %+v, want frame 29 with one log line", pgs, first)
		}
		if f.open(last + 1000); f.feed.pages != 2 {
			t.Errorf("%d pages are open, want 2", f.feed.pages)
		}
	}
}

// TestPartialFrames checks that in a large cluster most frames contain only the PGs that changed, while every tenth
// frame contains all PGs.
func TestPartialFrames(t *testing.T) {
	t.Parallel()
	f := newFrames(t, fewPGs+1)
	f.add(21)
	r := f.open(0)
	for i := range 21 {
		frame := read(t, r)
		want := 1
		if i%keyEvery == 0 {
			want = fewPGs + 1
		}
		if len(frame.PGs.PGs) != want || frame.Partial != (want == 1) || (frame.Home == nil) != (want == 1) {
			t.Errorf("frame %d has %d PGs, want %d; partial %v, home %v", i, len(frame.PGs.PGs), want, frame.Partial, frame.Home)
		}
	}
	f.pgs-- // simulate the removal of a pool
	f.add(1)
	if frame := read(t, r); frame.Partial || len(frame.PGs.PGs) != fewPGs {
		t.Errorf("after a PG was removed: %d PGs, partial %v", len(frame.PGs.PGs), frame.Partial)
	}
}

// TestGap checks that the first frame after a pause in polling is marked as following a gap, and is never dropped from
// the feed.
func TestGap(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name  string
		open  bool // a tab is open
		pause time.Duration
		want  bool
	}{
		// polling a large cluster can take this long, so it is not a gap
		{"a page was open", true, 20 * time.Second, false},
		{"no page was open", false, 20 * time.Second, true},
		{"a page was opened again soon", false, 2 * time.Second, false},
		{"the machine slept", true, time.Hour / 6, true},
	} {
		f := newFrames(t, fewPGs+1)
		r := f.open(0)
		f.add(5)
		if !c.open {
			r.close()
		}
		f.now = f.now.Add(c.pause)
		f.add(int(2 * allFor / framePause)) // some frames are dropped in the meantime
		var gaps []int64
		r = f.open(0)
		for frame := read(t, r); frame != nil; frame = read(t, r) {
			if frame.Gap {
				gaps = append(gaps, frame.TimeMS)
			}
		}
		want := []int64{1}
		if c.want {
			want = []int64{1, 6}
		}
		if !slices.Equal(gaps, want) {
			t.Errorf("%s for %v: gaps before the frames %v, want %v", c.name, c.pause, gaps, want)
		}
	}
}

// TestReturnAfterSleep checks that a reconnecting browser tab resumes after the last frame it received, even if the
// feed has since dropped that frame.
func TestReturnAfterSleep(t *testing.T) {
	t.Parallel()
	f := newFrames(t, fewPGs+1)
	f.add(8)
	w := f.window()
	w.follow()
	last := w.r.frame
	f.add(int(2 * allFor / framePause))
	if frame := read(t, f.open(last)); frame == nil || frame.TimeMS <= 8 || frame.Partial {
		t.Errorf("it got %+v, want a complete frame after number 8", frame)
	}
}

// TestSlowPage: a tab that falls behind resumes with a complete frame, and still gets every log line.
func TestSlowPage(t *testing.T) {
	t.Parallel()
	f := newFrames(t, fewPGs+1)
	f.add(5)
	w := f.window()
	w.follow()
	f.add(100)
	n, lines := w.follow()
	if n > maxLag || n == 0 || lines != 100 {
		t.Errorf("it got %d frames and %d log lines, want at most %d and 100", n, lines, maxLag)
	}
}

// TestFeedIsBounded: after half an hour, the feed holds every frame of the last minute and the complete frames of the
// last 15 minutes.
func TestFeedIsBounded(t *testing.T) {
	t.Parallel()
	f := newFrames(t, 1)
	f.add(4_000)
	most := int((allFor + keysFor/keyEvery) / framePause)
	if n := len(f.feed.frames); n > most+2*keyEvery || n < most-2*keyEvery {
		t.Errorf("%d frames, want about %d", n, most)
	}
	if len(f.feed.lines) > maxLines {
		t.Errorf("%d log lines, want at most %d", len(f.feed.lines), maxLines)
	}
	f.window().follow()
	size := 0
	for _, e := range f.feed.frames {
		size += len(e.json)
	}
	if size != f.feed.bytes {
		t.Errorf("the frames have %d bytes, and the feed counts %d", size, f.feed.bytes)
	}

	f = newFrames(t, fewPGs+1)
	f.add(1)
	f.feed.most = 3 * f.feed.bytes // limit the feed to the size of three complete frames
	f.add(15 * keyEvery)
	if f.feed.bytes > f.feed.most {
		t.Errorf("%d bytes, want at most %d", f.feed.bytes, f.feed.most)
	}
	f.window().follow()
}
