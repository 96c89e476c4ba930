package bucket

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"zeph/gateway/s3/internal/clock"
	"zeph/gateway/s3/internal/index"
	"zeph/pkg/client"
)

// nullVersion is the ID by which requests refer to the version stored while versioning was off.
const nullVersion = "null"

// versions gives access to all versions of one key during an index update.
type versions struct {
	b       *space
	rows    *index.Rows
	key     string
	current *current // nil if the key has no versions at all
	// earliest time at which data discarded by this update can be removed; zero if nothing was discarded
	due time.Time
	now []garbage // discarded data that is removed immediately

	bypass bool // the update may remove a version that has retention in governance mode
}

// current is the index entry for the current version of a key.
type current struct {
	Object
	// Null is the sort position of the null version if that version is noncurrent, and empty otherwise.
	Null string `json:"null,omitempty"`
}

// change updates the versions of a key atomically. It may call f several times. If the bucket's configuration has
// changed since b was read, change has the caller's decisions checked again, and f finds the new configuration in v.b.
// It returns ErrNoBucket if the bucket was removed, even if a new one has its name. The update also depends on the
// caller's Verify.
func (b *space) change(ctx context.Context, key string, f func(*versions) error) error {
	if len(key) > index.MaxKey {
		if err := b.store.Require(ctx, FeatureLongKeys); err != nil {
			return err
		}
	}
	waited := false
	for changed := (*Object)(nil); ; {
		holds, err := verify(ctx, key, changed)
		changed = nil
		if err != nil {
			return err
		}
		err = b.tryChange(ctx, key, func(v *versions) error {
			if now := cmp.Or(v.object(), &Object{}); holds != nil && !holds(*now) {
				return &superseded{*now}
			}
			return f(v)
		})
		if e, ok := errors.AsType[*superseded](err); ok {
			changed = &e.now
			continue
		}
		if errors.Is(err, clock.ErrUnknown) && !waited { // the gateway may have only just started
			b.store.clock.Await(ctx)
			waited = true
			continue
		}
		stale, ok := errors.AsType[*reconfigured](err)
		if !ok {
			return err
		}
		if err := decisionsOf(ctx).check(key, stale.now); err != nil {
			return err
		}
		b = &space{*stale.now, b.store, b.pool, b.index}
	}
}

// tryChange is like change, but returns *reconfigured if the bucket's configuration has changed.
func (b *space) tryChange(ctx context.Context, key string, f func(*versions) error) error {
	var due time.Time
	var now []garbage
	err := b.index.Change(ctx, key, func(rows *index.Rows) error {
		v := &versions{b: b, rows: rows, key: key}
		value, err := rows.Get(kindCurrent, "")
		if err != nil {
			return err
		}
		if v.current, err = parseCurrent(key, value); err != nil {
			return err
		}
		if v.current != nil && v.current.Version != "" && b.Versioning == "" {
			rows.SetStamp("") // an older gateway has enabled versioning, and has not cleared the stamp
		}
		if err := b.checkStamp(ctx, rows); err != nil {
			return err
		}
		if err := f(v); err != nil {
			return err
		}
		due, now = v.due, v.now
		return nil
	})
	if errors.Is(err, index.ErrRemoved) {
		return ErrNoBucket
	}
	if !due.IsZero() && (err == nil || errors.Is(err, client.ErrUnknown)) {
		b.store.cleaner.expect(b.Name, b.store.cleaner.monotonic(due))
	}
	if len(now) > 0 {
		b.removeNow(ctx, now, err)
	}
	return err
}

// removeNow immediately removes the data of versions that were deleted while the cluster was full. err is the result of
// the index update; if it is not nil, the data is left for a later sweep.
func (b *space) removeNow(ctx context.Context, list []garbage, err error) {
	for _, g := range list {
		if err == nil {
			err = b.removeGarbage(ctx, &g)
		}
	}
	if err != nil {
		b.store.run.leave()
	}
}

// parseCurrent parses the index entry for a key's current version. It returns nil if value is nil.
func parseCurrent(key string, value []byte) (*current, error) {
	if value == nil {
		return nil, nil
	}
	c := &current{}
	if err := json.Unmarshal(value, c); err != nil {
		return nil, fmt.Errorf("parse the index row of %q: %w", key, err)
	}
	c.Key, c.Latest = key, true
	return c, nil
}

// object returns the current version, or nil if there is none or it is a delete marker.
func (v *versions) object() *Object {
	if v.current == nil || v.current.Marker {
		return nil
	}
	return &v.current.Object
}

// set stores value as JSON in one of this object's index entries, selected by its kind and subkey.
func (v *versions) set(kind byte, sub string, value any) error {
	b, err := json.Marshal(value)
	if err != nil {
		return err
	}
	if len(b) > index.MaxValue {
		return fmt.Errorf("%w: the headers, metadata and tags of %q have %d bytes as JSON, and the limit is %d", ErrTooLarge, v.key, len(b), index.MaxValue)
	}
	v.rows.Set(kind, sub, b)
	return nil
}

// name makes o the current version, after confirming that its data still exists. It returns the version as stored.
func (v *versions) name(ctx context.Context, o Object) (Object, error) {
	err := v.confirm(ctx, o.Data, false)
	if err == nil {
		err = v.b.retainByDefault(&o, v.b.store.Times())
	}
	if err == nil {
		o.Extra = withoutExtra(o.Extra, extraDefaulted)
		err = v.add(&o)
	}
	return o, err
}

// confirm returns an error if a data object was removed before an index entry could reference it. That can happen if
// this gateway was paused for so long that another gateway declared it dead. The check cannot race with the removal,
// because the other gateway marks the data as garbage in the index before removing it: either that mark makes this
// update fail and retry, or the other gateway sees the new entry and keeps the data. upload is set for the
// object that tracks a multipart upload.
func (v *versions) confirm(ctx context.Context, data string, upload bool) error {
	if data == "" || v.b.store.run.owns(data) {
		return nil
	}
	value, err := v.rows.Get(kindGarbage, dataID(data))
	if err != nil {
		return err
	}
	if value == nil {
		pool, err := v.b.poolOf(ctx, upload)
		if err != nil {
			return err
		}
		if _, err = pool.Stat(ctx, data); !errors.Is(err, client.ErrNotFound) {
			return err
		}
	}
	return fmt.Errorf("the gateway did not run for a while, and another one has removed the data of this request: repeat it")
}

// add makes o the current version and sets its version ID and modification time. In a versioned bucket, the previous
// current version becomes noncurrent. Otherwise o replaces the null version.
func (v *versions) add(o *Object) error {
	versioning := v.b.Versioning
	o.Key, o.Latest, o.Version = v.key, true, ""
	var previous *Object
	if v.current != nil {
		previous = &v.current.Object
	}
	if err := v.b.store.Date(o, previous); err != nil {
		return err
	}
	v.b.store.guard(&o.Guard)
	null := ""
	if c := v.current; c != nil {
		null = c.Null
		if c.Version != "" || versioning == Enabled {
			if c.Version == "" {
				null = c.place()
			}
			if err := v.set(kindOlder, c.place(), c.Object); err != nil {
				return err
			}
		} else if err := v.discard(&c.Object); err != nil {
			return err
		}
	}
	if versioning == Enabled {
		o.Version = newVersion(o.Modified)
	} else if null != "" {
		old, err := v.older(null)
		if err != nil {
			return err
		}
		if err := v.discard(old); err != nil {
			return err
		}
		v.rows.Set(kindOlder, null, nil)
		null = ""
	}
	v.setBody(o)
	return v.set(kindCurrent, "", current{*o, null})
}

// older returns the noncurrent version at a sort position, or ErrNoVersion.
func (v *versions) older(place string) (*Object, error) {
	value, err := v.rows.Get(kindOlder, place)
	if err != nil {
		return nil, err
	}
	if value == nil {
		return nil, ErrNoVersion
	}
	o, err := parseObject(index.Row{Kind: kindOlder, Key: v.key, Sub: place, Value: value})
	return &o, err
}

// discard marks the data of a version for removal after the grace period. Every removal of a version goes through it,
// so this is where locks are enforced.
func (v *versions) discard(o *Object) error {
	if err := v.b.store.CheckUnlocked(o, v.bypass); err != nil {
		return err
	}
	v.removeBody(o)
	if o.Data == "" {
		return nil
	}
	after := v.b.store.Times().Cluster().Add(v.b.grace())
	return v.discardData(garbage{Data: o.Data, Listed: o.Parts > 0, After: after})
}

// discardData schedules data for removal. A full cluster cannot store the garbage entry, so in that case the data is
// removed immediately, which frees space at the cost of failing any reads in flight.
func (v *versions) discardData(g garbage) error {
	if v.rows.Full() {
		v.now = append(v.now, g)
		return nil
	}
	if v.due.IsZero() || g.After.Before(v.due) {
		v.due = g.After
	}
	g.Run, _ = v.b.store.run.now()
	return v.set(kindGarbage, dataID(g.Data), g)
}

// find returns a version, and its sort position if it is noncurrent.
func (v *versions) find(version string) (o *Object, place string, err error) {
	if v.current == nil {
		return nil, "", ErrNoVersion
	}
	if place = v.current.placeOf(version); place == "" {
		return &v.current.Object, "", nil
	}
	o, err = v.older(place)
	return o, place, err
}

// placeOf returns a version's sort position among the noncurrent ones, or "" if it is the current version.
func (c *current) placeOf(version string) string {
	switch {
	case version == "", version == c.Version, version == nullVersion && c.Version == "":
		return ""
	case version == nullVersion && c.Null == "", !validID(version):
		return nullVersion // the version does not exist, so return a position that matches no entry
	case version == nullVersion:
		return c.Null
	}
	return version
}

// remove removes a version. If it is the current one, the newest of the older versions takes its place.
func (v *versions) remove(o *Object, place string) error {
	if err := v.discard(o); err != nil {
		return err
	}
	if place != "" {
		v.rows.Set(kindOlder, place, nil)
		if place != v.current.Null {
			return nil
		}
		return v.set(kindCurrent, "", current{v.current.Object, ""})
	}
	next, err := v.rows.First(kindOlder, "")
	if err != nil {
		return err
	}
	if next.Value == nil {
		v.rows.Set(kindCurrent, "", nil)
		return nil
	}
	up, err := parseObject(next)
	if err != nil {
		return err
	}
	up.replaces(o, v.b.store.Times().Cluster())
	null := v.current.Null
	if null == next.Sub {
		null = ""
	}
	v.rows.Set(kindOlder, next.Sub, nil)
	return v.set(kindCurrent, "", current{up, null})
}

// check returns an error if the current version does not meet the conditions.
func (c Conditions) check(o *Object) error {
	switch {
	case c.IfMatch != "" && o == nil:
		return fmt.Errorf("%w: the object does not exist", ErrNoKey)
	case c.IfMatch != "" && c.IfMatch != "*" && c.IfMatch != o.ETag:
		return fmt.Errorf("%w: the ETag of the object is %s, not %s", ErrCondition, o.ETag, c.IfMatch)
	case c.IfNoneMatch != "" && o != nil && (c.IfNoneMatch == "*" || c.IfNoneMatch == o.ETag):
		return fmt.Errorf("%w: there is an object with the ETag %s", ErrCondition, o.ETag)
	}
	return nil
}
