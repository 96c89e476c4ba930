package disk

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"go.etcd.io/bbolt"

	"zeph/internal/disk/blockio"
	"zeph/internal/disk/boltmeta"
	"zeph/internal/disk/durable"
)

// indexDB is the bbolt file that holds the index. Only checkpoints change it. The committer reads its non-atomic fields
// only while no checkpoint is running.
type indexDB struct {
	*env
	views  *views
	strays strays

	indexFiles
	retired      *indexFiles // old index that a rebuild replaced, kept open for its readers; see rebuild.go
	rebuildAfter time.Time   // earliest time for the next rebuild
	shrinks      bool        // the index should be shrunk, because migrating format 1 data has left free pages in it

	// Sizes after the last checkpoint, in bytes; see noteSize.
	bytes atomic.Uint64 // pages in use
	disk  uint64        // allocated disk space; only the committer uses this field

	// Space reserved for the index; see indexspace.go.
	wantedReserve func() uint64 // returns how many bytes should be allocated past the last page
	owned         int64         // file offset at which the allocated space ends
	spare         atomic.Uint64 // bytes allocated past the last page
	low           atomic.Bool   // the reserve is low and the disk is too full to replenish it
	full          atomic.Bool   // a checkpoint is waiting for space
	waits         chan struct{} // signals that a checkpoint has started waiting for space
}

func (x *indexDB) open(isOld bool) (err error) {
	name := filepath.Join(x.dir, dbName)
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
	if err := x.checkFile(name); err != nil {
		return err
	}
	if isOld { // release bbolt's free pages, since the new files may need the space
		if _, err := boltmeta.PunchFree(name); err != nil {
			return err
		}
	}
	if x.indexFiles, err = openIndexFiles(name, info.Size(), x.cfg); err != nil {
		return err
	}
	if isOld {
		x.cfg.committing(name)
		err = boltmeta.Update(x.db, makeBuckets)
		x.cfg.committed(name)
		if err != nil {
			return errors.Join(err, x.indexFiles.close())
		}
	}
	newest, err := x.openCommit()
	if err == nil {
		x.views.init(newest)
		if err = x.checkSelf(); err != nil {
			err = errors.Join(err, newest.Close())
		}
	}
	if err != nil {
		return errors.Join(err, x.indexFiles.close())
	}
	return nil
}

// openCommit returns the newest commit of kv.db, with a reference count of 1.
func (x *indexDB) openCommit() (*index, error) {
	r, err := boltmeta.NewReader(x.db, x.file)
	if err != nil {
		return nil, err
	}
	return &index{r, r.With(cachedFile{x.file}), 1, &x.strays}, nil
}

// checkComplete returns an error if a bucket is missing, because all its rows would seem to be absent.
func (x *index) checkComplete() error {
	for _, name := range buckets {
		if !x.Has(name) {
			return fmt.Errorf("bucket %s is missing; %s", name, replaceAdvice)
		}
	}
	return nil
}

// indexFiles holds the handles of an open index.
type indexFiles struct {
	db    *bbolt.DB
	paths *boltmeta.Paths
	file  *os.File // for reads
}

// openIndexFiles opens an index of the given size in bytes.
func openIndexFiles(name string, size int64, cfg Config) (f indexFiles, err error) {
	space := cmp.Or(cfg.mapBytes, mapSize(size, addressLimit()))
	f.db, err = boltmeta.Open(name, fileMode, bbolt.Options{
		Timeout:         time.Second, // the directory is already locked, so this should never wait
		FreelistType:    bbolt.FreelistMapType,
		InitialMmapSize: space,
		MaxSize:         space - 1, // bbolt also remaps when the index fills the map exactly
		OpenFile:        cfg.openFile,
	})
	if err != nil {
		return f, err
	}
	if f.paths, err = boltmeta.OpenPaths(name, int(size)); err != nil {
		return f, errors.Join(err, guard(f.db.Close))
	}
	if f.file, err = os.Open(name); err != nil {
		return f, errors.Join(err, guard(f.db.Close), f.paths.Close())
	}
	return f, nil
}

// close waits for all readers and closes the handles. It does nothing if f is nil.
func (f *indexFiles) close() error {
	if f == nil {
		return nil
	}
	return errors.Join(guard(f.db.Close), f.paths.Close(), f.file.Close())
}

// checkSelf returns an error if the index belongs to another store or is missing a bucket.
func (x *indexDB) checkSelf() error {
	if err := x.views.shown.index.checkComplete(); err != nil {
		return err
	}
	got, err := x.storedIdentity()
	if err != nil {
		return err
	}
	if got != x.id {
		return fmt.Errorf("it belongs to store %v, but the directory belongs to store %v: %w", got.Store, x.id.Store, ErrOtherStore)
	}
	return nil
}

// storedIdentity returns the identity in the index.
func (x *indexDB) storedIdentity() (Identity, error) {
	value, err := x.views.shown.get(bucketSelf, identityKey)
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
