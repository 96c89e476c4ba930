package api

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"sync"

	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3api/controllers"
	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/internal/authz"
	"zeph/gateway/s3/internal/bucket"
)

// A request is authorized when it starts, but may commit much later. It therefore records what it was allowed to do,
// and repeats those decisions if the caller's caps have changed, or the index update finds that the bucket or the object
// has.

// premises are the decisions that a request's write depends on.
type premises struct {
	mu      sync.Mutex                 // serializes rechecks, because DeleteObjects writes from several goroutines
	allowed []permission               // appended to by decide
	objects map[subject]*bucket.Object // the versions whose tags or ACL a decision has read; zero if absent

	caller *credential // nil for the root user and for anonymous requests

	plaintext bool // the request may store plaintext because of mayFallBack
}

// permission is an action that a request was allowed to perform.
type permission struct {
	of     subject
	action auth.Action
	stage  authz.Stage
}

// errReconfigured has a code that makes SDKs retry.
var errReconfigured = s3err.APIError{
	Code:           "SlowDown",
	Description:    "The bucket's configuration or the caller's role changed during the request, so nothing was written. Please retry.",
	HTTPStatusCode: http.StatusServiceUnavailable,
}

// bind gives the request its own copy of the backend, whose writes are conditional on the request's decisions.
func (r *request) bind() {
	b := *r.shared.s3Backend
	b.request, b.ctx = r, bucket.WithVerify(bucket.WithDecisions(b.ctx, r.recheck), r.verify)
	r.backend = &permitted{&b, r.shared.access}
	r.controller = controllers.New(r.backend, r.backend.access, nil, nil, nil, false, false, r.domain, 0)
}

// verify implements bucket.Verify.
func (r *request) verify(key string, changed *bucket.Object) (func(bucket.Object) bool, error) {
	r.premises.mu.Lock()
	defer r.premises.mu.Unlock()
	of := subject{bucket: r.bucket, key: key}
	if changed != nil {
		r.pin(of, changed)
	}
	newCaps, err := r.recheckCaller()
	if err == nil && (newCaps || changed != nil) {
		err = r.reauthorize(key)
	}
	was := r.premises.objects[of]
	if err != nil || was == nil {
		return nil, err
	}
	return func(now bucket.Object) bool { return sameAccess(was, &now) }, nil
}

// sameAccess reports whether two versions are equal in all that authorization reads.
func sameAccess(a, b *bucket.Object) bool {
	return maps.Equal(a.Tags, b.Tags) && bytes.Equal(a.Extra[extraACL], b.Extra[extraACL])
}

// recheck implements bucket.Recheck.
func (r *request) recheck(key string, was, now *bucket.Bucket) error {
	r.premises.mu.Lock()
	defer r.premises.mu.Unlock()
	changed := func(setting string) bool { return !bytes.Equal(was.Settings[setting], now.Settings[setting]) }
	if was.Owner != now.Owner {
		return errReconfigured
	}
	if slices.ContainsFunc(ruleSettings, changed) {
		r.target = now
		if err := cmp.Or(r.reauthorize(key), r.recheckACL()); err != nil {
			return err
		}
	}
	// These choices were made before the write, and are not made again. The client's retry makes them afresh.
	completes := r.op.name == "CompleteMultipartUpload"
	staleEncryption := changed(settingEncryption) && (completes || r.stage() == authz.Creating)
	stalePlaintext := r.premises.plaintext && (changed(settingPolicy) || changed(settingEncryption))
	stalePublicBlock := changed(settingPublicBlock) && completes
	staleACL := r.op.name == "PutObjectAcl" &&
		(changed(settingPublicBlock) || changed(settingOwnership) || changed(settingACL))
	if staleEncryption || stalePlaintext || stalePublicBlock || staleACL {
		return errReconfigured
	}
	// Without versioning, a copy onto itself edits the object in place.
	if r.op.name == "CopyObject" && was.Versioning == "" && now.Versioning != "" {
		from, err := r.copySubject()
		ontoItself := err == nil && from.bucket == r.bucket && from.key == r.key
		if err != nil || ontoItself {
			return errReconfigured
		}
	}
	return nil
}

// reauthorize repeats the decisions that allowed the request to write a key. The caller must hold premises.mu.
func (r *request) reauthorize(key string) error {
	allowed := r.premises.allowed
	defer func() { r.premises.allowed = allowed }()
	for _, p := range allowed {
		if r.op.name == "DeleteObjects" && p.of.key != key {
			continue
		}
		if err := r.decide(p.of, p.action, p.stage); err != nil {
			return err
		}
	}
	return nil
}

// recheckACL returns an error unless the ACL chosen for a new object is still allowed, and still has the right owner.
func (r *request) recheckACL() error {
	if r.stage() != authz.Creating {
		return nil
	}
	chosen := r.acl
	r.acl = nil
	err := r.chooseObjectACL()
	if err == nil && !reflect.DeepEqual(r.acl, chosen) {
		return errReconfigured
	}
	return err
}

// errObjectChanged aborts an index update that was authorized by other tags or another ACL than the version has now.
var errObjectChanged = errors.New("the object has changed since the request was authorized")

// premise returns the version whose tags or ACL the request's authorization has read, or nil if there is none. It
// leaves the current version to verify.
func (b *s3Backend) premise(of subject) *bucket.Object {
	if b.request == nil || of.version == "" {
		return nil
	}
	b.request.premises.mu.Lock()
	defer b.request.premises.mu.Unlock()
	return b.request.premises.objects[of]
}

// whileAuthorized calls update, which must pass the version that it changes to check, within its index update. If the
// version's tags or ACL are not those that authorized the request, the request is authorized again and update is
// retried.
func (b *s3Backend) whileAuthorized(of subject, update func(check func(bucket.Object) error) error) error {
	for {
		var now bucket.Object
		err := update(func(o bucket.Object) error {
			if was := b.premise(of); was == nil || sameAccess(was, &o) {
				return nil
			}
			now = o
			return errObjectChanged
		})
		if !errors.Is(err, errObjectChanged) {
			return err
		}
		r := b.request
		r.premises.mu.Lock()
		r.pin(of, &now)
		err = r.reauthorize(of.key)
		r.premises.mu.Unlock()
		if err != nil {
			return err
		}
	}
}

// checkUpload returns an error if the bucket's configuration has changed since a multipart upload started, so that it
// no longer allows the upload's encryption or ACL.
func (b *s3Backend) checkUpload(name string, u *bucket.Upload, key *objectKey) error {
	rule, err := b.encryptionRule(name)
	if err != nil {
		return err
	}
	used := cmp.Or(key, &objectKey{}).encryption
	if wanted, err := rule.apply(sseRequest{encryption: used}); err != nil {
		return err
	} else if wanted.Mode != used.Mode {
		return invalid("InvalidRequest", "Default encryption was enabled after this upload started, and its parts are "+
			"not encrypted. Abort the upload and start a new one.")
	}
	e, err := b.bucket(name)
	if err != nil {
		return err
	}
	acl, err := objectACL(e, &u.Object)
	if err != nil || acl == nil || !acl.IsPublic() {
		return err
	}
	rules, err := aclRules(e)
	if err == nil && rules.Block.BlockPublicAcls {
		return blocked("ACLs", "BlockPublicAcls")
	}
	return err
}
