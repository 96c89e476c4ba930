package bucket

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"zeph/gateway/s3/internal/index"
	"zeph/pkg/client"
)

// A multipart upload consists of an index entry and a Zeph object whose omap has one entry per stored part. Replacing a
// part adds a new omap entry, and nothing is removed while the upload is open, so any part that Complete finds still
// has its data. When the upload is completed or aborted, its index entry is deleted, and the cleaner removes the Zeph
// object and the unused parts.

// attrState is the xattr that holds an upload's state. Parts can be added only while its value is uploadOpen.
const (
	attrState   = "s3.state"
	uploadOpen  = "open"
	uploadEnded = "ended"
)

// Limits defined by S3.
const (
	maxParts    = 10_000
	minPartSize = 5 << 20 // applies to all parts but the last
)

// Begin starts a multipart upload.
func (s *Store) Begin(ctx context.Context, bucket string, o Object) (*Upload, error) {
	b, err := s.space(ctx, bucket)
	if err == nil {
		err = checkKey(o.Key)
	}
	if err == nil {
		o.Data, err = s.run.newName(ctx, bucket, o.Key)
	}
	if err != nil {
		return nil, err
	}
	if s.Date(&o, nil) != nil {
		s.clock.Await(ctx)
		if err := s.Date(&o, nil); err != nil {
			return nil, err
		}
	}
	o.Inline, o.body = 0, nil
	s.guard(&o.Guard)
	u := &Upload{ID: newUploadID(o.Modified), Begun: o.Modified, Object: o}
	w := new(client.Write).Absent().SetXattr(attrState, []byte(uploadOpen)).SetXattr(attrKey, []byte(o.Key))
	if _, err := b.pool.Apply(ctx, o.Data, w); err != nil {
		b.drop(ctx, b.pool, o.Data)
		return nil, fmt.Errorf("start an upload of %s/%s: %w", bucket, o.Key, err)
	}
	err = b.change(ctx, o.Key, func(v *versions) error {
		if err := v.confirm(ctx, o.Data, true); err != nil {
			return err
		}
		u.Object = o
		if err := v.b.retainByDefault(&u.Object, s.Times()); err != nil {
			return err
		}
		return v.set(kindUpload, u.ID, u.Object)
	})
	if errors.Is(err, client.ErrUnknown) {
		s.run.leave()
	} else if err != nil {
		b.drop(ctx, b.pool, o.Data)
	}
	if err != nil {
		return nil, err
	}
	return u, nil
}

// Upload returns an upload in progress.
func (s *Store) Upload(ctx context.Context, bucket, key, id string) (*Upload, error) {
	b, err := s.space(ctx, bucket)
	if err != nil {
		return nil, err
	}
	return b.upload(ctx, key, id)
}

func (b *space) upload(ctx context.Context, key, id string) (*Upload, error) {
	if checkKey(key) != nil || !validID(id) {
		return nil, ErrNoUpload
	}
	value, err := b.index.Get(ctx, kindUpload, key, id)
	switch {
	case errors.Is(err, index.ErrRemoved):
		return nil, ErrNoBucket
	case err != nil:
		return nil, err
	case value == nil:
		return nil, ErrNoUpload
	}
	u, err := parseUpload(index.Row{Kind: kindUpload, Key: key, Sub: id, Value: value})
	if err == nil {
		_, err = b.latest(ctx)
	}
	return &u, err
}

// foundRow is the key prefix of the entries that a sweep adds to an upload's omap; these entries sort after the parts.
// Each one names a data object that the sweep found, which either belongs to a part or was left by an interrupted
// request.
const foundRow = "~"

// partRow returns the omap key of a part. The keys sort by part number.
func partRow(p *Part) string { return partPrefix(p.Number) + dataID(p.Data) }

func partPrefix(number int) string { return fmt.Sprintf("%05d.", number) }

// PutPart stores a part. It replaces an earlier one with the same number. finish has the same meaning as for Put.
func (s *Store) PutPart(ctx context.Context, bucket, key, id string, p Part, body io.Reader, finish func(*Part) error) (Part, error) {
	if p.Number < 1 || p.Number > maxParts {
		return Part{}, fmt.Errorf("%w: its number must be 1 to %d, not %d", ErrPart, maxParts, p.Number)
	}
	b, err := s.space(ctx, bucket)
	if err != nil {
		return Part{}, err
	}
	u, err := b.upload(ctx, key, id)
	if err != nil {
		return Part{}, err
	}
	d, err := b.storeData(ctx, key, body, p.MaxSize, map[string][]byte{attrUpload: []byte(u.Data)})
	if err != nil {
		return Part{}, fmt.Errorf("store part %d of %s/%s: %w", p.Number, bucket, key, err)
	}
	p.Data, p.Size, p.MaxSize = d.name, d.size, 0
	if p.ETag == "" {
		p.ETag = d.md5
	}
	if finish != nil {
		err = finish(&p)
	}
	// A part has no effect until Complete updates the index, so this check need not be atomic with adding the part.
	var now *Bucket
	if err == nil {
		now, err = b.latest(ctx)
	}
	if err == nil {
		err = decisionsOf(ctx).check(key, now)
	}
	if err == nil {
		_, err = verify(ctx, key, nil)
	}
	if err == nil {
		err = b.addPart(ctx, u, &p)
	}
	if err != nil {
		b.dropUnnamed(ctx, d.name, err)
		return Part{}, err
	}
	return p, nil
}

// datePart dates a part after all others with its number, whichever clocks dated those, because the latest one counts.
func (b *space) datePart(ctx context.Context, u *Upload, p *Part) error {
	p.Modified = b.store.Times().Cluster()
	// Most parts replace nothing, which one entry shows.
	state, err := b.pool.State(ctx, u.Data, client.OmapRange{After: partPrefix(p.Number), Limit: 1})
	if errors.Is(err, client.ErrNotFound) {
		return ErrNoUpload
	}
	if err != nil {
		return err
	}
	if rows := state.Omap[0].Rows; len(rows) == 0 || !strings.HasPrefix(rows[0].Key, partPrefix(p.Number)) {
		return nil
	}
	replaced, err := b.partsAfter(ctx, u, p.Number-1, 1)
	for _, old := range replaced {
		p.Modified = maxTime(p.Modified, old.Modified.Add(1))
	}
	return err
}

// addPart dates a part and adds its entry to an upload, unless the upload has been completed or aborted.
func (b *space) addPart(ctx context.Context, u *Upload, p *Part) error {
	if err := b.datePart(ctx, u, p); err != nil {
		return err
	}
	value, err := json.Marshal(p)
	if err != nil {
		return err
	}
	_, err = b.pool.Apply(ctx, u.Data, new(client.Write).IsXattr(attrState, []byte(uploadOpen)).SetOmap(partRow(p), value))
	switch {
	case errors.Is(err, client.ErrUnknown):
	case errors.Is(err, client.ErrNotFound), errors.Is(err, client.ErrMismatch):
		return ErrNoUpload
	}
	return err
}

// partsAfter returns at most limit parts of an upload, starting after the given part number. If a part was uploaded
// several times, only the newest copy is returned.
func (b *space) partsAfter(ctx context.Context, u *Upload, after, limit int) ([]Part, error) {
	var parts []Part
	for row, err := range b.pool.Omap(ctx, u.Data, fmt.Sprintf("%05d~", after)) {
		if errors.Is(err, client.ErrNotFound) {
			return nil, ErrNoUpload
		}
		if err != nil {
			return nil, err
		}
		if strings.HasPrefix(row.Key, foundRow) {
			break
		}
		var p Part
		if err := json.Unmarshal(row.Value, &p); err != nil {
			return nil, fmt.Errorf("parse the row %s of the upload %s: %w", row.Key, u.ID, err)
		}
		last := len(parts) - 1
		switch {
		case last < 0 || parts[last].Number != p.Number:
			if len(parts) == limit {
				return parts, nil
			}
			parts = append(parts, p)
		case p.Modified.After(parts[last].Modified):
			parts[last] = p
		}
	}
	return parts, nil
}

// Parts returns at most limit parts of an upload, starting after the given part number.
func (s *Store) Parts(ctx context.Context, bucket, key, id string, after, limit int) ([]Part, error) {
	b, err := s.space(ctx, bucket)
	if err != nil {
		return nil, err
	}
	u, err := b.upload(ctx, key, id)
	if err != nil {
		return nil, err
	}
	return b.partsAfter(ctx, u, max(after, 0), limit)
}

// Complete assembles the parts of an upload into an object. The caller sets only Number and ETag in each element of
// parts. The finish callback receives the stored parts with all fields set, and sets the object's ETag and Checksums.
// If it leaves the ETag empty, the object gets the standard S3 multipart ETag: the hash of the parts' hashes, followed
// by the part count.
//
// A client that lost the response will retry, so a repeated Complete returns the object if it is still the current
// version and consists of the given parts.
func (s *Store) Complete(ctx context.Context, bucket, key, id string, parts []Part, c Conditions, finish func(*Object, []Part) error) (Object, error) {
	o, err := s.complete(ctx, bucket, key, id, parts, c, finish)
	if errors.Is(err, ErrNoUpload) {
		now, e := s.Head(ctx, bucket, key, "")
		if e == nil && now.Upload == id {
			stored, err := s.PartList(ctx, bucket, now)
			if err != nil {
				return Object{}, err
			}
			if slices.EqualFunc(parts, stored, func(a, b Part) bool { return a.Number == b.Number && a.ETag == b.ETag }) {
				return now, nil
			}
		}
		// If Head failed, it is unknown whether the upload was already completed, so return Head's error.
		if e != nil && !errors.Is(e, ErrNoKey) && checkKey(key) == nil {
			return Object{}, e
		}
	}
	return o, err
}

// complete is like Complete, but returns ErrNoUpload if the upload is already complete.
func (s *Store) complete(ctx context.Context, bucket, key, id string, parts []Part, c Conditions, finish func(*Object, []Part) error) (Object, error) {
	b, err := s.space(ctx, bucket)
	if err != nil {
		return Object{}, err
	}
	u, err := b.upload(ctx, key, id)
	if err != nil {
		return Object{}, err
	}
	if c != (Conditions{}) {
		if err := b.checkNow(ctx, key, c); err != nil {
			return Object{}, err
		}
	}
	stored, err := b.partsAfter(ctx, u, 0, maxParts)
	if err != nil {
		return Object{}, err
	}
	list, err := choose(parts, stored, s.minPart)
	if err != nil {
		return Object{}, err
	}
	o := u.Object
	o.Parts, o.Size, o.Upload = len(list), 0, id
	sources := map[string]bool{}
	for i, p := range list {
		o.Size += p.Size
		if p.Source != "" {
			sources[p.Source] = true
		}
		list[i].Source = "" // the finished object does not need it
	}
	if finish != nil {
		if err := finish(&o, list); err != nil {
			return Object{}, err
		}
	}
	if o.ETag == "" {
		o.ETag = etagOf(list)
	}
	text, err := json.Marshal(list)
	if err != nil {
		return Object{}, err
	}
	d, err := b.storeData(ctx, key, bytes.NewReader(text), int64(len(text)), nil)
	if err != nil {
		return Object{}, fmt.Errorf("store the list of parts of %s/%s: %w", bucket, key, err)
	}
	o.Data = d.name
	var done Object
	err = b.change(ctx, key, func(v *versions) (err error) {
		if value, err := v.rows.Get(kindUpload, id); err != nil || value == nil {
			return errors.Join(err, ErrNoUpload)
		}
		if err := c.check(v.object()); err != nil {
			return err
		}
		for etag := range sources { // otherwise the copy would undo an acknowledged write
			if now := v.object(); now == nil || now.ETag != etag {
				return ErrSourceChanged
			}
		}
		v.rows.Set(kindUpload, id, nil)
		unused := garbage{Data: u.Data, Upload: true, Needed: o.Data, After: s.Times().Cluster()}
		if err := v.discardData(unused); err != nil {
			return err
		}
		done, err = v.name(ctx, o)
		return err
	})
	if err != nil {
		b.dropUnnamed(ctx, d.name, err)
		return Object{}, err
	}
	return done, nil
}

// choose returns the stored parts that match the parts named in a completion request. Both lists must be sorted by part
// number. Every part except the last must be at least size bytes long.
func choose(named, stored []Part, size int64) ([]Part, error) {
	if len(named) == 0 {
		return nil, fmt.Errorf("%w: the request names no parts", ErrPart)
	}
	for i := range named[1:] {
		if before, after := named[i].Number, named[i+1].Number; after <= before {
			return nil, fmt.Errorf("%w: %d comes after %d", ErrPartOrder, after, before)
		}
	}
	list := make([]Part, 0, len(named))
	for i, want := range named {
		for len(stored) > 0 && stored[0].Number < want.Number {
			stored = stored[1:]
		}
		if len(stored) == 0 || stored[0].Number != want.Number || stored[0].ETag != want.ETag {
			return nil, fmt.Errorf("%w: part %d with the ETag %s", ErrPart, want.Number, want.ETag)
		}
		if i < len(named)-1 && stored[0].Size < size {
			return nil, fmt.Errorf("%w: part %d has %d bytes", ErrPartTooSmall, want.Number, stored[0].Size)
		}
		list = append(list, stored[0])
	}
	return list, nil
}

// etagOf returns the ETag that S3 gives to a multipart object.
func etagOf(parts []Part) string {
	sum := md5.New()
	for _, p := range parts {
		one, err := hex.DecodeString(p.ETag)
		if err != nil { // the caller gave the part a custom ETag that is not hex, so hash it as is
			one = []byte(p.ETag)
		}
		sum.Write(one)
	}
	return fmt.Sprintf("%x-%d", sum.Sum(nil), len(parts))
}

// Abort aborts an upload and removes its parts.
func (s *Store) Abort(ctx context.Context, bucket, key, id string) error {
	b, err := s.space(ctx, bucket)
	if err != nil {
		return err
	}
	return b.abort(ctx, key, id)
}

func (b *space) abort(ctx context.Context, key, id string) error {
	if checkKey(key) != nil || !validID(id) {
		return ErrNoUpload
	}
	return b.change(ctx, key, func(v *versions) error {
		value, err := v.rows.Get(kindUpload, id)
		if err != nil {
			return err
		}
		if value == nil {
			return ErrNoUpload
		}
		u, err := parseUpload(index.Row{Kind: kindUpload, Key: key, Sub: id, Value: value})
		if err != nil {
			return err
		}
		v.rows.Set(kindUpload, id, nil)
		return v.discardData(garbage{Data: u.Data, Upload: true, After: b.store.Times().Cluster()})
	})
}
