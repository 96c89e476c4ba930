package disk

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// Inspection describes a store's directory for operators. Sizes are in bytes.
type Inspection struct {
	Folder   string       `json:"folder"`
	Format   int          `json:"format"` // 0 if unknown
	FSID     string       `json:"fsid"`
	OSD      osdmap.OSDID `json:"osd"`
	Store    string       `json:"store"`
	Moved    bool         `json:"moved"` // the directory was copied or moved; see Store.Moved
	Files    []FileSize   `json:"files"`
	Own      uint64       `json:"own_objects"`     // objects that the OSD stores for itself, such as osdmaps
	Old      uint64       `json:"format1_objects"` // format 1 objects, which are migrated after Open
	Pending  uint64       `json:"pending_batches"` // journal batches not yet in kv.db, which Open replays
	Unclean  bool         `json:"unclean"`         // the last shutdown was unclean
	Stops    uint64       `json:"unclean_stops"`   // number of unclean shutdowns, including the most recent one
	PGs      []PGSize     `json:"pgs"`
	Problems []string     `json:"problems"` // problems that would make Open fail or repair something
}

// FileSize is the size of a file.
type FileSize struct {
	Name  string `json:"name"`
	Bytes uint64 `json:"bytes"`      // apparent size
	Disk  uint64 `json:"disk_bytes"` // allocated space, not counting holes
}

// PGSize is the size of a PG.
type PGSize struct {
	PG         string `json:"pg"`
	Objects    uint64 `json:"objects"`
	Bytes      uint64 `json:"bytes"`
	OmapRows   uint64 `json:"omap_rows"`
	LogEntries uint64 `json:"log_entries"`
	Head       string `json:"head"` // version of the newest log entry
	Damaged    bool   `json:"damaged,omitempty"`
}

// Inspect summarizes the readable contents of the directory.
func (f *Folder) Inspect() (*Inspection, error) {
	files, err := f.Files()
	if err != nil {
		return nil, err
	}
	in := &Inspection{
		Folder: f.dir, Format: f.format, FSID: f.id.FSID.String(), OSD: f.id.OSD, Store: f.id.Store.String(),
		Moved: f.moved(), Files: files, Pending: f.pending, PGs: []PGSize{},
	}
	if s := f.store; s != nil {
		in.Old = s.migration.chunked
		if s.wal.journal != nil {
			in.Stops, in.Unclean = s.wal.countStops()
		}
		f.problem(s.views.look(func(r *reader) error {
			in.Own = 0
			c := r.cursor(bucketObjects)
			end := objectBound(store.Key{Pool: 1})
			for k, _ := c.seek(nil); k != nil && string(k) < string(end); k, _ = c.next() {
				in.Own++
			}
			return c.err()
		}))
		in.PGs = sizesOf(s.committer.pgs)
	}
	in.Problems = append([]string{}, f.problems...)
	return in, nil
}

// sizesOf returns the sizes of all PGs, sorted by PG.
func sizesOf(t *pgTable) []PGSize {
	sizes := make([]PGSize, 0, len(t.all))
	for _, id := range slices.SortedFunc(maps.Keys(t.all), osdmap.PGID.Compare) {
		p := t.all[id]
		n := p.state.Stats
		sizes = append(sizes, PGSize{id.String(), n.Objects, n.Bytes, n.OmapRows, n.LogEntries, p.state.Head.String(), p.broken})
	}
	return sizes
}

// moved reports whether Open would treat the directory as moved.
func (f *Folder) moved() bool {
	if f.lock == nil {
		return true
	}
	now, err := currentLocation(f.lock)
	return err != nil || !now.is(readLocation(f.dir))
}

// Files returns the files in the directory, sorted by name.
func (f *Folder) Files() ([]FileSize, error) { return filesIn(f.dir) }

func filesIn(dir string) (files []FileSize, err error) {
	err = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil // it was removed in the meantime
		}
		if err != nil {
			return err
		}
		name, err := filepath.Rel(dir, path)
		files = append(files, FileSize{name, uint64(info.Size()), allocated(info)})
		return err
	})
	slices.SortFunc(files, func(a, b FileSize) int { return cmp.Compare(a.Name, b.Name) })
	return files, err
}

// ObjectRecord describes an object's record for operators.
type ObjectRecord struct {
	Pool      osdmap.PoolID    `json:"pool"`
	PG        string           `json:"pg"` // empty if the object belongs to no PG
	Namespace string           `json:"namespace"`
	Name      string           `json:"name"`
	Hash      uint32           `json:"hash"`
	Bytes     uint64           `json:"bytes"`
	Version   string           `json:"version"`
	Modified  osdmap.UnixMilli `json:"modified_ms"`
	OmapRows  uint64           `json:"omap_rows"`
	Attrs     []AttrValue      `json:"attributes"`
	Blocks    []BlockRun       `json:"blocks"`  // data locations; unlisted ranges are holes
	Old       bool             `json:"format1"` // the data is in kv.db, as in format 1
	Damage    string           `json:"damage,omitempty"`
	Shard     uint8            `json:"shard,omitempty"` // 0 if the object is not a shard
	Clone     string           `json:"clone,omitempty"` // the version that a clone preserves; empty for the object itself
}

// AttrValue is an attribute of an object.
type AttrValue struct {
	Name  string `json:"name"`
	Value []byte `json:"value"` // base64-encoded in JSON
}

// BlockRun is a range of an object's data that is contiguous in the block file. All values are in bytes.
type BlockRun struct {
	Off   uint64 `json:"offset"`
	Bytes uint64 `json:"bytes"`
	At    uint64 `json:"at"` // offset in the block file
}

// Objects returns the records of the objects with the given name in a pool, across all namespaces.
func (f *Folder) Objects(pool osdmap.PoolID, name string) (found []ObjectRecord, err error) {
	if f.store == nil {
		return nil, fmt.Errorf("directory %s: %s cannot be read: zeph-osd store inspect shows why", f.dir, dbName)
	}
	err = f.store.views.look(func(r *reader) error {
		found = nil
		// Scan all objects, because computing the name's hash would require pool settings that are not available
		// offline.
		c := r.cursor(bucketObjects)
		end := objectBound(store.Key{Pool: pool + 1})
		for k, _ := c.seek(objectBound(store.Key{Pool: pool})); k != nil && string(k) < string(end); k, _ = c.next() {
			key, rest, err := splitObject(k)
			if err != nil || len(rest) > 0 || key.Name != name {
				continue
			}
			o, err := loadObject(r.view, key)
			if err != nil {
				return err
			}
			record, err := r.describe(o)
			if err != nil {
				return err
			}
			if p := f.store.committer.pgs.ownerOf(key); p != nil {
				record.PG = p.state.Span.PG.String()
			}
			found = append(found, record)
		}
		return c.err()
	})
	return found, err
}

func (r *reader) describe(o *object) (ObjectRecord, error) {
	info := o.record.info
	d := ObjectRecord{
		Pool: o.key.Pool, Namespace: o.key.Namespace, Name: o.key.Name, Hash: o.key.Hash, Bytes: info.Size,
		Version: info.Version.String(), Modified: info.Modified, OmapRows: info.OmapRows,
		Attrs: []AttrValue{}, Blocks: []BlockRun{}, Old: o.record.chunks != nil, Shard: info.Shard,
	}
	if o.key.IsClone() {
		d.Clone = o.key.Clone.String()
	}
	if o.broken {
		d.Damage = o.why().Error()
		return d, nil
	}
	for _, a := range o.record.copyAttrs() {
		d.Attrs = append(d.Attrs, AttrValue(a))
	}
	for block, end := uint64(0), blocksOf(info.Size); block < end && !d.Old; {
		g, err := o.group(r.view, uint32(block/groupBlocks))
		if err != nil {
			return d, err
		}
		i := int(block % groupBlocks)
		n := uint64(g.adjacent(i))
		switch at := g.at[i]; {
		case at >= lostBlock:
			d.Damage = fmt.Sprintf("the addresses of the blocks from byte %d on are corrupt", block*store.BlockSize)
		case at != 0:
			d.addRun(BlockRun{block * store.BlockSize, n * store.BlockSize, at * store.BlockSize})
		}
		block += n
	}
	return d, nil
}

// addRun adds a range, or extends the last one if the two are adjacent.
func (d *ObjectRecord) addRun(r BlockRun) {
	if n := len(d.Blocks); n > 0 {
		last := &d.Blocks[n-1]
		if last.Off+last.Bytes == r.Off && last.At+last.Bytes == r.At {
			last.Bytes += r.Bytes
			return
		}
	}
	d.Blocks = append(d.Blocks, r)
}
