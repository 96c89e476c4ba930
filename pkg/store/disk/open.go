package disk

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"go.etcd.io/bbolt"

	"zeph/pkg/blockio"
	"zeph/pkg/boltmeta"
	"zeph/pkg/durable"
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
	s := &Store{
		id: id, cfg: cfg, dir: dir, start: time.Now(), working: newTable(),
		committerEnded: make(chan struct{}), wake: make(chan struct{}, 1),
		indexWaits: make(chan struct{}, 1), super: superFile{dir, id, found},
	}
	if err := s.openIndex(isOld); err != nil {
		return nil, fmt.Errorf("directory %s: open %s: %w", dir, dbName, explainMap(err))
	}
	err = s.openData(isOld)
	if err == nil {
		err = s.readAll()
	}
	if err == nil && !cfg.acceptLoss {
		err = s.markOpen()
	}
	if err != nil {
		return nil, fmt.Errorf("directory %s: %w", dir, errors.Join(err, s.closeOpened()))
	}
	return s, nil
}

// closeOpened closes the files of a store that could not be opened completely.
func (s *Store) closeOpened() error {
	err := errors.Join(s.shown.index.Close(), s.indexFiles.close(), s.state.close())
	if s.journal != nil {
		err = errors.Join(err, s.journal.Close())
	}
	if s.blocks != nil {
		err = errors.Join(err, s.blocks.Close())
	}
	return err
}

func (s *Store) openIndex(isOld bool) (err error) {
	name := filepath.Join(s.dir, dbName)
	info, err := os.Stat(name)
	if err != nil {
		return err // fail here, because bbolt would silently create a missing file
	}
	if err := os.Remove(name + durable.Suffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err // could not remove the temporary file left by an interrupted Compact or rebuild
	}
	if err := blockio.DropCache(name); err != nil {
		return err
	}
	if err := s.checkFile(name); err != nil {
		return err
	}
	if isOld { // release bbolt's free pages, since the new files may need the space
		if _, err := boltmeta.PunchFree(name); err != nil {
			return err
		}
	}
	if s.indexFiles, err = openIndexFiles(name, info.Size(), s.cfg); err != nil {
		return err
	}
	if isOld {
		s.cfg.committing(name)
		err = boltmeta.Update(s.db, makeBuckets)
		s.cfg.committed(name)
		if err != nil {
			return errors.Join(err, s.indexFiles.close())
		}
	}
	newest, err := openIndexCommit(s.db, s.indexFile)
	if err == nil {
		s.shown, s.openIndexes = &view{recent: newTable(), index: newest}, 1
		if err = s.checkSelf(); err != nil {
			err = errors.Join(err, newest.Close())
		}
	}
	if err != nil {
		return errors.Join(err, s.indexFiles.close())
	}
	return nil
}

// indexFiles holds the handles of an open index.
type indexFiles struct {
	db        *bbolt.DB
	paths     *boltmeta.Paths
	indexFile *os.File // for reads
}

// openIndexFiles opens an index of the given size in bytes.
func openIndexFiles(name string, size int64, cfg Config) (f indexFiles, err error) {
	space := cmp.Or(cfg.mapBytes, mapSize(size, addressLimit()))
	f.db, err = boltmeta.Open(name, fileMode, bbolt.Options{
		Timeout:         time.Second, // the directory is already locked, so this should never wait
		FreelistType:    bbolt.FreelistMapType,
		InitialMmapSize: space,
		MaxSize:         space,
		OpenFile:        cfg.openFile,
	})
	if err != nil {
		return f, err
	}
	if f.paths, err = boltmeta.OpenPaths(name, int(size)); err != nil {
		return f, errors.Join(err, guard(f.db.Close))
	}
	if f.indexFile, err = os.Open(name); err != nil {
		return f, errors.Join(err, guard(f.db.Close), f.paths.Close())
	}
	return f, nil
}

// close waits for all readers and closes the handles. It does nothing if f is nil.
func (f *indexFiles) close() error {
	if f == nil {
		return nil
	}
	return errors.Join(guard(f.db.Close), f.paths.Close(), f.indexFile.Close())
}

// checkSelf returns an error if the index belongs to another store or is missing a bucket.
func (s *Store) checkSelf() error {
	for _, name := range buckets {
		if !s.shown.index.Has(name) {
			return fmt.Errorf("bucket %s is missing", name)
		}
	}
	got, err := s.storedIdentity()
	if err != nil {
		return err
	}
	if got != s.id {
		return fmt.Errorf("it belongs to store %v, but the directory belongs to store %v: %w", got.Store, s.id.Store, ErrOtherStore)
	}
	return nil
}

// storedIdentity returns the identity in the index.
func (s *Store) storedIdentity() (Identity, error) {
	value, err := s.shown.get(bucketSelf, identityKey)
	if err != nil {
		return Identity{}, err
	}
	text, err := unsealed(bucketSelf, identityKey, value)
	if err != nil {
		return Identity{}, fmt.Errorf("identity: %w", err)
	}
	id, _, err := parseSuper(string(text))
	if err != nil {
		return Identity{}, fmt.Errorf("identity: %w", err)
	}
	return id, nil
}

// openData opens the journal and the block file, and replays the batches that are not in the index yet. For a format 1
// store, it first creates these files and then upgrades the format.
func (s *Store) openData(isOld bool) error {
	if isOld {
		if err := makeFiles(s.dir, s.cfg); err != nil {
			return err
		}
		if err := errors.Join(s.super.raise(format, &s.cfg)); err != nil {
			return err
		}
	}
	name := filepath.Join(s.dir, blockName)
	if _, err := os.Stat(name); err != nil {
		return err // fail here, because openBlocks would silently create a missing file
	}
	if err := blockio.DropCache(name); err != nil {
		return err
	}
	var err error
	if s.blocks, err = openBlocks(s.dir, s.cfg); err != nil {
		return err
	}
	s.stager.blocks, s.stager.done = s.blocks, s.wakeCommitter
	return s.openJournal(false, s.replay)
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
	s.releaser.replayed = !s.working.isEmpty()
	s.noteIndexSize()
	s.measure() // measure first, because the size of the index's reserve depends on the store's size
	s.findReserve(s.shown.index.Bytes())
	s.noteIndexSize()
	s.measure()
	return nil
}

func (s *Store) readRecords() (err error) {
	s.shown.recent = s.working.snapshot()
	if s.tombstones, err = loadTombstones(s.shown); err != nil {
		return err
	}
	s.shown.tombstones = s.tombstones.copy()
	if s.pgs, err = loadPGs(s.shown); err != nil {
		return err
	}
	counted, err := markAll(s)
	if err != nil {
		return err
	}
	s.blocks.holdBack(s.replayed) // another replay would overwrite them
	s.replayed = nil
	for id, p := range s.pgs.all {
		switch {
		case p.broken:
		case !p.counts:
			p.seals, p.counts = counted[id], true
		case p.seals != counted[id]:
			s.lostWrites.Store(id, true)
			s.damaged.Add(1)
		}
	}
	return nil
}
