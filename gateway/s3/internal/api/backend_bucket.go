package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/valyala/fasthttp"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"zeph/gateway/s3/internal/authz"
	"zeph/gateway/s3/internal/bucket"
)

// bucketsPerPage is the number of buckets that are read from the store at a time.
const bucketsPerPage = 1000

// ListBuckets returns the buckets of an owner, or all of them for an administrator.
func (b *s3Backend) ListBuckets(_ context.Context, in s3response.ListBucketsInput) (s3response.ListAllMyBucketsResult, error) {
	result := s3response.ListAllMyBucketsResult{Owner: s3response.CanonicalUser{ID: in.Owner}, Prefix: in.Prefix}
	after := strings.Clone(in.ContinuationToken)
	for {
		page, err := b.store.Buckets(b.ctx, strings.Clone(in.Prefix), after, bucketsPerPage)
		if err != nil {
			return s3response.ListAllMyBucketsResult{}, apiError(err, subject{})
		}
		for _, e := range page {
			if !in.IsAdmin && e.Owner != in.Owner {
				continue
			}
			if found := result.Buckets.Bucket; len(found) == int(in.MaxBuckets) {
				if len(found) > 0 {
					result.ContinuationToken = found[len(found)-1].Name
				}
				return result, nil
			}
			result.Buckets.Bucket = append(result.Buckets.Bucket, s3response.ListAllMyBucketsEntry{Name: e.Name, CreationDate: e.Created})
		}
		if len(page) < bucketsPerPage {
			return result, nil
		}
		after = page[len(page)-1].Name
	}
}

// ListBucketsAndOwners returns all buckets, for versitygw's admin API.
func (b *s3Backend) ListBucketsAndOwners(context.Context) ([]s3response.Bucket, error) {
	var all []s3response.Bucket
	for after := ""; ; {
		page, err := b.store.Buckets(b.ctx, "", after, bucketsPerPage)
		if err != nil {
			return nil, apiError(err, subject{})
		}
		for _, e := range page {
			all = append(all, s3response.Bucket{Name: e.Name, Owner: e.Owner})
		}
		if len(page) < bucketsPerPage {
			return all, nil
		}
		after = page[len(page)-1].Name
	}
}

// HeadBucket reports whether a bucket exists.
func (b *s3Backend) HeadBucket(_ context.Context, in *s3.HeadBucketInput) (*s3.HeadBucketOutput, error) {
	if _, err := b.bucket(text(in.Bucket)); err != nil {
		return nil, err
	}
	return &s3.HeadBucketOutput{}, nil
}

// bucket returns a bucket's metadata. It returns the same metadata throughout a request.
func (b *s3Backend) bucket(name string) (*bucket.Bucket, error) {
	found, err := b.store.Bucket(b.ctx, name)
	return found, apiError(err, subject{bucket: name})
}

// CreateBucket creates a bucket owned by the account that versitygw supplies.
func (b *s3Backend) CreateBucket(ctx context.Context, in *s3.CreateBucketInput, acl []byte) error {
	owner, _ := ctx.Value("bucket-owner").(auth.Account)
	n := bucket.Bucket{Name: text(in.Bucket), Owner: strings.Clone(owner.Access), Settings: map[string][]byte{}}
	grants, _, err := decodeACL(acl, n.Owner)
	if err != nil {
		return fmt.Errorf("create bucket %s: read its ACL: %w", n.Name, err)
	}
	if r := requestOf(ctx); r != nil && r.acl != nil {
		grants = *r.acl
	}
	n.Settings[settingACL] = pack(encodeACL(grants))
	if rc, ok := ctx.(*fasthttp.RequestCtx); ok && b.acls && len(rc.Request.Header.Peek(ownershipHeader)) == 0 {
		in.ObjectOwnership = types.ObjectOwnershipObjectWriter
	}
	if in.ObjectOwnership != "" {
		n.Settings[settingOwnership] = []byte(in.ObjectOwnership)
	}
	if in.CreateBucketConfiguration != nil {
		tags, err := backend.ParseCreateBucketTags(in.CreateBucketConfiguration.Tags)
		if err != nil {
			return err
		}
		if len(tags) > 0 {
			doc, err := json.Marshal(tags)
			if err != nil {
				return fmt.Errorf("create bucket %s: encode its tags: %w", n.Name, err)
			}
			n.Settings[settingTags] = pack(doc)
		}
	}
	if in.ObjectLockEnabledForBucket != nil && *in.ObjectLockEnabledForBucket {
		now := time.Now()
		doc, err := json.Marshal(auth.BucketLockConfig{Enabled: true, CreatedAt: &now})
		if err != nil {
			return fmt.Errorf("create bucket %s: encode its object lock: %w", n.Name, err)
		}
		n.Settings[settingLock] = doc
		n.Versioning = string(types.BucketVersioningStatusEnabled) // object lock requires versioning
	}

	if err = b.store.Create(b.ctx, n); !errors.Is(err, bucket.ErrBucketExists) {
		return apiError(err, subject{bucket: n.Name})
	}
	old, err := b.store.Bucket(b.ctx, n.Name)
	if err == nil && old.Owner != n.Owner {
		err = bucket.ErrBucketExists
	} else if err == nil {
		err = b.recreate(requestOf(ctx), old, &n)
	}
	if errors.Is(err, bucket.ErrNoBucket) { // it has been removed in the meantime
		return errBusy
	}
	return apiError(err, subject{bucket: n.Name})
}

// recreate handles a request to create a bucket that the caller already owns. As on AWS, the request fails except in
// us-east-1, where it replaces the bucket's ACL. It also fails if it asks for a setting that the bucket does not have.
func (b *s3Backend) recreate(r *request, old, n *bucket.Bucket) error {
	owned := s3err.GetBucketErr(s3err.ErrBucketAlreadyOwnedByYou, n.Name)
	if r == nil || utils.ContextKeyRegion.Get(r) != DefaultRegion {
		return owned
	}
	r.target = old
	if r.acl != nil {
		if err := r.authorize(r.subject(), auth.PutBucketAclAction); err != nil {
			return err
		}
	}
	return b.store.Change(b.ctx, n.Name, func(e *bucket.Bucket) error {
		differs := func(setting string) bool { return !bytes.Equal(n.Settings[setting], e.Settings[setting]) }
		otherOwnership := r.has(ownershipHeader) && differs(settingOwnership)
		otherTags := n.Settings[settingTags] != nil && differs(settingTags)
		addsLock := n.Settings[settingLock] != nil && e.Settings[settingLock] == nil
		if e.Owner != n.Owner || otherOwnership || otherTags || addsLock {
			return owned
		}
		rules, err := aclRules(e)
		switch {
		case err != nil:
			return err
		// Do not replace an ACL that release 0.2 stored. That release rejected attempts to re-create a bucket, so a
		// client that repeats CreateBucket would otherwise start revoking existing grants after an upgrade.
		case rules.LegacyACL && r.acl != nil:
			return owned
		case rules.LegacyACL:
			return nil
		case r.acl != nil && rules.Ownership == authz.BucketOwnerEnforced && r.acl.GrantsBeyond(e.Owner):
			return s3err.GetAPIError(s3err.ErrInvalidBucketAclWithObjectOwnership)
		case r.acl != nil && rules.Block.BlockPublicAcls && r.acl.IsPublic():
			return blocked("ACLs", "BlockPublicAcls")
		}
		e.Settings = with(e.Settings, settingACL, n.Settings[settingACL])
		return nil
	})
}

// DeleteBucket removes an empty bucket.
func (b *s3Backend) DeleteBucket(_ context.Context, name string) error {
	name = strings.Clone(name)
	err := b.store.Remove(b.ctx, name)
	if errors.Is(err, bucket.ErrNotEmpty) {
		if old, oldErr := b.store.Bucket(b.ctx, name); oldErr == nil && old.Versioning != "" {
			return s3err.GetBucketErr(s3err.ErrVersionedBucketNotEmpty, name)
		}
	}
	return apiError(err, subject{bucket: name})
}

// ChangeBucketOwner transfers a bucket to a new owner and resets its ACL and policy.
func (b *s3Backend) ChangeBucketOwner(_ context.Context, name, owner string) error {
	return b.change(name, func(e *bucket.Bucket) error {
		e.Owner = strings.Clone(owner)
		setSetting(e, settingACL, encodeACL(authz.Private(e.Owner)))
		removePolicy(e)
		return nil
	})
}

// PutBucketVersioning enables or suspends versioning.
func (b *s3Backend) PutBucketVersioning(_ context.Context, name string, status types.BucketVersioningStatus) error {
	return b.change(name, func(e *bucket.Bucket) error {
		if _, locked := e.Settings[settingLock]; locked && status == types.BucketVersioningStatusSuspended {
			err := s3err.GetAPIError(s3err.ErrSuspendedVersioningNotAllowed)
			err.HTTPStatusCode = http.StatusConflict // the status that AWS documents; versitygw has 400
			return err
		}
		e.Versioning = text(&status)
		return nil
	})
}

// GetBucketVersioning returns a bucket's versioning status.
func (b *s3Backend) GetBucketVersioning(_ context.Context, name string) (s3response.GetBucketVersioningOutput, error) {
	e, err := b.bucket(strings.Clone(name))
	if err != nil || e.Versioning == "" {
		return s3response.GetBucketVersioningOutput{}, err
	}
	status := types.BucketVersioningStatus(e.Versioning)
	return s3response.GetBucketVersioningOutput{Status: &status}, nil
}
