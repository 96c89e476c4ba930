package api

import (
	"errors"
	"maps"

	"github.com/versity/versitygw/backend"

	"zeph/gateway/s3/internal/bucket"
)

// selfCopy is a copy that replaces the version that it reads. It may commit only while that version is unchanged,
// because it would otherwise undo an acknowledged write.
type selfCopy struct {
	of       subject
	source   bucket.Object
	onSource backend.PreConditions
	onTarget bucket.Conditions
}

// replacesSource reports whether a copy is a selfCopy. A version that is named by its ID does not change when the key
// is written, except for the null version while versioning is not enabled.
func replacesSource(from, to subject, source *bucket.Object, target *bucket.Bucket) bool {
	sameKey := from.bucket == to.bucket && from.key == to.key
	isOverwritten := source.Latest && source.Version == "" && target.Versioning != bucket.Enabled
	return sameKey && (from.version == "" || isOverwritten)
}

// isSource reports whether the key's current version is still what the copy has read.
func (c *selfCopy) isSource(now *bucket.Object) bool {
	was := &c.source
	sameVersion := now.Version == was.Version && now.Modified.Equal(was.Modified)
	return sameVersion && now.ETag == was.ETag && now.Data == was.Data && maps.Equal(now.Tags, was.Tags)
}

// check returns an error unless the copy may replace the key's current version, which is zero if there is none.
func (c *selfCopy) check(now *bucket.Object) error {
	if now.Modified.IsZero() {
		return apiError(bucket.ErrNoKey, c.of)
	}
	match := c.onTarget.IfMatch
	otherETag := match != "" && match != "*" && match != now.ETag
	if c.onTarget.IfNoneMatch != "" || otherETag {
		return writeError(bucket.ErrCondition, c.of, c.onTarget)
	}
	if c.isSource(now) {
		return nil
	}
	if err := checkSource(now, c.onSource); err != nil {
		return err
	}
	return errConcurrentChange
}

// guardedBy returns a backend whose index updates also depend on a copy's check.
func (b *s3Backend) guardedBy(c *selfCopy) *s3Backend {
	guarded := *b
	guarded.ctx = bucket.WithVerify(b.ctx, func(key string, changed *bucket.Object) (func(bucket.Object) bool, error) {
		var authorized func(bucket.Object) bool
		var err error
		if b.request != nil {
			authorized, err = b.request.verify(key, changed)
		}
		if err == nil && changed != nil {
			err = c.check(changed)
		}
		return func(now bucket.Object) bool { return c.isSource(&now) && (authorized == nil || authorized(now)) }, err
	})
	return &guarded
}

// selfCopyAttempts limits how often a selfCopy starts. It starts over after losing a race, because S3 does not fail a
// copy whose conditions hold, and SDKs do not retry errConcurrentChange.
const selfCopyAttempts = 4

// mayRepeatCopy reports whether a copy that has failed with err may start over with the key's new current version.
func (b *s3Backend) mayRepeatCopy(err error) bool {
	if b.request == nil || !errors.Is(err, errConcurrentChange) {
		return false
	}
	from, err := b.request.copySubject()
	return err == nil && from.version == ""
}

// rereadObjects forgets the versions that a request has read, and authorizes it again with the current ones.
func (r *request) rereadObjects() error {
	r.premises.mu.Lock()
	defer r.premises.mu.Unlock()
	r.seen, r.premises.objects = nil, nil
	return r.reauthorize(r.key)
}
