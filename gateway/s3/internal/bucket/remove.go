package bucket

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"zeph/gateway/s3/internal/index"
	"zeph/pkg/client"
)

// Removing a bucket changes nothing that a client can see until it commits, by sealing an index without versions. Only
// then are the uploads, the garbage, the index and the record removed, and any gateway can do that. Every step checks
// the bucket's creation time, because another gateway may have finished first, and a new bucket may have the name.

// Remove removes an empty bucket and aborts its uploads in progress. Like Change, it waits for other gateways.
func (s *Store) Remove(ctx context.Context, name string) error {
	s.catalogue.forget(name)
	b, err := s.space(ctx, name)
	if err != nil {
		return err
	}
	removal, err := b.seal(ctx)
	if err == nil {
		err = b.destroy(ctx, removal)
	} else if !errors.Is(err, ErrNoBucket) && !errors.Is(err, client.ErrUnknown) {
		_, undone := b.resume(ctx)
		err = errors.Join(err, undone)
	}
	if err != nil {
		return fmt.Errorf("remove the bucket %s: %w", name, err)
	}
	return nil
}

// seal commits the removal of a bucket by sealing its index against further writes. It returns the name that identifies
// this removal (see index.Index.Seal), or ErrNotEmpty if the bucket holds an object version.
func (b *space) seal(ctx context.Context) (removal string, err error) {
	for _, err := range b.index.Scan(ctx, kindCurrent, "", index.Position{}).Expect(1).Rows() {
		if err == nil {
			return "", ErrNotEmpty
		}
		if !errors.Is(err, index.ErrRemoved) { // otherwise an interrupted removal has got that far
			return "", err
		}
	}
	confirm := func() error {
		return b.editRecord(ctx, func(r *record) error {
			r.State = removing
			return decisionsOf(ctx).check("", &r.Bucket)
		})
	}
	if err = confirm(); err == nil {
		removal, err = b.index.Seal(ctx, confirm, kindCurrent)
	}
	if errors.Is(err, index.ErrNotEmpty) {
		err = ErrNotEmpty
	}
	return removal, err
}

// destroy removes a bucket whose index is sealed.
func (b *space) destroy(ctx context.Context, removal string) error {
	defer b.store.forgetSpace(b.Name)
	err := b.editRecord(ctx, func(r *record) error {
		r.State, r.Sealed = removing, true
		return nil
	})
	sealed := time.Now()
	if err == nil {
		err = b.removeLeftovers(ctx)
	}
	if err == nil {
		err = b.index.Remove(ctx, removal)
	}
	// Gateways do not cache a bucket that is being removed. Keep its name taken until their earlier copies have expired,
	// so that no gateway applies this bucket's access rules to a new bucket.
	if err == nil {
		err = b.store.awaitCaches(ctx, sealed)
	}
	if err == nil {
		err = b.store.edit(ctx, b.Name, func(old *record) (*record, error) { return nil, b.checkRecord(old) })
	}
	if errors.Is(err, ErrNoBucket) {
		return nil // another gateway has completed the removal
	}
	return err
}

// leftoversAtOnce is how many uploads or garbage entries removeLeftovers reads before it removes their data.
const leftoversAtOnce = 500

// removeLeftovers removes the data of the uploads and the garbage in a sealed index.
func (b *space) removeLeftovers(ctx context.Context) error {
	var batch []garbage
	for _, kind := range []byte{kindUpload, kindGarbage} {
		for row, err := range b.index.Scan(ctx, kind, "", index.Position{}).Rows() {
			if errors.Is(err, index.ErrRemoved) {
				return nil // the shards are removed only after their data
			}
			var g garbage
			if err == nil && kind == kindUpload {
				var o Object
				o, err = parseObject(row)
				g = garbage{Data: o.Data, Upload: true}
			} else if err == nil {
				err = json.Unmarshal(row.Value, &g)
			}
			if batch = append(batch, g); err == nil && len(batch) == leftoversAtOnce {
				batch, err = nil, b.removeBatch(ctx, batch)
			}
			if err != nil {
				return err
			}
		}
	}
	return b.removeBatch(ctx, batch)
}

// removeBatch removes data that removeLeftovers has found.
func (b *space) removeBatch(ctx context.Context, batch []garbage) error {
	// The entries are from this bucket's index if its record still exists after they were read.
	r, err := b.store.record(ctx, b.Name)
	if err == nil {
		err = b.checkRecord(r)
	}
	if err != nil {
		return err
	}
	team := newRemovers()
	for _, g := range batch {
		team.start(func() error {
			err := b.removeGarbage(ctx, &g)
			if errors.Is(err, ErrNotOwned) && g.Upload {
				err = cmp.Or(removeData(ctx, b.pool, g.Data), err)
			}
			return err
		})
	}
	err = team.wait()
	if errors.Is(err, ErrNotOwned) {
		b.store.cfg.Log.Warn("kept the data of a removed bucket; once its data pool is bound, "+
			"zeph-s3 restore --drop-unreferenced removes it", "err", err)
		return nil
	}
	return err
}

// resume settles a removal that may have been interrupted. It completes the removal if that has committed, and cancels
// it otherwise, because the bucket may have been in use since. A gateway that is still working on it starts over.
func (b *space) resume(ctx context.Context) (removed bool, err error) {
	r, err := b.store.record(ctx, b.Name)
	if err != nil {
		return false, err
	}
	if gone := b.checkRecord(r) != nil; gone || r.State != removing {
		return gone, nil
	}
	removal, committed, err := b.index.CallOff(ctx)
	if err != nil {
		return false, err
	}
	if committed && removal == "" { // the first shard is missing, which proves nothing if others hold versions
		_, err = b.index.Seal(ctx, func() error { return ErrNoBucket }, kindCurrent)
		committed = err == nil
		if err != nil && !errors.Is(err, index.ErrNotEmpty) && !errors.Is(err, ErrNoBucket) {
			return false, err
		}
	}
	if committed || r.Sealed {
		return true, b.destroy(ctx, removal)
	}
	err = b.editRecord(ctx, func(r *record) error {
		if !r.Sealed {
			r.State = ""
		}
		return nil
	})
	if errors.Is(err, ErrNoBucket) {
		return true, nil
	}
	return false, err
}
