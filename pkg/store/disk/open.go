package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"zeph/internal/disk/blockio"
)

// open opens the store's files. If it hits a corrupt page that the initial check of a large index skipped, it repairs
// the whole index and retries.
func open(dir string, cfg Config) (*Store, error) {
	s, err := openOnce(dir, cfg)
	if isCorruptIndex(err) && !isSuspect(dir) {
		if err := noteSuspect(dir, err); err != nil {
			return nil, err
		}
		s, err = openOnce(dir, cfg)
	}
	return s, err
}

func openOnce(dir string, cfg Config) (*Store, error) {
	id, found, err := readSuper(dir)
	if err != nil {
		return nil, err
	}
	isOld := found == oldFormat
	if err := id.check(cfg.Want); err != nil {
		return nil, fmt.Errorf("directory %s: %w", dir, err)
	}
	s := newStore(dir, id, found, cfg)
	if err := s.index.open(isOld); err != nil {
		return nil, fmt.Errorf("directory %s: open %s: %w", dir, dbName, explainMap(err))
	}
	err = s.openData(isOld)
	if err == nil {
		err = s.readAll()
	}
	if err == nil && !cfg.acceptLoss {
		err = s.wal.markOpen()
	}
	if err != nil {
		return nil, fmt.Errorf("directory %s: %w", dir, errors.Join(err, s.closeOpened()))
	}
	return s, nil
}

// closeOpened closes the files of a store that could not be opened completely.
func (s *Store) closeOpened() error {
	err := errors.Join(s.views.shown.index.Close(), s.index.indexFiles.close(), s.wal.state.close())
	if s.wal.journal != nil {
		err = errors.Join(err, s.wal.journal.Close())
	}
	if s.blocks.File != nil {
		err = errors.Join(err, s.blocks.Close())
	}
	return err
}

// openData opens the journal and the block file, and replays the batches that are not in the index yet. For a format 1
// store, it first creates these files and then upgrades the format.
func (s *Store) openData(isOld bool) error {
	if isOld {
		if err := makeFiles(s.dir, s.cfg); err != nil {
			return err
		}
		if err := errors.Join(s.committer.super.raise(format, &s.cfg)); err != nil {
			return err
		}
	}
	name := filepath.Join(s.dir, blockName)
	if _, err := os.Stat(name); err != nil {
		return err // fail here, because blockFile.open would silently create a missing file
	}
	if err := blockio.DropCache(name); err != nil {
		return err
	}
	if err := s.blocks.open(s.dir, s.cfg); err != nil {
		return err
	}
	return s.wal.open(false, s.committer.replay)
}

// readAll reads the records of all objects to determine which blocks are in use.
func (s *Store) readAll() (err error) {
	size, err := s.blocks.Size()
	if err != nil {
		return err
	}
	// If the journal has blocks past the end of the file, the file had been extended, but the new size was lost in a
	// power failure. Extend it again.
	if end := int64(s.blocks.heldEnd()) * blockio.Align; end > size {
		if err := os.Truncate(s.blocks.Name(), end); err != nil { // a sparse extension needs no disk space
			return err
		}
		size, s.blocks.ownsSpace = end, false
	}
	s.blocks.resize(uint64(size) / blockio.Align) // the replay may have extended the file
	if err := s.readRecords(); err != nil {
		return err
	}
	if err := s.blocks.findHoles(); err != nil {
		return err
	}
	s.checkpoints.replayed = !s.views.working.isEmpty()
	s.index.noteSize()
	s.capacity.measure() // measure first, because the size of the index's reserve depends on the store's size
	s.index.findReserve(s.views.shown.index.Bytes())
	s.index.noteSize()
	s.capacity.measure()
	return nil
}

func (s *Store) readRecords() (err error) {
	s.views.shown.recent = s.views.working.snapshot()
	if s.views.tombstones, err = loadTombstones(s.views.shown); err != nil {
		return err
	}
	s.views.shown.tombstones = s.views.tombstones.copy()
	if s.committer.pgs, err = loadPGs(s.views.shown); err != nil {
		return err
	}
	counted, err := markAll(s)
	if err != nil {
		return err
	}
	s.blocks.holdBack(s.committer.replayed) // another replay would overwrite them
	s.committer.replayed = nil
	for id, p := range s.committer.pgs.all {
		switch {
		case p.broken:
		case !p.counts:
			p.seals, p.counts = counted[id], true
		case p.seals != counted[id]:
			s.committer.lostWrites.Store(id, true)
			s.damaged.Add(1)
		}
	}
	return nil
}
