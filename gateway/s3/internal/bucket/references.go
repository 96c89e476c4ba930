package bucket

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"zeph/gateway/s3/internal/index"
	"zeph/pkg/client"
)

// sweeper finds data objects that no index entry references. It concludes that only from the entries themselves:
// modification times prove nothing, because a copy or a clock can change them, and neither does a missing index. It is
// safe for concurrent use.
type sweeper struct {
	store *Store
	dry   bool // only report unreferenced data

	mu     sync.Mutex
	known  map[[2]string]*references // by bucket and key
	cached int                       // number of names and places in known
}

// references is what the versions of one key referred to when they were read.
type references struct {
	data   map[string]bool // data objects, part lists and parts
	places map[string]bool // the sort positions of the versions
	unsure bool            // a part list is missing, so any part may be referenced
}

// maxCachedReferences bounds a sweeper's cache, which keeps it from reading a key's versions again for each of them.
const maxCachedReferences = 1 << 18

// sweepAll calls sweep for the objects in a pool that have the given prefix and that selects accepts. It calls found,
// concurrently, for each unreferenced one.
func (w *sweeper) sweepAll(ctx context.Context, pool client.Pool, prefix string,
	selects func(client.Info) bool, found func(client.Info)) error {
	team, ctx := errgroup.WithContext(ctx)
	team.SetLimit(cleanParallel)
	for info, err := range pool.List(ctx, client.ListOptions{Prefix: prefix, AllNamespaces: true}) {
		if err != nil {
			return errors.Join(err, team.Wait())
		}
		if !selects(info) {
			continue
		}
		team.Go(func() error {
			unreferenced, err := w.sweep(ctx, pool, info)
			if err != nil {
				return fmt.Errorf("data %s of the bucket %s: %w", info.Name, info.Namespace, err)
			}
			if unreferenced {
				found(info)
			}
			return nil
		})
	}
	return team.Wait()
}

// sweep reports whether a data object is unreferenced, and if so removes it or schedules its removal.
func (w *sweeper) sweep(ctx context.Context, pool client.Pool, info client.Info) (bool, error) {
	s := w.store
	pool, err := pool.Namespace(info.Namespace)
	if err != nil {
		return false, err
	}
	attrs, err := pool.Xattrs(ctx, info.Name)
	if err != nil || len(attrs[attrKey]) == 0 { // without the key, there is no telling which entries to read
		return false, unlessNotFound(err)
	}
	b, err := s.space(ctx, info.Namespace)
	if err == nil {
		var unreferenced bool
		if unreferenced, err = w.sweepIn(ctx, b, pool, info.Name, attrs); !isNoBucket(err) {
			return unreferenced, err
		}
	}
	if !isNoBucket(err) {
		return false, err
	}
	if gone, err := s.isGone(ctx, info.Namespace, string(attrs[attrKey])); !gone || err != nil || w.dry {
		return gone, err
	}
	return true, removeData(ctx, pool, info.Name)
}

func isNoBucket(err error) bool {
	return errors.Is(err, ErrNoBucket) || errors.Is(err, index.ErrRemoved)
}

func unlessNotFound(err error) error {
	if errors.Is(err, client.ErrNotFound) {
		return nil
	}
	return err
}

// isGone reports whether the catalogue and the index shard of a key agree that a bucket has been removed. If only one
// of them is missing, the pool has been restored in part, and the rest may follow.
func (s *Store) isGone(ctx context.Context, bucket, key string) (bool, error) {
	if _, err := s.cfg.Pool.Stat(ctx, catalogueObject); err != nil {
		return false, unlessNotFound(err)
	}
	r, err := s.record(ctx, bucket)
	inCatalogue := err == nil && r != nil && r.State != removing
	if err != nil || inCatalogue {
		return false, err
	}
	pool, err := s.cfg.Pool.Namespace(bucket)
	if err != nil {
		return false, err
	}
	_, err = index.New(pool, s.cfg.Shards).Get(ctx, kindCurrent, key, "")
	if errors.Is(err, index.ErrRemoved) {
		return true, nil
	}
	return false, err
}

// sweepIn is like sweep, for an object in the namespace of an existing bucket.
func (w *sweeper) sweepIn(ctx context.Context, b *space, pool client.Pool, name string, attrs map[string][]byte) (bool, error) {
	_, tracksUpload := attrs[attrState]
	expected, err := b.poolOf(ctx, tracksUpload)
	if errors.Is(err, client.ErrNoPool) { // the bucket's label may yet be bound to this pool
		return false, nil
	}
	if err != nil {
		return false, err
	}
	// An earlier bucket of this name had another data pool, or the label is bound to the wrong one.
	elsewhere := expected.ID() != pool.ID()
	key, upload := string(attrs[attrKey]), string(attrs[attrUpload])
	if open, err := w.leaveToUpload(ctx, b, upload, name); open || err != nil {
		return false, err
	}
	now, err := b.current(ctx, key)
	isCurrent := err == nil && now != nil && now.Data == name // the usual case
	if err != nil || isCurrent {
		return false, err
	}
	refs, err := w.referencesOf(ctx, b, key)
	if err != nil {
		return false, err
	}
	mayBeReferenced := refs.unsure && upload != ""
	if refs.data[name] || mayBeReferenced {
		return false, nil
	}
	named, change := false, b.change
	if w.dry {
		change = b.tryChange // never enables a feature
	}
	err = change(ctx, key, func(v *versions) (err error) {
		if named, err = v.names(ctx, name, upload != "", refs.places); err != nil || named || w.dry || elsewhere {
			return err
		}
		return v.discardData(garbage{Data: name, Unstarted: tracksUpload, After: w.store.Times().Cluster()})
	})
	if err == nil && !named && !w.dry && elsewhere {
		err = removeData(ctx, pool, name)
	}
	return err == nil && !named, err
}

// leaveToUpload reports whether data is a part of an upload that is in progress, and if so records it in the upload.
// Completing or aborting the upload then determines whether the data is kept.
func (w *sweeper) leaveToUpload(ctx context.Context, b *space, upload, data string) (bool, error) {
	if upload == "" {
		return false, nil
	}
	write := new(client.Write).IsXattr(attrState, []byte(uploadOpen))
	if !w.dry {
		write.SetOmap(foundRow+dataID(data), []byte(data))
	}
	_, err := b.pool.Apply(ctx, upload, write)
	notOpen := errors.Is(err, client.ErrNotFound) || errors.Is(err, client.ErrMismatch)
	if errors.Is(err, client.ErrUnknown) || !notOpen {
		return err == nil, err
	}
	return false, nil
}

// referencesOf reads all versions of a key. The result may be out of date, and must not be modified.
func (w *sweeper) referencesOf(ctx context.Context, b *space, key string) (*references, error) {
	id := [2]string{b.Name, key}
	w.mu.Lock()
	refs := w.known[id]
	w.mu.Unlock()
	if refs != nil {
		return refs, nil
	}
	refs = &references{data: map[string]bool{}, places: map[string]bool{}}
	for row, err := range b.index.Scan(ctx, kindCurrent, key, index.Position{}).Merge(kindOlder, placeOfRow).Expect(1).Rows() {
		if err == nil && row.Key != key {
			break
		}
		var o Object
		if err == nil {
			o, err = parseObject(row)
		}
		var parts []Part
		if err == nil && o.Parts > 0 {
			parts, err = b.parts(ctx, o.Data)
		}
		partsGone := errors.Is(err, client.ErrNotFound) || errors.Is(err, client.ErrNoPool)
		if err != nil && (o.Parts == 0 || !partsGone) {
			return nil, err
		}
		refs.data[o.Data], refs.places[o.place()], refs.unsure = true, true, refs.unsure || err != nil
		for _, p := range parts {
			refs.data[p.Data] = true
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.known == nil || w.cached > maxCachedReferences {
		w.known, w.cached = map[[2]string]*references{}, 0
	}
	w.known[id] = refs
	w.cached += 1 + len(refs.data) + len(refs.places)
	return refs, nil
}

// names reports whether any index entry for v's key references a data object, either directly or through a part list.
// checked holds the positions of the versions that an earlier scan has found not to reference it.
func (v *versions) names(ctx context.Context, data string, part bool, checked map[string]bool) (bool, error) {
	value, err := v.rows.Get(kindGarbage, dataID(data))
	found := value != nil
	if err == nil && !found && v.current != nil {
		found, err = v.b.has(ctx, &v.current.Object, data, part)
	}
	for _, kind := range []byte{kindUpload, kindOlder} {
		for sub := ""; err == nil && !found; {
			var row index.Row
			var o Object
			if row, err = v.rows.First(kind, sub); err != nil || row.Value == nil {
				break
			}
			// A new version sorts before all existing ones, so the versions from here on were all in that scan.
			if kind == kindOlder && checked[row.Sub] {
				break
			}
			if o, err = parseObject(row); err != nil {
				break
			}
			found, err = v.b.has(ctx, &o, data, part)
			sub = row.Sub
		}
	}
	return found, err
}

// has reports whether a version references the data.
func (b *space) has(ctx context.Context, o *Object, data string, part bool) (bool, error) {
	if o.Data == data {
		return true, nil
	}
	if !part || o.Parts == 0 {
		return false, nil
	}
	list, err := b.parts(ctx, o.Data)
	if errors.Is(err, client.ErrNotFound) { // a missing part list may indicate corruption, so keep the data to be safe
		return true, nil
	}
	return slices.ContainsFunc(list, func(p Part) bool { return p.Data == data }), err
}
