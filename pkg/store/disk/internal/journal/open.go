package journal

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"zeph/internal/disk/blockio"
	"zeph/internal/disk/diskspace"
	"zeph/internal/disk/durable"
)

// fewestSegments is the minimum number of segments in a journal. With two segments, a store on a full disk can keep
// writing by reusing the one that Trim has freed.
const fewestSegments = 2

// Create creates dir and an empty journal in it.
func Create(dir string, cfg Config) error {
	cfg = cfg.withDefaults()
	if err := durable.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	diskspace.OverwriteInPlace(dir) // or btrfs would need free space to reuse a segment
	for name := range fewestSegments {
		s, err := makeSegment(filepath.Join(dir, strconv.Itoa(name+1)), cfg.Segment, cfg.Recorder)
		if err != nil {
			return err
		}
		if err := s.file.Close(); err != nil {
			return err
		}
	}
	return durable.SyncDir(dir)
}

// Open opens a journal. It calls replay, in order, with the body of each batch numbered above covered (the last
// checkpointed batch), since the store may not have applied those batches yet. If durable batches are lost, it returns
// a *LossError.
func Open(dir string, cfg Config, covered uint64, replay func(body []byte) error) (*Journal, error) {
	j := &Journal{dir: dir, cfg: cfg.withDefaults(), last: covered}
	segments, err := j.openSegments()
	if err == nil {
		err = j.recover(segments, replay)
	}
	if err != nil {
		for _, s := range segments {
			err = errors.Join(err, s.file.Close())
		}
		return nil, err
	}
	if !cfg.ReadOnly {
		if err := j.prepare(); err != nil {
			return nil, errors.Join(err, j.Close())
		}
	}
	return j, nil
}

// recover replays the batches after j.last, and checks that none is missing.
func (j *Journal) recover(segments []*segment, replay func(body []byte) error) (err error) {
	covered := j.last
	if err := j.replay(segments, replay); err != nil {
		return err
	}
	if j.torn, err = j.findTorn(); err != nil {
		return err
	}
	loss, err := j.findLoss(segments, covered)
	switch {
	case loss == nil:
		return err
	case !j.cfg.AcceptLoss:
		return loss
	}
	j.skipLost(loss)
	return nil
}

// prepare makes the journal ready for Append. It replaces missing segments if space allows, and syncs the replayed
// batches, because a killed process may have written its last batch without syncing it.
func (j *Journal) prepare() error {
	if err := durable.MkdirAll(j.dir, 0o750); err != nil {
		return err
	}
	for i := len(j.free) - 1; i >= 0; i-- {
		if s := j.free[i]; s.size == 0 {
			j.free = slices.Delete(j.free, i, i+1)
			if err := errors.Join(s.file.Close(), os.Remove(s.file.Name())); err != nil {
				return err
			}
		}
	}
	for len(j.used)+len(j.free) < fewestSegments {
		j.makeNext(0, true)
		m := <-j.next
		j.next = nil
		if diskspace.IsFull(m.err) {
			break
		} else if m.err != nil {
			return m.err
		}
		j.free = append(j.free, m.segment)
	}
	if s := j.active(); s != nil {
		if err := s.file.Sync(); err != nil {
			return err
		}
	}
	return durable.SyncDir(j.dir)
}

// HasBatches reports whether dir may contain batches, regardless of which journal wrote them.
func HasBatches(dir string) (bool, error) {
	files, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	for _, f := range files {
		file, err := os.Open(filepath.Join(dir, f.Name()))
		if err != nil {
			return false, err
		}
		var first [headerBytes]byte
		_, err = io.ReadFull(file, first[:])
		if err := file.Close(); err != nil {
			return false, err
		}
		if err == nil && binary.LittleEndian.Uint32(first[:]) == magic {
			return true, nil
		}
	}
	return false, err
}

// openSegments opens the segment files and reads the first batch of each.
func (j *Journal) openSegments() (segments []*segment, err error) {
	files, err := os.ReadDir(j.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		number, err := strconv.ParseUint(f.Name(), 10, 32)
		if err != nil {
			continue
		}
		j.name = max(j.name, uint32(number))
		name := filepath.Join(j.dir, f.Name())
		if err := blockio.DropCache(name); err != nil {
			return segments, err
		}
		file, err := j.cfg.open(name)
		if err != nil {
			return segments, err
		}
		s := &segment{file: file, name: uint32(number)}
		segments = append(segments, s)
		if s.size, err = file.Size(); err != nil {
			return segments, err
		}
		s.size &^= blockio.Align - 1 // round down to whole blocks, since a crash may have left a partial file
		if s.first, err = j.firstOf(s); err != nil {
			return segments, fmt.Errorf("%s: %w", name, err)
		}
	}
	return segments, nil
}

// firstOf returns the number of a segment's first batch, or 0. If that batch is corrupt but already covered by a
// checkpoint, firstOf returns the number recorded in Config.Known, because the batches after it are still usable.
func (j *Journal) firstOf(s *segment) (uint64, error) {
	h, body, err := s.read(0, j.cfg.ID)
	if err != nil || body != nil {
		return h.number, err
	}
	known := j.cfg.Known.Segments
	i := slices.IndexFunc(known, func(k Segment) bool { return k.Name == s.name && k.First <= j.last })
	if i < 0 {
		return 0, nil
	}
	isActive := i == len(known)-1
	isWanted := func(n uint64) bool { return n == j.last+1 || (isActive && n == j.last) }
	off, _, err := s.find(0, j.cfg.ID, isWanted)
	if off < 0 {
		return 0, err
	}
	return known[i].First, nil
}

// replay reads the batches after j.last, and determines where the next batch will be written.
func (j *Journal) replay(segments []*segment, replay func(body []byte) error) error {
	slices.SortFunc(segments, func(a, b *segment) int { return cmp.Compare(a.first, b.first) })
	covered := j.last
	for i, s := range segments {
		if s.first == 0 || isSuperseded(segments, i, covered) || s.first > j.last+1 {
			continue // the segment is free, or follows a gap that findLoss will report
		}
		if err := j.replaySegment(s, covered, replay); err != nil {
			return fmt.Errorf("%s: %w", s.file.Name(), err)
		}
		j.used = append(j.used, s)
	}
	// If the newest batches are missing from the active segment but already checkpointed, continue in a new segment.
	if s := j.active(); s != nil && s.last < j.last {
		j.used, j.hash = nil, 0
	}
	for _, s := range segments {
		if !slices.Contains(j.used, s) {
			j.free = append(j.free, s)
		}
	}
	return nil
}

// isSuperseded reports whether all batches of segment i are covered by a checkpoint. The segments are sorted by their
// first batch.
func isSuperseded(segments []*segment, i int, covered uint64) bool {
	return i+1 < len(segments) && segments[i+1].first <= covered+1
}

// replaySegment reads the batches of a segment. Batches up to number covered are already checkpointed, so they are read
// but not replayed.
func (j *Journal) replaySegment(s *segment, covered uint64, replay func(body []byte) error) error {
	j.off, s.last = 0, s.first-1
	for {
		h, body, err := s.read(j.off, j.cfg.ID)
		if err != nil {
			return err
		}
		if body == nil || h.number != s.last+1 {
			if s.last >= covered {
				return nil
			}
			// This batch is unreadable but already covered by a checkpoint, so skip past it.
			off, _, err := s.find(j.off, j.cfg.ID, func(number uint64) bool { return number == covered+1 })
			if err != nil || off < 0 {
				return err
			}
			j.off, j.hash, s.last = off, 0, covered
			continue
		}
		if h.number > covered {
			if j.hash != 0 && h.before != j.hash {
				return nil // the hash chain is broken; findStranded will detect the unreplayed batches
			}
			if err := replay(body); err != nil {
				return fmt.Errorf("batch %d: %w", h.number, err)
			}
			j.last = h.number
		}
		j.hash, s.last = h.hash, h.number
		j.off += int64(aligned(headerBytes + h.length))
	}
}

// Shrink removes all segments of a journal except the two smallest. The journal must not be open in any process, and
// none of its batches may still be needed.
func Shrink(dir string) error {
	files, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	var segments []fs.FileInfo
	for _, f := range files {
		info, err := f.Info()
		if err != nil {
			return err
		}
		segments = append(segments, info)
	}
	slices.SortFunc(segments, func(a, b fs.FileInfo) int { return cmp.Compare(a.Size(), b.Size()) })
	for _, s := range segments[min(fewestSegments, len(segments)):] {
		if err := os.Remove(filepath.Join(dir, s.Name())); err != nil {
			return err
		}
	}
	return durable.SyncDir(dir)
}
