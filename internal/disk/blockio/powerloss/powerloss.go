// Package powerloss records a process's writes to files, and reconstructs the files that a power failure could have
// left at any moment.
//
// In this model, a power failure preserves everything that was synced, plus any subset of later writes, in any order.
// Sectors of 512 bytes are written atomically.
//
// Bbolt does its own I/O, so the caller reports its commits instead. A commit syncs all other pages before it writes
// the meta page, so a power failure leaves either the whole commit, or the old meta page and any subset of the new
// pages.
package powerloss

import (
	"bytes"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
)

// Recording holds the changes to the files in a directory, in order. It implements blockio.Recorder.
type Recording struct {
	dir string

	mu     sync.Mutex
	events []event
}

type eventKind uint8

const (
	wrote eventKind = iota
	resized
	synced
	committing // a bbolt commit starts
	committed  // the commit is durable; data is the whole file
	marked
)

type event struct {
	kind eventKind
	name string // relative to the directory
	off  int64  // write offset or, for resized and committed events, the file size; bytes beyond data are zero
	data []byte
	mark uint64
}

// New returns an empty recording of the files in a directory.
func New(dir string) *Recording { return &Recording{dir: dir} }

func (r *Recording) add(e event) {
	if e.name != "" {
		if name, err := filepath.Rel(r.dir, e.name); err == nil {
			e.name = name
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events = append(r.events, e)
}

// Wrote records a write.
func (r *Recording) Wrote(name string, off int64, data []byte) {
	r.add(event{kind: wrote, name: name, off: off, data: bytes.Clone(data)})
}

// Resized records a new size.
func (r *Recording) Resized(name string, size int64) {
	r.add(event{kind: resized, name: name, off: size})
}

// Synced records a completed sync.
func (r *Recording) Synced(name string) { r.add(event{kind: synced, name: name}) }

// Committing records that bbolt is starting a commit.
func (r *Recording) Committing(name string) { r.add(event{kind: committing, name: name}) }

// Committed records that the commit has completed.
func (r *Recording) Committed(name string) {
	data, err := os.ReadFile(name)
	if err != nil {
		panic(err)
	}
	r.add(event{kind: committed, name: name, off: int64(len(data)), data: bytes.Clone(bytes.TrimRight(data, "\x00"))})
}

// Mark records a caller-defined progress marker, such as the index of an acknowledged transaction. Leave returns the
// last marker before the simulated power failure.
func (r *Recording) Mark(n uint64) { r.add(event{kind: marked, mark: n}) }

// Begin records the current contents of all files in the directory as durable. The bbolt argument lists the files that
// bbolt manages.
func (r *Recording) Begin(bbolt ...string) error {
	return filepath.WalkDir(r.dir, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		if slices.Contains(bbolt, d.Name()) {
			r.Committed(name)
			return nil
		}
		data, err := os.ReadFile(name)
		r.add(event{kind: wrote, name: name, data: data})
		r.Synced(name)
		return err
	})
}

// Len returns the number of events.
func (r *Recording) Len() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.events)
}

// Commits returns, for each commit, the number of events recorded when it completed.
func (r *Recording) Commits() (ends []int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, e := range r.events {
		if e.kind == committed {
			ends = append(ends, i+1)
		}
	}
	return ends
}

// file is the state of a file after some of the events have been applied.
type file struct {
	durable []byte
	size    int64   // minimum file size; bytes beyond len(durable) are zero
	later   []event // writes that were not synced
}

// Leave simulates a power failure after the first n events and writes one possible state of the files to dir. It
// returns the last value passed to Mark before the failure. dir may also contain files that were not recorded. draw
// picks which unsynced writes survive; if it is nil, only synced data survives.
func (r *Recording) Leave(dir string, n int, draw *rand.Rand) (mark uint64, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	files := map[string]*file{}
	for i, e := range r.events[:n] {
		if e.kind == marked {
			mark = e.mark
			continue
		}
		f := files[e.name]
		if f == nil {
			f = &file{}
			files[e.name] = f
		}
		switch e.kind {
		case synced:
			for _, w := range f.later {
				f.write(w.off, w.data)
			}
			f.later = nil
		case committed:
			f.durable, f.size = bytes.Clone(e.data), e.off
		case committing:
			if next := r.unfinished(e.name, i, n); next != nil {
				f.durable, f.size = torn(f.durable, next.data, draw), max(f.size, next.off)
			}
		default:
			f.later = append(f.later, e)
		}
	}
	for name, f := range files {
		for _, w := range f.later {
			f.writePart(w, draw)
		}
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return mark, err
		}
		if err := os.WriteFile(path, f.durable, 0o644); err != nil {
			return mark, err
		}
		if f.size > int64(len(f.durable)) {
			if err := os.Truncate(path, f.size); err != nil {
				return mark, err
			}
		}
	}
	return mark, nil
}

// unfinished returns the event that will complete the commit started by event i. It returns nil unless that commit is
// still in progress after the first n events.
func (r *Recording) unfinished(name string, i, n int) *event {
	for at := i; at < len(r.events); at++ {
		if e := &r.events[at]; e.kind == committed && e.name == name {
			if at >= n {
				return e
			}
			return nil
		}
	}
	return nil
}

func (f *file) write(off int64, data []byte) {
	if missing := int(off) + len(data) - len(f.durable); missing > 0 {
		f.durable = append(f.durable, make([]byte, missing)...)
	}
	copy(f.durable[off:], data)
}

const sector = 512

// writePart applies a random subset of a write's sectors, often none or all of them. If draw is nil, it applies none.
func (f *file) writePart(w event, draw *rand.Rand) {
	if w.kind == resized {
		if missing := int(w.off) - len(f.durable); missing > 0 {
			f.durable = append(f.durable, make([]byte, missing)...)
		}
		return
	}
	if draw == nil {
		return
	}
	share := draw.IntN(5) // fraction of the sectors to write, in quarters: 0 means none and 4 means all
	for at := 0; at < len(w.data); at += sector {
		if draw.IntN(4) < share {
			f.write(w.off+int64(at), w.data[at:min(at+sector, len(w.data))])
		}
	}
}

// torn returns the contents of a bbolt file after a power failure during a commit: either the complete commit, or the
// old meta pages with a subset of the new data pages.
func torn(before, after []byte, draw *rand.Rand) []byte {
	if draw != nil && draw.IntN(4) == 0 {
		return after
	}
	f := &file{durable: bytes.Clone(before)}
	page := os.Getpagesize()
	if len(before) < 2*page || len(after) < 2*page {
		return f.durable
	}
	f.writePart(event{off: int64(2 * page), data: after[2*page:]}, draw)
	return f.durable
}
