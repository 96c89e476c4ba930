package serve

import (
	"context"
	"encoding/json"
	"reflect"
	"slices"
	"sync"
	"time"

	"zeph/internal/view"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// Limits on the feed's history of frames (cluster snapshots). A lab's frames total only a few megabytes. A large
// cluster's frames can reach maxBytes, in which case they are dropped before their retention period ends.
const (
	keyEvery = 10               // every tenth frame is a full snapshot; the rest are deltas
	fewPGs   = 256              // above this PG count, an incremental frame lists only changed PGs
	allFor   = time.Minute      // retention of incremental frames
	keysFor  = 15 * time.Minute // retention of complete frames
	maxBytes = 32 << 20         // total size of all frames
	maxLines = 1000             // log lines kept
	maxLag   = 2 * keyEvery     // a browser further behind than this skips to a complete frame
	// gapAlone is the longest pause between frames that is tolerated while no browser is connected. A longer pause is
	// marked as a gap in the history.
	gapAlone = 5 * time.Second
	// gapOpen is the longest pause between frames that is not marked as a gap while a browser is connected. Only a
	// system suspend causes a longer one.
	gapOpen = time.Minute
)

// feed keeps the newest frames and log lines, for browsers to read at their own pace.
type feed struct {
	mu     sync.Mutex
	frames []entry // oldest first; the first one is always complete
	bytes  int     // size of all frames
	most   int     // maximum total frame size, in bytes
	newest *view.Frame
	hidden *redaction // of the newest frame
	lines  []logLine
	gone   uint64        // number of log lines dropped so far
	added  chan struct{} // closed when a frame is added
	pages  int           // number of open readers
	alone  bool          // true if no reader has been open since the newest frame was added
}

// entry is a frame stored in the feed.
type entry struct {
	n     uint64
	at    time.Time
	whole bool   // complete rather than incremental, so a reader can start here
	json  []byte // the encoded frame, without log lines
	lines uint64 // total number of log lines up to this frame

	redacted []byte // replaces json for visitors; nil if they see the same
}

func (e *entry) size() int { return len(e.json) + len(e.redacted) }

// seenBy returns a copy of the entry that has only the JSON for a role.
func (e *entry) seenBy(who role) *entry {
	seen := &entry{n: e.n, json: e.json, lines: e.lines}
	if who != owner && e.redacted != nil {
		seen.json = e.redacted
	}
	return seen
}

// redaction holds what visitors get instead of the parts of a frame that name objects.
type redaction struct {
	status  *status.Status
	verdict view.Verdict
}

func (r *redaction) apply(frame view.Frame) *view.Frame {
	frame.Status, frame.Verdict = r.status, r.verdict
	return &frame
}

func newFeed() *feed { return &feed{most: maxBytes, added: make(chan struct{})} }

// add appends a frame, which must be complete: it must include all PGs and their home OSDs (see view.Home). The frame's
// log lines are stored separately. hidden is nil if visitors may see the whole frame.
func (f *feed) add(frame view.Frame, hidden *redaction, now time.Time) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, line := range frame.Log {
		f.appendLine(fromCluster(line))
	}
	frame.Log = nil
	before := f.newest
	frame.Gap = f.isGap(now)
	f.newest, f.hidden, f.alone = &frame, hidden, f.pages == 0
	e := entry{n: uint64(now.UnixMilli()), at: now, whole: true, lines: f.gone + uint64(len(f.lines))}
	// The first frame's number is the current Unix time in milliseconds, so it is higher than any number that an
	// earlier server process used. When a browser reconnects after a server restart, its last frame number therefore
	// cannot be mistaken for one from this feed.
	if len(f.frames) > 0 {
		e.n = f.frames[len(f.frames)-1].n + 1
		e.whole = frame.Gap || before.PGs == nil || frame.PGs == nil || f.sinceWhole() >= keyEvery-1
	}
	sent := &frame
	if !e.whole {
		sent = since(before, frame)
	}
	var err error
	if e.json, err = json.Marshal(sent); err != nil {
		return err
	}
	if hidden != nil {
		if e.redacted, err = json.Marshal(hidden.apply(*sent)); err != nil {
			return err
		}
	}
	f.frames, f.bytes = append(f.frames, e), f.bytes+e.size()
	f.removeOld(now)
	close(f.added)
	f.added = make(chan struct{})
	return nil
}

// isGap reports whether so much time has passed since the newest frame that the history has a gap. The caller must hold
// the lock.
func (f *feed) isGap(now time.Time) bool {
	if len(f.frames) == 0 {
		return true
	}
	most := gapOpen
	if f.alone {
		most = gapAlone
	}
	// Round(0) strips the monotonic reading, so that time spent in system suspend is counted.
	return now.Round(0).Sub(f.frames[len(f.frames)-1].at.Round(0)) > most
}

// say appends a log line, which is sent with the next frame.
func (f *feed) say(line logLine) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.appendLine(line)
}

// appendLine appends a log line, and drops the oldest if there are too many. The caller must hold the lock.
func (f *feed) appendLine(line logLine) {
	if f.lines = append(f.lines, line); len(f.lines) > maxLines {
		f.lines, f.gone = f.lines[1:], f.gone+1
	}
}

// sinceWhole returns the number of frames after the newest complete one.
func (f *feed) sinceWhole() int {
	n := 0
	for _, e := range slices.Backward(f.frames) {
		if e.whole {
			break
		}
		n++
	}
	return n
}

// since returns frame as a delta against the previous frame.
func since(before *view.Frame, frame view.Frame) *view.Frame {
	if sameHome(before.Home, frame.Home) {
		frame.Home = nil
	}
	if len(frame.PGs.PGs) <= fewPGs {
		return &frame
	}
	old := make(map[string]*status.PG, len(before.PGs.PGs))
	for i := range before.PGs.PGs {
		old[before.PGs.PGs[i].PG] = &before.PGs.PGs[i]
	}
	changed := []status.PG{}
	for i := range frame.PGs.PGs {
		if pg := &frame.PGs.PGs[i]; !samePG(old[pg.PG], pg) {
			changed = append(changed, *pg)
		}
		delete(old, frame.PGs.PGs[i].PG)
	}
	// Send only the changed PGs, unless a pool was deleted. The PGs of a deleted pool remain in old, and a partial list
	// cannot express their removal.
	if len(old) == 0 {
		frame.PGs, frame.Partial = &status.PGList{PGs: changed, Known: frame.PGs.Known}, true
	}
	return &frame
}

// sameHome reports whether two results of view.Home are the same Go map. Comparing pointers is enough, because the
// collector builds a new result only when the osdmap changes.
func sameHome(a, b map[string][]osdmap.OSDID) bool {
	return reflect.ValueOf(a).Pointer() == reflect.ValueOf(b).Pointer()
}

// samePG reports whether a PG is unchanged apart from its age and epoch.
func samePG(a, b *status.PG) bool {
	if a == nil || a.State != b.State || a.Version != b.Version || a.ToRecover != b.ToRecover {
		return false
	}
	old := *a
	old.Seconds, old.Epoch = b.Seconds, b.Epoch
	return reflect.DeepEqual(&old, b)
}

// removeOld drops frames that are too old or exceed the size limit. When it drops a complete frame, it also drops the
// incremental frames that depend on it.
func (f *feed) removeOld(now time.Time) {
	kept := f.frames[:0]
	newestWhole := len(f.frames) - 1 - f.sinceWhole()
	over := f.bytes - f.most
	for i, e := range f.frames {
		age := now.Sub(e.at)
		next := i + 1
		for next < len(f.frames) && !f.frames[next].whole {
			next++
		}
		// A group consists of a complete frame and the deltas that follow it. A group's deltas all expire together,
		// once the start of the next group is older than allFor.
		closed := next < len(f.frames) && now.Sub(f.frames[next].at) > allFor
		if i < newestWhole && (over > 0 || age > keysFor || (!e.whole && closed)) {
			f.bytes, over = f.bytes-e.size(), over-e.size()
			continue
		}
		kept = append(kept, e)
	}
	clear(f.frames[len(kept):])
	f.frames = kept
	for len(f.frames) > 1 && !f.frames[0].whole {
		f.bytes -= f.frames[0].size()
		f.frames = slices.Delete(f.frames, 0, 1)
	}
}

// reader reads a feed for one browser.
type reader struct {
	f     *feed
	who   role
	frame uint64 // last frame read; 0 if none
	lines uint64 // log lines read or skipped
	until uint64 // newest frame when the reader was opened; maxLag applies only to later frames
}

// open returns a reader that resumes after the given frame number, even if that frame has been dropped. If all retained
// frames are newer, the reader starts with the oldest one. open returns false if too many readers are open.
func (f *feed) open(after uint64, who role) (*reader, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	most := maxPages
	if who == owner {
		most += ownerPages
	}
	if f.pages >= most {
		return nil, false
	}
	f.pages++
	r := &reader{f: f, who: who}
	if n := len(f.frames); n > 0 {
		r.until = f.frames[n-1].n
	}
	for _, e := range slices.Backward(f.frames) {
		if e.n <= after {
			r.frame, r.lines = e.n, e.lines
			break
		}
	}
	return r, true
}

func (r *reader) close() {
	r.f.mu.Lock()
	defer r.f.mu.Unlock()
	r.f.pages--
	r.f.alone = r.f.alone || r.f.pages == 0
}

// next waits for the next frame, and returns its number and the parts of its JSON. The frame itself is not copied.
func (r *reader) next(ctx context.Context) (uint64, [][]byte, error) {
	for {
		r.f.mu.Lock()
		e, added := r.choose(), r.f.added
		if e != nil {
			lines := linesFor(r.who, r.f.linesBetween(r.lines, e.lines))
			r.frame, r.lines = e.n, e.lines
			r.f.mu.Unlock()
			text, err := withLog(e.json, lines)
			return e.n, text, err
		}
		r.f.mu.Unlock()
		select {
		case <-added:
		case <-ctx.Done():
			return 0, nil, ctx.Err()
		}
	}
}

// choose returns the frame to read next, or nil if there is none yet. The caller holds the feed's lock.
func (r *reader) choose() *entry {
	all := r.f.frames
	i := slices.IndexFunc(all, func(e entry) bool { return e.n > r.frame })
	if i < 0 {
		return nil
	}
	lags := r.frame > r.until && len(all)-i > maxLag
	if !lags && (all[i].whole || all[i].n == r.frame+1) {
		return all[i].seenBy(r.who)
	}
	for ; i < len(all); i++ {
		if all[i].whole && (!lags || len(all)-i <= maxLag) {
			return all[i].seenBy(r.who)
		}
	}
	return nil
}

// linesBetween returns the log lines numbered [from, to). The caller holds the lock while it uses them.
func (f *feed) linesBetween(from, to uint64) []logLine {
	from, to = max(from, f.gone), max(to, f.gone)
	return f.lines[from-f.gone : to-f.gone]
}

// current returns the newest frame in full, with the whole log, as a role sees them.
func (f *feed) current(who role) ([]byte, error) {
	f.mu.Lock()
	frame := view.Frame{}
	if f.newest != nil {
		frame = *f.newest
	}
	if who != owner && f.hidden != nil {
		frame = *f.hidden.apply(frame)
	}
	frame.Log = linesFor(who, f.lines)
	f.mu.Unlock()
	return json.Marshal(&frame)
}

// blockedPGs returns the set of PGs that are known not to serve clients. It is empty unless there is a recent frame.
func (f *feed) blockedPGs(now time.Time) map[string]bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	blocked := make(map[string]bool)
	if f.newest == nil || f.newest.PGs == nil || now.Sub(time.UnixMilli(f.newest.TimeMS)) > gapAlone {
		return blocked
	}
	for _, pg := range f.newest.Unnoticed {
		blocked[pg] = true
	}
	for i := range f.newest.PGs.PGs {
		if pg := &f.newest.PGs.PGs[i]; pg.State != "unknown" && !status.Serves(pg.State) {
			blocked[pg.PG] = true
		}
	}
	return blocked
}

// withLog returns the parts of a JSON-encoded frame with log lines added.
func withLog(frame []byte, lines []status.LogLine) ([][]byte, error) {
	if len(lines) == 0 {
		return [][]byte{frame}, nil
	}
	log, err := json.Marshal(lines)
	if err != nil {
		return nil, err
	}
	return [][]byte{[]byte(`{"log":`), log, []byte(","), frame[1:]}, nil
}

// isWatched reports whether any browser is connected.
func (f *feed) isWatched() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.pages > 0
}
