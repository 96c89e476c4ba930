package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"zeph/gateway/s3/internal/index"
	"zeph/pkg/client"
)

// Put stores an object and returns it with Version and Modified set. An empty ETag is set to the MD5 hash of the body.
// If finish is not nil, it is called after the body has been read and before the object becomes visible; it may set
// checksums or reject the object.
func (s *Store) Put(ctx context.Context, bucket string, o Object, body io.Reader, c Conditions, finish func(*Object) error) (Object, error) {
	b, err := s.space(ctx, bucket)
	if err == nil {
		err = checkKey(o.Key)
	}
	// Check the preconditions early, to avoid reading a large body only to reject it.
	if err == nil && c != (Conditions{}) {
		err = b.checkNow(ctx, o.Key, c)
	}
	if err != nil {
		return Object{}, err
	}
	d, err := b.storeObject(ctx, &o, body)
	if err != nil {
		return Object{}, fmt.Errorf("store %s/%s: %w", bucket, o.Key, err)
	}
	o.Marker, o.Parts, o.Data, o.Size = false, 0, d.name, d.size
	o.Inline, o.body, o.MaxSize = len(d.inline), d.inline, 0
	if o.ETag == "" {
		o.ETag = d.md5
	}
	if finish != nil {
		err = finish(&o)
	}
	var stored Object
	if err == nil {
		err = b.change(ctx, o.Key, func(v *versions) (err error) {
			if err = c.check(v.object()); err == nil {
				stored, err = v.name(ctx, o)
			}
			return err
		})
	}
	if err != nil {
		b.dropUnnamed(ctx, d.name, err)
		return Object{}, err
	}
	return stored, nil
}

// dropUnnamed removes data that is unreferenced because its index update failed with err. If the outcome of the update
// is unknown, it keeps the data for a later sweep to check.
func (b *space) dropUnnamed(ctx context.Context, name string, err error) {
	if name == "" {
		return
	}
	pool, noPool := b.dataPool(context.WithoutCancel(ctx))
	if noPool != nil || errors.Is(err, client.ErrUnknown) {
		b.store.run.leave()
		return
	}
	b.drop(ctx, pool, name)
}

// checkKey returns an error if a key cannot be used.
func checkKey(key string) error {
	if len(key) > index.MaxLongKey {
		return fmt.Errorf("%w: it has %d", ErrKeyTooLong, len(key))
	}
	return index.CheckKey(key)
}

// checkNow returns an error if the object's current version does not meet the conditions at this moment.
func (b *space) checkNow(ctx context.Context, key string, c Conditions) error {
	now, err := b.current(ctx, key)
	if err != nil {
		return err
	}
	if now == nil || now.Marker {
		return c.check(nil)
	}
	return c.check(&now.Object)
}

// current reads the current version of a key. It returns nil if there is none.
func (b *space) current(ctx context.Context, key string) (*current, error) {
	value, err := b.index.Get(ctx, kindCurrent, key, "")
	if errors.Is(err, index.ErrRemoved) {
		return nil, ErrNoBucket
	}
	if err != nil {
		return nil, err
	}
	return parseCurrent(key, value)
}

// Head returns the metadata of an object version, or of the current version if version is empty. If the current version
// is a delete marker, Head returns the marker and ErrNoKey; if version names a delete marker, it returns the marker and
// ErrMarker. Pass "null" for the version that was stored while versioning was off.
func (s *Store) Head(ctx context.Context, bucket, key, version string) (Object, error) {
	b, err := s.space(ctx, bucket)
	if err == nil {
		err = checkKey(key)
	}
	if err != nil {
		return Object{}, err
	}
	o, err := b.head(ctx, key, version)
	if err == nil {
		_, err = b.latest(ctx)
	}
	switch {
	case err != nil:
		return Object{}, err
	case o.Marker && version == "":
		return *o, ErrNoKey
	case o.Marker:
		return *o, ErrMarker
	}
	if version != "" && version != nullVersion { // a version ID has never referred to other content
		o.setDates(dates{Written: o.dates().Written})
	}
	return *o, nil
}

func (b *space) head(ctx context.Context, key, version string) (*Object, error) {
	before := ""
	for {
		now, err := b.entry(ctx, kindCurrent, key, "", version)
		if err != nil {
			return nil, err
		}
		switch {
		case now == nil && version == "":
			return nil, ErrNoKey
		case now == nil:
			return nil, ErrNoVersion
		}
		place := now.placeOf(version)
		if place == "" {
			return &now.Object, nil
		}
		older, err := b.entry(ctx, kindOlder, key, place, version)
		if err != nil {
			return nil, err
		}
		if older != nil {
			return &older.Object, nil
		}
		// The requested version may have become current between the reads of the current and noncurrent entries, so
		// retry until the current version stops changing.
		if now.place() == before {
			return nil, ErrNoVersion
		}
		before = now.place()
	}
}

// Edit changes the metadata of an object version. It may call f several times.
func (s *Store) Edit(ctx context.Context, bucket, key, version string, f func(*Object) error) error {
	b, err := s.space(ctx, bucket)
	if err == nil {
		err = checkKey(key)
	}
	if err != nil {
		return err
	}
	return b.change(ctx, key, func(v *versions) error {
		o, place, err := v.find(version)
		absent := errors.Is(err, ErrNoVersion) || (err == nil && o.Marker)
		switch {
		case version == "" && absent:
			return ErrNoKey
		case err != nil:
			return err
		case o.Marker:
			return ErrMarker
		}
		changed := *o
		if err := f(&changed); err != nil {
			return err
		}
		// Restore the fields that describe the data or determine the order of versions, because an edit must not change
		// them. The one exception is that the current version's modification time may advance.
		changed.Version, changed.Marker = o.Version, o.Marker
		if place != "" || changed.Modified.Before(o.Modified) {
			changed.Modified = o.Modified
		}
		changed.Size, changed.Parts, changed.Data, changed.Inline = o.Size, o.Parts, o.Data, o.Inline
		s.guard(&changed.Guard)
		if place != "" {
			return v.set(kindOlder, place, changed)
		}
		return v.set(kindCurrent, "", current{changed, v.current.Null})
	})
}

// Delete removes the given version of an object. If version is empty, it removes the object or, in a versioned bucket,
// adds a delete marker. It returns the version or marker that was removed or added, or a zero Object if there was
// nothing to remove. It returns ErrLocked instead of removing a locked version.
func (s *Store) Delete(ctx context.Context, bucket, key, version string, c Conditions) (Object, error) {
	return s.remove(ctx, bucket, key, version, func(v *versions) error {
		if c == (Conditions{}) {
			return nil
		}
		return c.check(v.object())
	})
}

// DeleteIf is like Delete, but first calls f with the version to remove, or with the current one if version is empty.
// If f returns an error, nothing changes, and DeleteIf returns that error. It may call f several times. If there is no
// such version, it returns ErrNoVersion.
func (s *Store) DeleteIf(ctx context.Context, bucket, key, version string, f func(Object) error) (Object, error) {
	return s.DeleteWith(ctx, bucket, key, version, DeleteOptions{If: f})
}

// DeleteOptions are the options of DeleteWith. They are evaluated in the index update that deletes the version.
type DeleteOptions struct {
	If     func(Object) error // see DeleteIf; may be nil
	Bypass bool               // override retention in governance mode
	Others []Object           // versions of the key that must still exist
	Only   bool               // the key must have no noncurrent versions
}

// DeleteWith is like DeleteIf, with more options. It returns ErrCondition if opt.Others or opt.Only does not hold.
func (s *Store) DeleteWith(ctx context.Context, bucket, key, version string, opt DeleteOptions) (Object, error) {
	return s.remove(ctx, bucket, key, version, func(v *versions) error {
		v.bypass = opt.Bypass
		o, _, err := v.find(version)
		if err == nil && opt.If != nil {
			err = opt.If(*o)
		}
		if err != nil {
			return err
		}
		for _, other := range opt.Others { // ask for all of them, even after an error, so that one request reads them
			if place := other.place(); place != v.current.place() {
				value, unread := v.rows.Get(kindOlder, place)
				if value == nil {
					err = cmp.Or(err, unread, ErrCondition)
				}
			}
		}
		if err != nil || !opt.Only {
			return err
		}
		older, err := v.rows.First(kindOlder, "")
		if older.Value != nil {
			return ErrCondition
		}
		return err
	})
}

func (s *Store) remove(ctx context.Context, bucket, key, version string, check func(*versions) error) (Object, error) {
	b, err := s.space(ctx, bucket)
	if err == nil {
		err = checkKey(key)
	}
	if err != nil {
		return Object{}, err
	}
	var done Object
	err = b.change(ctx, key, func(v *versions) error {
		done = Object{}
		if err := check(v); err != nil {
			return err
		}
		if version == "" && v.b.Versioning != "" {
			done = Object{Marker: true}
			return v.add(&done)
		}
		o, place, err := v.find(version)
		if errors.Is(err, ErrNoVersion) {
			return nil
		}
		if err != nil {
			return err
		}
		done = *o
		return v.remove(o, place)
	})
	if err != nil {
		return Object{}, err
	}
	return done, nil
}
