package disk

import (
	"path/filepath"

	"zeph/internal/disk/boltmeta"
	"zeph/pkg/store"
)

// Usage describes how a store uses its space, for operators. Sizes are in bytes.
type Usage struct {
	Folder  string       `json:"folder"`
	Block   SpaceUse     `json:"block"`
	Index   SpaceUse     `json:"index"`
	Journal SpaceUse     `json:"journal"` // for the journal, Used is the number of bytes that a restart would replay
	Buckets []BucketSize `json:"buckets"` // index buckets, including the changes in the journal
}

// SpaceUse is how much of a file is in use.
type SpaceUse struct {
	Bytes uint64 `json:"bytes"`
	Used  uint64 `json:"used_bytes"`
	Disk  uint64 `json:"disk_bytes"` // allocated space, not counting holes
}

// BucketSize is the size of a bucket, excluding bbolt's overhead.
type BucketSize struct {
	Bucket string `json:"bucket"` // see docs/reference/store-format.md
	Rows   uint64 `json:"rows"`
	Keys   uint64 `json:"key_bytes"`
	Values uint64 `json:"value_bytes"`
}

// Usage scans the store and reports its space usage.
func (f *Folder) Usage() (*Usage, error) {
	files, err := f.Files()
	if err != nil {
		return nil, err
	}
	u := &Usage{Folder: f.dir, Buckets: []BucketSize{}}
	for _, file := range files {
		part := map[string]*SpaceUse{blockName: &u.Block, dbName: &u.Index, journalName: &u.Journal}[topOf(file.Name)]
		if part != nil {
			part.Bytes += file.Bytes
			part.Disk += file.Disk
		}
	}
	pages, err := boltmeta.ReadUsage(filepath.Join(f.dir, dbName))
	if !f.problem(err) {
		u.Index.Used = pages.Used()
	}
	if f.store == nil {
		return u, nil
	}
	if f.store.wal.journal != nil && f.pending > 0 {
		u.Journal.Used = uint64(f.store.wal.journal.Bytes())
	}
	used, _ := f.store.blocks.counts()
	u.Block.Used = used * store.BlockSize
	err = f.store.views.look(func(r *reader) error {
		u.Buckets = u.Buckets[:0]
		for _, name := range buckets {
			b := BucketSize{Bucket: string(name)}
			c := r.cursor(name)
			for k, v := c.seek(nil); k != nil; k, v = c.next() {
				b.Rows, b.Keys, b.Values = b.Rows+1, b.Keys+uint64(len(k)), b.Values+uint64(len(v))
			}
			if err := c.err(); err != nil {
				return err
			}
			u.Buckets = append(u.Buckets, b)
		}
		return nil
	})
	f.problem(err)
	return u, nil
}

// topOf returns the first element of a relative path.
func topOf(path string) string {
	for dir := filepath.Dir(path); dir != "."; dir = filepath.Dir(path) {
		path = dir
	}
	return path
}
