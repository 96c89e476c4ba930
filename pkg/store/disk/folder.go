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

	"zeph/pkg/blockio"
	"zeph/pkg/boltmeta"
	"zeph/pkg/store"
)

// Folder is the folder of a stopped store, open for reading. Nothing in it changes: there is no repair, no
// replay of the journal, and no conversion from format 1. Instead, the changes in the journal are kept
// in memory, above the files. A damaged folder opens as far as possible.
type Folder struct {
	dir      string
	lock     *os.File
	id       Identity
	format   int      // 0: unknown
	store    *Store   // nil: the index cannot be read
	pending  uint64   // number of batches in the journal that the index lacks
	problems []string // what is wrong, as far as a start would notice it
}

// OpenFolder opens the folder of a store for reading. It returns an error if there is no store, or if
// a process has it open.
func OpenFolder(dir string) (*Folder, error) {
	_, superErr := os.Stat(filepath.Join(dir, superName))
	_, indexErr := os.Stat(filepath.Join(dir, dbName))
	if errors.Is(superErr, fs.ErrNotExist) && errors.Is(indexErr, fs.ErrNotExist) {
		return nil, fmt.Errorf("folder %s: %w", dir, ErrNoStore)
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

// Close closes the folder.
func (f *Folder) Close() error {
	var err error
	if s := f.store; s != nil {
		err = errors.Join(s.shown.index.Close(), guard(s.db.Close), s.indexFile.Close())
		if s.journal != nil {
			err = errors.Join(err, s.journal.Close())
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

// Problems returns what prevents a start of the store, or makes the start repair something.
func (f *Folder) Problems() []string { return f.problems }

func (f *Folder) problem(err error) bool {
	if err != nil {
		f.problems = append(f.problems, err.Error())
	}
	return err != nil
}

// open opens the files one after the other, and notes what is wrong.
func (f *Folder) open() {
	id, isOld, err := readSuper(f.dir)
	if !f.problem(err) {
		f.id, f.format = id, format
		if isOld {
			f.format = oldFormat
		}
	}
	if text, err := os.ReadFile(filepath.Join(f.dir, suspectName)); err == nil {
		f.problem(fmt.Errorf("the last run found damage, so the next start checks all of %s: %s", dbName, bytes.TrimSpace(text)))
	}
	f.problem(f.openIndex())
	if f.store == nil {
		return
	}
	if f.format == 0 { // the index has a copy of the file super
		f.id = f.store.id
	}
	if f.format != oldFormat {
		f.problem(f.openJournal())
	}
	f.problem(f.store.readRecords())
	if f.store.pgs == nil {
		f.store.pgs = newPGTable()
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
	newest, err := openIndexCommit(db, file)
	if err != nil {
		return fmt.Errorf("open %s: %w", dbName, errors.Join(err, guard(db.Close), file.Close()))
	}
	s := &Store{dir: f.dir, cfg: Config{}.withDefaults(), id: f.id, start: time.Now(), working: newTable(), db: db, indexFile: file}
	s.shown, s.openIndexes = &view{recent: newTable(), index: newest}, 1
	s.blocks = &blockFile{readOnly: true}
	f.store = s
	if f.format == 0 {
		s.id, err = s.storedIdentity()
		return err
	}
	if f.format == oldFormat {
		return nil // it lacks a bucket
	}
	if err := s.checkSelf(); err != nil {
		return fmt.Errorf("%s: %w", dbName, err)
	}
	return nil
}

// openJournal reads the batches that the index lacks, and opens the file block.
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
	err = s.openJournal(true, func(body []byte) error {
		f.pending++
		return s.replay(body)
	})
	if err == nil && s.journal.Size() == 0 {
		f.problem(errors.New("the journal is missing; it held nothing that is needed, and the next start creates it again"))
	}
	s.blocks.resize(max(uint64(size)/store.BlockSize, s.blocks.heldEnd())) // a start would write there, and enlarge the file
	return err
}

// Fsck checks the folder, as Store.Fsck does, and also whether it opens at all. progress receives the number
// of objects that were checked, and that of all objects.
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
		report(store.Finding{Part: store.PartIndex, Text: fmt.Sprintf("%s: byte %d has a wrong bit, which the next start repairs", dbName, at)})
	}
	if wrong.Freelist {
		report(store.Finding{Part: store.PartIndex, Text: dbName + ": the list of free pages is wrong, and the next start repairs it"})
	}
	all := uint64(0)
	for _, p := range f.store.pgs.all {
		all += p.state.Stats.Objects
	}
	return f.store.fsck(ctx, depth, report, func(done uint64) { progress(done, max(all, done)) })
}
