package bucket

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"zeph/gateway/s3/internal/index"
	"zeph/internal/backup/s3backup"
	"zeph/internal/backup/s3pools"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// A backup has a snapshot of the index, but the data pools are from later, so a version's data may be gone by then.
// Data objects are written before the index refers to them, and never change or come back. One that still exists after
// its pool was exported is therefore in the archive. For each of the others, SaveChanges asks the live index what has
// happened, and ApplyChanges repeats that in the restored one.

// changeRecord says that the data of a version or upload was removed during a backup.
type changeRecord struct {
	MissingVersion
	Data     string    `json:"data"` // identifies the version
	Modified time.Time `json:"modified"`
	// Current is set if it was the current version. Now is then the key's current version at a later time, or nil if
	// the key had none left.
	Current bool         `json:"current,omitempty"`
	Now     *replacement `json:"now,omitempty"`
}

// replacement is a version with its data.
type replacement struct {
	Object     Object      `json:"object"`
	Versioning string      `json:"versioning,omitempty"` // the bucket's state
	Body       []byte      `json:"body,omitempty"`       // inline data
	Saved      []savedData `json:"saved,omitempty"`
}

// savedData locates a data object in the file with the suffix s3backup.DataFile.
type savedData struct {
	Name   string            `json:"name"`
	Xattrs map[string][]byte `json:"xattrs"`
	Offset int64             `json:"offset"`
	Size   int64             `json:"size"`
}

// Entry is a version or an upload.
type Entry struct {
	Object
	Bucket   string
	UploadID string // empty for a version

	b *space
}

func (e *Entry) String() string {
	return fmt.Sprintf("%s/%q (%s)", e.Bucket, e.Key, cmp.Or(e.UploadID, e.Version, "null version"))
}

// walkParallel is the number of entries that a walk visits at once.
const walkParallel = 16

// Walk calls visit concurrently for each version and upload in a pool. The Store is only for reading them.
func Walk(ctx context.Context, pool client.Pool, visit func(context.Context, *Store, *Entry) error) (buckets int, err error) {
	return walkPool(ctx, pool, visit, nil)
}

// walkPool is like Walk. If corrupt is not nil, it is told of each bucket with a corrupt index, and the walk continues.
func walkPool(ctx context.Context, pool client.Pool, visit func(context.Context, *Store, *Entry) error,
	corrupt func(error)) (buckets int, err error) {
	s := newStore(Config{Pool: pool}, defaultTimes)
	all, err := s.Buckets(ctx, "", "", math.MaxInt)
	for i := 0; i < len(all) && err == nil; i++ {
		var b *space
		b, err = s.spaceOf(&all[i])
		for _, kind := range []byte{kindOlder, kindCurrent, kindUpload} { // ApplyChanges relies on this order
			if err == nil {
				err = b.walk(ctx, kind, visit)
			}
		}
		if corrupt != nil && errors.Is(err, errCorruptIndex) {
			corrupt(fmt.Errorf("bucket %s: %w", all[i].Name, err))
			err = nil
		}
		if errors.Is(err, index.ErrRemoved) {
			if r, _ := s.record(ctx, b.Name); r != nil && r.State == removing {
				err = nil
			}
		}
		if err != nil {
			return 0, fmt.Errorf("bucket %s: %w", all[i].Name, err)
		}
	}
	return len(all), err
}

var errCorruptIndex = errors.New("part of its index is unreadable")

// RecreateIndexes creates empty index shards in place of those that a backup could not save, so that the other keys of
// their buckets can be used.
func RecreateIndexes(ctx context.Context, pool client.Pool) error {
	r := &restore{store: newStore(Config{Pool: pool}, defaultTimes)}
	if err := r.store.finish(ctx); err != nil { // a bucket that was being removed must not get its index back
		return err
	}
	return r.eachBucket(ctx, func(b *space) error { return b.index.Create(ctx) })
}

func (b *space) walk(ctx context.Context, kind byte, visit func(context.Context, *Store, *Entry) error) error {
	team, ctx := errgroup.WithContext(ctx)
	team.SetLimit(walkParallel)
	for row, err := range b.index.Scan(ctx, kind, "", index.Position{}).Rows() {
		e := &Entry{Bucket: b.Name, b: b}
		if err == nil {
			e.Object, err = parseObject(row)
		} else if errors.Is(err, client.ErrDamaged) {
			err = fmt.Errorf("%w: %w", errCorruptIndex, err)
		}
		if err != nil {
			return cmp.Or(team.Wait(), err)
		}
		if kind == kindUpload {
			e.UploadID = row.Sub
		}
		team.Go(func() error { return visit(ctx, b.store, e) })
	}
	return team.Wait()
}

// SaveOptions configures SaveChanges.
type SaveOptions struct {
	Snap    string // the pool's snapshot; the data pools have a later one of this name, or have been exported since
	Changes io.Writer
	Data    *os.File // an empty file
	// Visit is called concurrently for each entry. lost is set if the index refers to data that does not exist.
	Visit func(ctx context.Context, e *Entry, lost bool) error
}

// saver is one call of SaveChanges.
type saver struct {
	SaveOptions
	corrupt  func(error) // see SaveReadableChanges
	live     *Store
	sources  map[string]client.Pool // what the backup has of each label's pool
	borrowed map[string]bool        // the labels whose data another pool's gateways are known to remove

	mu      sync.Mutex
	size    int64 // the valid length of Data
	summary s3backup.Summary
}

// SaveChanges writes what a backup of a pool and its data pools needs in addition to their archives.
func SaveChanges(ctx context.Context, pool client.Pool, opt SaveOptions) (s3backup.Summary, error) {
	return SaveReadableChanges(ctx, pool, opt, nil)
}

// SaveReadableChanges is like SaveChanges, but if corrupt is not nil, it reports unreadable entries and indexes to it,
// possibly concurrently, and continues. The export of their pool fails on the same objects.
func SaveReadableChanges(ctx context.Context, pool client.Pool, opt SaveOptions, corrupt func(error)) (s3backup.Summary, error) {
	s := &saver{SaveOptions: opt, corrupt: corrupt, live: newStore(Config{Pool: pool}, defaultTimes), borrowed: map[string]bool{}}
	s.summary.DataPools = map[string]osdmap.PoolID{}
	snap, err := pool.Snap(ctx, opt.Snap)
	if err == nil {
		_, err = ReadFormat(ctx, pool)
	}
	if err == nil {
		err = s.findSources(ctx, snap)
	}
	if err == nil {
		s.summary.Buckets, err = walkPool(ctx, snap, s.visit, corrupt)
	}
	return s.summary, cmp.Or(err, opt.Data.Truncate(s.size))
}

func (s *saver) findSources(ctx context.Context, snap client.Pool) error {
	s.sources = map[string]client.Pool{"": snap}
	links, err := readLinks(ctx, s.live.cfg.Pool)
	if err != nil {
		return err
	}
	m, err := snap.Client().Map(ctx, client.MapOptions{})
	if err != nil {
		return err
	}
	for _, l := range links {
		if _, err := snap.GetOmap(ctx, runsObject, rowPool+l.label); errors.Is(err, client.ErrNotFound) || l.pool.ID() == 0 {
			continue
		}
		source, err := l.pool.Snap(ctx, s.Snap)
		if errors.Is(err, client.ErrNoSnap) {
			source = l.pool
		} else if err != nil {
			return err
		}
		s.sources[l.label], s.summary.DataPools[l.label] = source, l.pool.ID()
		if l.tenure == borrowed {
			s.summary.Borrowed = append(s.summary.Borrowed, l.label)
			// A label also counts as borrowed if only its name matches, as it does after its pool was recreated.
			_, hasHome := m.Pool(l.binding.Home)
			s.borrowed[l.label] = l.binding.Cluster == s3pools.ClusterOf(m) && l.binding.Pool == l.pool.ID() &&
				(hasHome || l.binding.Home == 0)
		}
	}
	return nil
}

func (s *saver) visit(ctx context.Context, _ *Store, e *Entry) error {
	err := s.findData(ctx, e)
	if s.corrupt != nil && errors.Is(err, client.ErrDamaged) {
		s.corrupt(fmt.Errorf("%v: %w", e, err))
		err = nil
	}
	gone := errors.Is(err, client.ErrNotFound) || errors.Is(err, ErrNoUpload)
	if err != nil && !gone {
		return fmt.Errorf("%v: %w", e, err)
	}
	s.mu.Lock()
	if !e.Marker && e.UploadID == "" {
		s.summary.Versions++
	}
	if gone {
		err = s.record(ctx, e)
	}
	s.mu.Unlock()
	if err != nil && err != errStillListed {
		return fmt.Errorf("%v: %w", e, err)
	}
	return s.Visit(ctx, e, err != nil)
}

// findData returns client.ErrNotFound or ErrNoUpload unless the backup has all of an entry's data.
func (s *saver) findData(ctx context.Context, e *Entry) error {
	pool, exists := s.sources[e.b.DataPool]
	pool, err := pool.Namespace(e.Bucket)
	var names []string
	switch {
	case e.UploadID != "":
		var parts []Part
		parts, err = e.b.partsAfter(ctx, &Upload{ID: e.UploadID, Object: e.Object}, 0, maxParts)
		names = dataOf(parts)
	case e.Data != "" && exists:
		names, err = dataNames(ctx, pool, &e.Object)
	case e.Data != "":
		err = client.ErrNotFound
	}
	for i := 0; i < len(names) && err == nil; i++ {
		err = client.ErrNotFound
		if exists {
			_, err = pool.Stat(ctx, names[i])
		}
	}
	return err
}

// dataNames returns the data objects of a version that has any, including its part list.
func dataNames(ctx context.Context, pool client.Pool, o *Object) ([]string, error) {
	if o.Parts == 0 {
		return []string{o.Data}, nil
	}
	var parts []Part
	text, _, err := pool.Get(ctx, o.Data)
	if err == nil {
		err = json.Unmarshal(text, &parts)
	}
	return append(dataOf(parts), o.Data), err
}

func dataOf(parts []Part) (names []string) {
	for _, p := range parts {
		if p.Data != "" {
			names = append(names, p.Data)
		}
	}
	return names
}

// errStillListed means that data is missing although no client has removed it.
var errStillListed = errors.New("the index still refers to the data")

// maxReplacements is how often a key's data may be removed while it is being saved. Gateways keep replaced data for
// minutes, so this takes an object that is both huge and busy.
const maxReplacements = 10

// record writes the change for an entry whose data is gone. The caller holds s.mu.
func (s *saver) record(ctx context.Context, e *Entry) (err error) {
	c := changeRecord{MissingVersion: MissingVersion{e.Bucket, e.Key, e.Version, e.UploadID}, Data: e.Data,
		Modified: e.Modified, Current: e.Latest}
	start := s.size
	for attempt := 1; ; attempt++ {
		s.size = start
		if c.Now, err = s.follow(ctx, e); !errors.Is(err, client.ErrNotFound) && !errors.Is(err, client.ErrChanged) {
			break
		}
		if attempt == maxReplacements {
			return fmt.Errorf("its data is missing, or it is replaced faster than it can be read: %v", err)
		}
	}
	if err == errStillListed && s.borrowed[e.b.DataPool] { // the original's clients have removed it
		c.Current, err = false, nil
	}
	if err != nil && !isNoBucket(err) {
		return err
	}
	if c.Now != nil && !c.Now.Object.Marker {
		s.summary.Overwritten++
	} else {
		s.summary.Deleted++
	}
	return json.NewEncoder(s.Changes).Encode(c)
}

// follow looks for an entry in the live index. If it was a current version, follow saves the key's current version.
func (s *saver) follow(ctx context.Context, e *Entry) (*replacement, error) {
	r, err := s.live.record(ctx, e.Bucket)
	if err != nil || r == nil || !r.Created.Equal(e.b.Created) {
		return nil, err
	}
	b, err := s.live.spaceOf(&r.Bucket)
	if err != nil {
		return nil, err
	}
	if e.UploadID != "" {
		value, err := b.index.Get(ctx, kindUpload, e.Key, e.UploadID)
		if value != nil {
			err = errStillListed
		}
		return nil, err
	}
	now, err := b.entry(ctx, kindCurrent, e.Key, "", "")
	if now == nil {
		return nil, err
	}
	same := now
	if place := now.placeOf(cmp.Or(e.Version, nullVersion)); place != "" {
		same, err = b.entry(ctx, kindOlder, e.Key, place, e.Version)
	}
	if same != nil && same.Data == e.Data {
		err = errStillListed
	}
	if err != nil || !e.Latest {
		return nil, err
	}
	if len(now.body) != now.Inline {
		return nil, errStillListed
	}
	saved, err := s.saveData(ctx, b, &now.Object)
	return &replacement{now.Object, r.Versioning, now.body, saved}, err
}

// saveData appends the data objects of a live version to s.Data.
func (s *saver) saveData(ctx context.Context, b *space, o *Object) (all []savedData, err error) {
	if o.Data == "" {
		return nil, nil
	}
	pool, err := b.dataPool(ctx)
	if err != nil {
		return nil, err
	}
	names, err := dataNames(ctx, pool, o)
	for i := 0; i < len(names) && err == nil; i++ {
		d := savedData{Name: names[i], Offset: s.size}
		var info client.Info
		if d.Xattrs, err = pool.Xattrs(ctx, d.Name); err == nil {
			info, err = pool.GetTo(ctx, d.Name, io.NewOffsetWriter(s.Data, d.Offset))
		}
		d.Size = int64(info.Size)
		all, s.size = append(all, d), s.size+d.Size
	}
	return all, err
}

// ApplyChanges applies the output of SaveChanges to a restored pool, which no gateway may be serving. features are the
// ones that the original used after SaveChanges. If data is nil, it skips the changes that need it. It is idempotent.
func ApplyChanges(ctx context.Context, pool client.Pool, features []Feature, changes io.Reader, data io.ReaderAt) error {
	if err := checkIdle(ctx, pool); err != nil {
		return err
	}
	if err := Enable(ctx, pool, features...); err != nil {
		return err
	}
	s := newStore(Config{Pool: pool}, defaultTimes)
	s.cfg.Grace = 0 // nothing is reading
	dec := json.NewDecoder(changes)
	for dec.DisallowUnknownFields(); ; {
		var c changeRecord
		if err := dec.Decode(&c); err == io.EOF {
			return nil
		} else if err != nil {
			return fmt.Errorf("read the changes: %w", err)
		}
		if data == nil && c.Now != nil && len(c.Now.Saved) > 0 {
			continue
		}
		if err := s.apply(ctx, &c, data); err != nil {
			return fmt.Errorf("apply the change to %s/%q: %w", c.Bucket, c.Key, err)
		}
	}
}

// errApplied ends the steps of a change.
var errApplied = errors.New("the change has been applied")

func (s *Store) apply(ctx context.Context, c *changeRecord, data io.ReaderAt) error {
	b, err := s.space(ctx, c.Bucket)
	if err == nil && c.Now != nil && c.Now.Versioning != "" && b.Versioning == "" {
		if err = s.Annotate(ctx, b.Name, func(b *Bucket) error { b.Versioning = c.Now.Versioning; return nil }); err == nil {
			b, err = s.space(ctx, c.Bucket)
		}
	}
	if err == nil && c.Now != nil {
		err = b.loadData(ctx, c.Now.Saved, data)
	}
	if err == nil && c.Upload != "" {
		err = b.abort(ctx, c.Key, c.Upload)
	}
	for err == nil && c.Upload == "" {
		err = b.change(ctx, c.Key, c.step)
	}
	removedWithBucket := c.Now == nil && errors.Is(err, ErrNoBucket)
	if errors.Is(err, errApplied) || errors.Is(err, ErrNoUpload) || removedWithBucket {
		return nil
	}
	return err
}

func (b *space) loadData(ctx context.Context, saved []savedData, data io.ReaderAt) error {
	for _, d := range saved {
		pool, err := b.dataPoolFor(ctx, owned)
		if err == nil {
			_, err = pool.Put(ctx, d.Name, io.NewSectionReader(data, d.Offset, d.Size), client.PutOptions{Xattrs: d.Xattrs})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// step removes or adds one version, or returns errApplied.
func (c *changeRecord) step(v *versions) error {
	drop := func(o Object, place string) error {
		o.Extra = withoutExtra(o.Extra, ExtraHold, ExtraRetention) // the original has let a client remove it
		return v.remove(&o, place)
	}
	old, place, err := v.find(cmp.Or(c.Version, nullVersion))
	alreadyRemoved := c.Now == nil && v.current == nil
	hidesWanted := c.Now != nil && v.current != nil && v.current.Modified.After(c.Now.Object.Modified)
	switch {
	case err != nil && !errors.Is(err, ErrNoVersion):
		return err
	case err == nil && old.Data == c.Data:
		return drop(*old, place)
	case !c.Current || alreadyRemoved:
		return errApplied
	case v.current != nil && v.current.Modified.After(c.Modified): // not from the snapshot, so a client may have written it
		return errApplied
	case c.Now == nil || hidesWanted:
		return drop(v.current.Object, "")
	case v.current != nil && v.current.Modified.Equal(c.Now.Object.Modified) && v.current.Version == c.Now.Object.Version:
		return errApplied
	}
	o := c.Now.Object
	if old, place, err = v.find(cmp.Or(o.Version, nullVersion)); err == nil {
		return drop(*old, place)
	} else if !errors.Is(err, ErrNoVersion) {
		return err
	}
	o.body = c.Now.Body
	return v.reinstate(&o)
}

// reinstate makes o the current version, with the ID and the time that it has. It must be newer than all others.
func (v *versions) reinstate(o *Object) error {
	if o.Upload != "" { // if the snapshot has the upload, aborting it would remove this version's parts
		value, err := v.rows.Get(kindUpload, o.Upload)
		if value != nil {
			var u Object
			v.rows.Set(kindUpload, o.Upload, nil)
			if err = json.Unmarshal(value, &u); err == nil {
				err = v.discardData(garbage{Data: u.Data, Upload: true, Needed: o.Data})
			}
		}
		if err != nil {
			return err
		}
	}
	if o.Data != "" { // a version whose metadata was replaced has the data of the one that step has dropped
		v.rows.Set(kindGarbage, dataID(o.Data), nil)
	}
	null := ""
	if c := v.current; c != nil {
		null = c.Null
		if c.Version == "" {
			null = c.place()
		}
		if err := v.set(kindOlder, c.place(), c.Object); err != nil {
			return err
		}
	}
	v.setBody(o)
	return v.set(kindCurrent, "", current{*o, null})
}
