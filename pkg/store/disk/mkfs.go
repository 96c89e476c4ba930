package disk

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"go.etcd.io/bbolt"

	"zeph/internal/disk/boltmeta"
	"zeph/internal/disk/durable"
	"zeph/pkg/store/disk/internal/journal"
)

const journalName = "journal"

// Mkfs creates an empty store in dir, creating the directory if necessary, and returns its identity. A zero id.Store is
// replaced with a random id. Anything left by an interrupted Mkfs is overwritten.
func Mkfs(dir string, id Identity) (Identity, error) {
	if id.Store.IsZero() {
		id.Store = newUUID()
	}
	if err := durable.MkdirPrivate(dir); err != nil {
		return Identity{}, err
	}
	lock, err := lockDir(dir)
	if err != nil {
		return Identity{}, err
	}
	err = mkfs(dir, id, lock)
	return id, errors.Join(err, unlock(lock))
}

func mkfs(dir string, id Identity, lock *os.File) error {
	if had, err := ReadSuper(dir); err == nil {
		return fmt.Errorf("directory %s has the store %v of %v, cluster %v: %w", dir, had.Store, had.OSD, had.FSID, ErrExists)
	} else if !errors.Is(err, ErrNoStore) {
		return err
	}
	if err := removeUnused(dir); err != nil {
		return fmt.Errorf("directory %s: %w", dir, err)
	}
	options := *bbolt.DefaultOptions
	options.OpenFile = createIndex
	db, err := boltmeta.Open(filepath.Join(dir, dbName), fileMode, options)
	if err != nil {
		return fmt.Errorf("directory %s: create %s: %w", dir, dbName, err)
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		if err := makeBuckets(tx); err != nil {
			return err
		}
		return tx.Bucket(bucketSelf).Put(identityKey, sealed(bucketSelf, identityKey, []byte(id.text())))
	})
	if err := errors.Join(err, db.Close()); err != nil {
		return fmt.Errorf("directory %s: create %s: %w", dir, dbName, err)
	}
	if err := makeFiles(dir, Config{}.withDefaults()); err != nil {
		return fmt.Errorf("directory %s: %w", dir, err)
	}
	if err := writeLocation(dir, lock); err != nil {
		return fmt.Errorf("directory %s: %w", dir, err)
	}
	return writeSuper(dir, id, format) // write the super file last, because it marks the directory as a store
}

// Keys in bucketSelf, which holds the store's own metadata.
var (
	identityKey   = []byte("identity")   // contents of the super file, as written by Mkfs
	journalKey    = []byte("journal")    // u64: journal ID
	checkpointKey = []byte("checkpoint") // u64: number of the newest batch in the index
	startedKey    = []byte("started")    // u64: newest batch that may be partially written to the index
	stopsKey      = []byte("stops")      // u64: lower bound on the number of unclean shutdowns; see markOpen
)

// makeBuckets creates any missing buckets and the journal id. The id is random and never exposed, so a client cannot
// craft an object whose data looks like a journal batch.
func makeBuckets(tx *bbolt.Tx) error {
	for _, name := range buckets {
		if _, err := tx.CreateBucketIfNotExists(name); err != nil {
			return err
		}
	}
	self := tx.Bucket(bucketSelf)
	if self.Get(journalKey) != nil {
		return nil
	}
	var id [8]byte
	_, _ = rand.Read(id[:]) // never fails
	return errors.Join(
		self.Put(journalKey, sealed(bucketSelf, journalKey, id[:])),
		self.Put(checkpointKey, sealed(bucketSelf, checkpointKey, make([]byte, 8))),
	)
}

// makeFiles creates the journal and the block file, replacing incomplete ones.
func makeFiles(dir string, cfg Config) error {
	name := filepath.Join(dir, journalName)
	if err := os.RemoveAll(name); err != nil {
		return err
	}
	if err := journal.Create(name, cfg.journal(0)); err != nil {
		return fmt.Errorf("create the journal: %w", err)
	}
	blocks := new(blockFile)
	if err := blocks.open(dir, cfg); err != nil {
		return err
	}
	return errors.Join(blocks.Sync(), blocks.Close(), durable.SyncDir(dir))
}

// numberRow returns a row of bucketSelf that stores n under key.
func numberRow(key []byte, n uint64) row {
	return row{bucketSelf[0], key, sealed(bucketSelf, key, binary.LittleEndian.AppendUint64(nil, n))}
}

// number reads the integer stored under key in bucketSelf.
func (v *view) number(key []byte) (uint64, error) {
	value, err := v.get(bucketSelf, key)
	if err != nil {
		return 0, err
	}
	payload, err := unsealed(bucketSelf, key, value)
	if err != nil || len(payload) != 8 {
		return 0, fmt.Errorf("row %q of the index: %w", key, errors.Join(err, errChecksum))
	}
	return binary.LittleEndian.Uint64(payload), nil
}
