package disk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"go.etcd.io/bbolt"

	"zeph/internal/disk/blockio"
	"zeph/internal/disk/boltmeta"
	"zeph/pkg/store"
)

// Folder is the directory of a stopped store, opened read-only. Nothing in it is modified: there is no repair, journal
// replay or conversion from format 1. The journal's changes are instead layered over the files in memory. If the store
// is corrupt, Folder exposes whatever is still readable.
type Folder struct {
	dir      string
	lock     *os.File
	id       Identity
	format   int      // 0 if unknown
	store    *Store   // nil if the index is unreadable
	pending  uint64   // journal batches that are not in the index yet
	problems []string // problems that Open would detect
}

// OpenFolder opens a store's directory read-only. It fails if there is no store or a process has it open.
func OpenFolder(dir string) (*Folder, error) {
	_, superErr := os.Stat(filepath.Join(dir, superName))
	_, indexErr := os.Stat(filepath.Join(dir, dbName))
	if errors.Is(superErr, fs.ErrNotExist) && errors.Is(indexErr, fs.ErrNotExist) {
		return nil, fmt.Errorf("directory %s: %w", dir, ErrNoStore)
	}
	lock, err := lockForReading(dir)
	if err != nil {
		return nil, err
	}
	return openFolder(dir, lock), nil
}

func openFolder(dir string, lock *os.File) *Folder {
	f := &Folder{dir: dir, lock: lock}
	f.open()
	return f
}

// Close closes the directory.
func (f *Folder) Close() error {
	var err error
	if s := f.store; s != nil {
		err = errors.Join(s.views.shown.index.Close(), guard(s.index.db.Close), s.index.file.Close())
		if s.wal.journal != nil {
			err = errors.Join(err, s.wal.journal.Close())
		}
		if s.blocks.File != nil {
			err = errors.Join(err, s.blocks.Close())
		}
	}
	if f.lock != nil {
		err = errors.Join(err, unlock(f.lock))
	}
	return err
}

// Problems returns the problems that would make Open fail or repair something.
func (f *Folder) Problems() []string { return f.problems }

func (f *Folder) problem(err error) bool {
	if err != nil {
		f.problems = append(f.problems, err.Error())
	}
	return err != nil
}

// open opens each file in turn and records any problems.
func (f *Folder) open() {
	var err error
	f.id, f.format, err = readSuper(f.dir)
	f.problem(err)
	if text, err := os.ReadFile(filepath.Join(f.dir, suspectName)); err == nil {
		f.problem(fmt.Errorf("corruption was found last time, so the next start will check all of %s: %s", dbName, bytes.TrimSpace(text)))
	}
	f.problem(f.openIndex())
	if f.store == nil {
		return
	}
	if f.format == 0 { // the super file is unreadable, so use the copy of the identity in the index
		f.id = f.store.id
	}
	if f.format != oldFormat {
		f.problem(f.openJournal())
	}
	f.problem(f.store.readRecords())
	if f.store.committer.pgs == nil {
		f.store.committer.pgs = newPGTable()
	}
}

func (f *Folder) openIndex() error {
	name := filepath.Join(f.dir, dbName)
	f.problem(boltmeta.Check(name))
	db, err := boltmeta.Open(name, 0, bbolt.Options{ReadOnly: true, Timeout: time.Second})
	if err != nil {
		return fmt.Errorf("open %s: %w", dbName, err)
	}
	file, err := os.Open(name)
	if err != nil {
		return errors.Join(err, guard(db.Close))
	}
	s := newStore(f.dir, f.id, f.format, Config{}.withDefaults())
	s.index.db, s.index.file, s.blocks.readOnly = db, file, true
	newest, err := s.index.openCommit()
	if err != nil {
		return fmt.Errorf("open %s: %w", dbName, errors.Join(err, guard(db.Close), file.Close()))
	}
	s.views.init(newest)
	f.store = s
	if f.format == 0 {
		s.id, err = s.index.storedIdentity()
		return err
	}
	if f.format == oldFormat {
		return nil // skip checkSelf, which requires a bucket that format 1 does not have
	}
	if err := s.index.checkSelf(); err != nil {
		return fmt.Errorf("%s: %w", dbName, err)
	}
	return nil
}

// openJournal opens the block file and reads the batches that are not in the index yet.
func (f *Folder) openJournal() error {
	s := f.store
	file, err := blockio.OpenReadOnly(filepath.Join(f.dir, blockName))
	if err != nil {
		return err
	}
	s.blocks.File = file
	size, err := file.Size()
	if err != nil {
		return err
	}
	err = s.wal.open(true, func(body []byte) error {
		f.pending++
		return s.committer.replay(body)
	})
	if err == nil && s.wal.journal.Size() == 0 {
		f.problem(errors.New("the journal is missing; it held nothing that is needed, and the next start will recreate it"))
	}
	// Extend the in-memory block count to cover the journaled blocks, as a real replay would extend the file.
	s.blocks.resize(max(uint64(size)/store.BlockSize, s.blocks.heldEnd()))
	return err
}

// Fsck checks the directory like Store.Fsck, and also reports any problems found while opening it. progress receives
// the number of objects checked so far and the total.
func (f *Folder) Fsck(ctx context.Context, depth store.Depth, report func(store.Finding), progress func(done, all uint64)) error {
	for _, text := range f.problems {
		report(store.Finding{Part: store.PartIndex, Text: text})
	}
	if f.store == nil {
		return nil
	}
	wrong, err := boltmeta.Examine(filepath.Join(f.dir, dbName), asWritten)
	if err != nil {
		report(store.Finding{Part: store.PartIndex, Text: fmt.Sprintf("%s: %v; %s", dbName, err, replaceAdvice)})
	}
	for _, at := range wrong.Bits {
		report(store.Finding{Part: store.PartIndex, Text: fmt.Sprintf("%s: byte %d has a flipped bit, which the next start will repair", dbName, at)})
	}
	if wrong.Freelist {
		report(store.Finding{Part: store.PartIndex, Text: dbName + ": the freelist is corrupt, and the next start will repair it"})
	}
	return f.store.fsck(ctx, depth, report, f.store.outOfAllObjects(progress))
}

// outOfAllObjects wraps a progress callback. The returned function takes the number of objects processed, and passes it
// to progress together with the store's total number of objects.
func (s *Store) outOfAllObjects(progress func(done, all uint64)) func(done uint64) {
	all := uint64(0)
	for _, p := range s.committer.pgs.all {
		all += p.state.Stats.Objects
	}
	return func(done uint64) { progress(done, max(all, done)) }
}
