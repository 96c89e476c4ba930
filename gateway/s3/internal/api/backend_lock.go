package api

import (
	"context"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/internal/bucket"
)

// Keys of the Object.Extra map. They are persisted, so they must not change.
const (
	extraRetention = bucket.ExtraRetention // JSON of types.ObjectLockRetention
	extraHold      = bucket.ExtraHold      // 1 if the object has a legal hold, 0 if the hold was released
	extraACL       = "grants"              // JSON of authz.ACL; see encodeObjectACL
)

// extra builds the Extra map for a new object.
func (b *s3Backend) extra(
	ctx context.Context, name string, mode types.ObjectLockMode, until *time.Time, hold types.ObjectLockLegalHoldStatus,
) (map[string][]byte, error) {
	extra, err := b.locks(name, mode, until, hold)
	if r := requestOf(ctx); r != nil && r.acl != nil {
		extra = with(extra, extraACL, encodeObjectACL(r.target, *r.acl))
	}
	return withClass(ctx, extra), err
}

// locks returns the locks that a request asks for. The store adds the bucket's default retention when the write commits.
func (b *s3Backend) locks(name string, mode types.ObjectLockMode, until *time.Time, hold types.ObjectLockLegalHoldStatus) (map[string][]byte, error) {
	config, err := b.lockConfig(name)
	if err != nil {
		return nil, err
	}
	if config == nil {
		if mode != "" || hold != "" {
			return nil, s3err.GetAPIError(s3err.ErrMissingObjectLockConfigurationNoSpaces)
		}
		return nil, nil
	}
	extra := map[string][]byte{}
	if hold == types.ObjectLockLegalHoldStatusOn {
		extra[extraHold] = []byte{'1'}
	}
	r := types.ObjectLockRetention{Mode: types.ObjectLockRetentionMode(text(&mode)), RetainUntilDate: until}
	if r.Mode != "" {
		if extra[extraRetention], err = json.Marshal(r); err != nil {
			return nil, fmt.Errorf("encode the retention of an object: %w", err)
		}
	}
	return extra, nil
}

// lockConfig returns a bucket's object lock configuration, or nil if object lock is not enabled.
func (b *s3Backend) lockConfig(name string) (*auth.BucketLockConfig, error) {
	e, err := b.bucket(name)
	if err != nil {
		return nil, err
	}
	stored, ok := e.Settings[settingLock]
	if !ok {
		return nil, nil
	}
	doc, err := unpack(stored)
	if err != nil {
		return nil, fmt.Errorf("bucket %s: read its object lock: %w", name, err)
	}
	var config auth.BucketLockConfig
	if err := json.Unmarshal(doc, &config); err != nil {
		return nil, fmt.Errorf("bucket %s: read its object lock: %w", name, err)
	}
	if !config.Enabled {
		return nil, nil
	}
	return &config, nil
}

// shownLocks returns an object's locks in the form used by response headers.
func shownLocks(extra map[string][]byte) (mode types.ObjectLockMode, until *time.Time, hold types.ObjectLockLegalHoldStatus) {
	if r := retentionOf(extra); r != nil {
		mode, until = types.ObjectLockMode(r.Mode), r.RetainUntilDate
	}
	if h, ok := extra[extraHold]; ok {
		hold = types.ObjectLockLegalHoldStatusOff
		if string(h) == "1" {
			hold = types.ObjectLockLegalHoldStatusOn
		}
	}
	return mode, until, hold
}

// retentionOf returns an object's retention, or nil if it has none.
func retentionOf(extra map[string][]byte) *types.ObjectLockRetention {
	var r types.ObjectLockRetention
	if doc, ok := extra[extraRetention]; !ok || json.Unmarshal(doc, &r) != nil {
		return nil
	}
	return &r
}

// weakens reports whether a new retention would shorten the old one, or change its mode. Either may be nil.
func weakens(old, next *types.ObjectLockRetention) bool {
	return old != nil && old.RetainUntilDate != nil &&
		(next == nil || next.Mode != old.Mode || next.RetainUntilDate.Before(*old.RetainUntilDate))
}

// edit changes a version's metadata.
func (b *s3Backend) edit(of subject, f func(*bucket.Object) error) error {
	if err := checkVersion(of.version); err != nil {
		return err
	}
	return apiError(b.whileAuthorized(of, func(check func(bucket.Object) error) error {
		return b.store.Edit(b.ctx, of.bucket, of.key, of.version, func(o *bucket.Object) error {
			if err := check(*o); err != nil {
				return err
			}
			return f(o)
		})
	}), of)
}

// setLock stores a version's retention or legal hold, or removes it if doc is nil. It rejects a change that would weaken
// the retention, and performs that check atomically with the index update.
func (b *s3Backend) setLock(of subject, name string, doc []byte, bypass bool) error {
	if config, err := b.lockConfig(of.bucket); err != nil {
		return err
	} else if config == nil {
		return s3err.GetAPIError(s3err.ErrMissingObjectLockConfiguration)
	}
	return b.edit(of, func(o *bucket.Object) error {
		retained := bucket.Object{Extra: without(o.Extra, extraHold)} // a legal hold does not protect the retention
		o.Extra = without(o.Extra, name)
		if doc != nil {
			o.Extra = with(o.Extra, name, doc)
		}
		if weakens(retentionOf(retained.Extra), retentionOf(o.Extra)) {
			return b.store.CheckUnlocked(&retained, bypass)
		}
		return nil
	})
}

// lock returns a version's retention or legal hold.
func (b *s3Backend) lock(of subject, name string) ([]byte, error) {
	o, err := b.head(of)
	if errors.Is(err, s3err.GetAPIError(s3err.ErrNoSuchVersion)) && of.version != "" {
		// versitygw reads a version's locks before deleting it. Deleting a version of a nonexistent object must
		// succeed, so report a missing key rather than a missing version.
		if _, missing := b.store.Head(b.ctx, of.bucket, of.key, ""); errors.Is(missing, bucket.ErrNoKey) {
			err = apiError(missing, of)
		}
	}
	if err != nil {
		return nil, err
	}
	if config, err := b.lockConfig(of.bucket); err != nil {
		return nil, err
	} else if config == nil {
		return nil, s3err.GetAPIError(s3err.ErrMissingObjectLockConfiguration)
	}
	doc, ok := o.Extra[name]
	if !ok {
		return nil, s3err.GetAPIError(s3err.ErrNoSuchObjectLockConfiguration)
	}
	return doc, nil
}

// version returns the subject for a request that targets an object version.
func version(bucket, key, id string) subject {
	return subject{bucket: strings.Clone(bucket), key: strings.Clone(key), version: strings.Clone(id)}
}

func (b *s3Backend) PutObjectRetention(ctx context.Context, bucket, key, id string, retention []byte) error {
	of := version(bucket, key, id)
	return b.setLock(of, extraRetention, retention, mayBypass(ctx, of))
}

// putRetention sets a version's retention. An empty document, which versitygw rejects, removes the retention.
func (r *request) putRetention() (*response, error) {
	var doc struct{ Mode, RetainUntilDate string }
	if xml.Unmarshal(r.BodyRaw(), &doc) != nil || doc.Mode != "" || doc.RetainUntilDate != "" {
		return r.controller.PutObjectRetention(r)
	}
	return nil, r.backend.PutObjectRetention(r.RequestCtx(), r.bucket, r.key, r.Query("versionId"), nil)
}

func (b *s3Backend) GetObjectRetention(_ context.Context, bucket, key, id string) ([]byte, error) {
	return b.lock(version(bucket, key, id), extraRetention)
}

func (b *s3Backend) PutObjectLegalHold(_ context.Context, bucket, key, id string, on bool) error {
	doc := []byte{'0'}
	if on {
		doc = []byte{'1'}
	}
	return b.setLock(version(bucket, key, id), extraHold, doc, false)
}

func (b *s3Backend) GetObjectLegalHold(_ context.Context, bucket, key, id string) (*bool, error) {
	doc, err := b.lock(version(bucket, key, id), extraHold)
	if err != nil {
		return nil, err
	}
	return new(string(doc) == "1"), nil
}

// PutObjectTagging replaces the tags of a version.
func (b *s3Backend) PutObjectTagging(_ context.Context, name, key, id string, tags map[string]string) error {
	of := version(name, key, id)
	tags = texts(tags)
	return b.edit(of, func(o *bucket.Object) error {
		o.Tags = tags
		return nil
	})
}

// GetObjectTagging returns the tags of a version.
func (b *s3Backend) GetObjectTagging(ctx context.Context, name, key, id string) (map[string]string, error) {
	o, err := b.authorized(ctx, version(name, key, id))
	return o.Tags, err
}

// DeleteObjectTagging removes the tags of a version.
func (b *s3Backend) DeleteObjectTagging(ctx context.Context, name, key, id string) error {
	return b.PutObjectTagging(ctx, name, key, id, nil)
}

// maxTags is the largest number of tags that an object may have.
const maxTags = 10

// parseTags parses the x-amz-tagging header.
func parseTags(header *string) (map[string]string, error) {
	tags, err := backend.ParseObjectTags(text(header))
	if len(tags) > maxTags {
		return nil, s3err.GetAPIError(s3err.ErrObjectTaggingLimited)
	}
	return tags, err
}

// tagCount returns the number of tags, or nil if there are none.
func tagCount(tags map[string]string) *int32 {
	if len(tags) == 0 {
		return nil
	}
	return new(int32(len(tags)))
}
