package api

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/internal/bucket"
)

// Keys of a bucket's settings map. They are persisted, so they must not change.
const (
	settingACL         = "acl"              // JSON of storedACL
	settingPolicy      = "policy"           // JSON, as the client sent it
	settingCORS        = "cors"             // XML, as the client sent it
	settingOwnership   = "ownership"        // one of types.ObjectOwnership
	settingTags        = "tags"             // JSON of a map
	settingLock        = bucket.SettingLock // JSON of auth.BucketLockConfig
	settingLifecycle   = "lifecycle"        // the lifecycle struct, encoded as XML
	settingMinimumSize = "minimum-size"     // value of minimumSizeHeader sent with the lifecycle; absent for the default
	settingNextPass    = "next-pass"        // RFC 3339 time of the next lifecycle pass; absent if it is due now

	settingPublicBlock = "public-access-block" // JSON of authz.Block
	// The policy's SHA-256 in hex. If it is absent or does not match, the policy was stored by release 0.2.
	settingPolicySum = "policy-sha256"
)

// packFrom is the size threshold in bytes for compressing documents. All of a bucket's settings share one 64 KiB omap
// entry, and some clients write long policies.
const packFrom = 1 << 10

// pack returns a settings document in its stored form, which is gzip-compressed if the document is long. unpack can
// tell the forms apart because no uncompressed document starts with gzip's two magic bytes.
func pack(doc []byte) []byte {
	if len(doc) < packFrom {
		return bytes.Clone(doc)
	}
	var short bytes.Buffer
	w := gzip.NewWriter(&short)
	w.Write(doc) // writes to a buffer cannot fail
	w.Close()
	return short.Bytes()
}

// unpack reverses pack.
func unpack(stored []byte) ([]byte, error) {
	if !bytes.HasPrefix(stored, []byte{0x1f, 0x8b}) {
		return stored, nil
	}
	r, err := gzip.NewReader(bytes.NewReader(stored))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// change updates a bucket atomically.
func (b *s3Backend) change(name string, f func(*bucket.Bucket) error) error {
	name = strings.Clone(name)
	return apiError(b.store.Change(b.ctx, name, f), subject{bucket: name})
}

// set stores a document in a bucket's settings, or removes it if doc is nil.
func (b *s3Backend) set(name, setting string, doc []byte) error {
	return b.change(name, func(e *bucket.Bucket) error {
		setSetting(e, setting, doc)
		return nil
	})
}

// setSetting stores a document in a bucket's settings, or removes it if doc is nil.
func setSetting(e *bucket.Bucket, setting string, doc []byte) {
	if doc == nil {
		e.Settings = without(e.Settings, setting)
	} else {
		e.Settings = with(e.Settings, setting, pack(doc))
	}
}

// get returns a document from a bucket's settings. If the setting is absent, it returns an S3 error with the error code
// passed in the missing parameter.
func (b *s3Backend) get(name, setting string, missing s3err.ErrorCode) ([]byte, error) {
	name = strings.Clone(name)
	e, err := b.bucket(name)
	if err != nil {
		return nil, err
	}
	stored, ok := e.Settings[setting]
	if !ok {
		return nil, s3err.GetBucketErr(missing, name)
	}
	doc, err := unpack(stored)
	if err != nil {
		return nil, fmt.Errorf("bucket %s: read its setting %s: %w", name, setting, err)
	}
	return doc, nil
}

// GetBucketAcl returns a minimal ACL that names only the bucket's owner. It exists because versitygw reads the bucket's
// ACL before handling a CORS preflight request.
func (b *s3Backend) GetBucketAcl(_ context.Context, in *s3.GetBucketAclInput) ([]byte, error) {
	e, err := b.bucket(text(in.Bucket))
	if err != nil {
		return nil, err
	}
	return json.Marshal(auth.ACL{Owner: e.Owner})
}

func (b *s3Backend) PutBucketCors(_ context.Context, name string, cors []byte) error {
	return b.set(name, settingCORS, cors)
}

func (b *s3Backend) GetBucketCors(_ context.Context, name string) ([]byte, error) {
	return b.get(name, settingCORS, s3err.ErrNoSuchCORSConfiguration)
}

func (b *s3Backend) DeleteBucketCors(_ context.Context, name string) error {
	return b.set(name, settingCORS, nil)
}

// PutBucketOwnershipControls sets a bucket's object ownership mode. It rejects a request to disable ACLs while the
// bucket's ACL has grants, because those grants would remain in effect.
func (b *s3Backend) PutBucketOwnershipControls(_ context.Context, name string, o types.ObjectOwnership) error {
	return b.change(name, func(e *bucket.Bucket) error {
		rules, err := aclRules(e)
		if err != nil {
			return err
		}
		if rules.ACL.GrantsBeyond(e.Owner) && o == types.ObjectOwnershipBucketOwnerEnforced {
			return s3err.GetAPIError(s3err.ErrInvalidBucketAclWithObjectOwnership)
		}
		setSetting(e, settingOwnership, []byte(o))
		return nil
	})
}

func (b *s3Backend) GetBucketOwnershipControls(_ context.Context, name string) (types.ObjectOwnership, error) {
	doc, err := b.get(name, settingOwnership, s3err.ErrOwnershipControlsNotFound)
	return types.ObjectOwnership(doc), err
}

func (b *s3Backend) DeleteBucketOwnershipControls(_ context.Context, name string) error {
	return b.set(name, settingOwnership, nil)
}

func (b *s3Backend) PutBucketTagging(_ context.Context, name string, tags map[string]string) error {
	doc, err := json.Marshal(tags)
	if err != nil {
		return fmt.Errorf("bucket %s: encode its tags: %w", name, err)
	}
	return b.set(name, settingTags, doc)
}

func (b *s3Backend) GetBucketTagging(_ context.Context, name string) (map[string]string, error) {
	doc, err := b.get(name, settingTags, s3err.ErrBucketTaggingNotFound)
	if err != nil {
		return nil, err
	}
	var tags map[string]string
	if err := json.Unmarshal(doc, &tags); err != nil {
		return nil, fmt.Errorf("bucket %s: read its tags: %w", name, err)
	}
	return tags, nil
}

func (b *s3Backend) DeleteBucketTagging(_ context.Context, name string) error {
	return b.set(name, settingTags, nil)
}

// PutObjectLockConfiguration configures object lock for a bucket. Locks protect versions, so versioning must be
// enabled.
func (b *s3Backend) PutObjectLockConfiguration(_ context.Context, name string, config []byte) error {
	var parsed auth.BucketLockConfig
	if err := json.Unmarshal(config, &parsed); err != nil {
		return fmt.Errorf("bucket %s: read its new object lock: %w", name, err)
	}
	if d := parsed.DefaultRetention; d != nil && d.Days == nil && d.Years == nil {
		return invalid("MalformedXML", "<DefaultRetention> needs <Days> or <Years>.")
	}
	return b.change(name, func(e *bucket.Bucket) error {
		if e.Versioning != string(types.BucketVersioningStatusEnabled) {
			return s3err.GetAPIError(s3err.ErrObjectLockConfigurationNotAllowed)
		}
		setSetting(e, settingLock, config)
		return nil
	})
}

// GetObjectLockConfiguration returns a bucket's object lock configuration without its creation time. Given that time,
// versitygw would apply the default retention to every version, including those that are older than the configuration.
// The gateway instead records the default retention in each new version; see locks.
func (b *s3Backend) GetObjectLockConfiguration(_ context.Context, name string) ([]byte, error) {
	config, err := b.lockConfig(strings.Clone(name))
	if err != nil {
		return nil, err
	}
	if config == nil {
		return nil, s3err.GetBucketErr(s3err.ErrObjectLockConfigurationNotFound, name)
	}
	config.CreatedAt = nil
	return json.Marshal(config)
}
