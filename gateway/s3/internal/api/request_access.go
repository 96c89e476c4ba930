package api

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3api/middlewares"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/internal/authz"
	"zeph/gateway/s3/internal/bucket"
)

// admission is the state of a request's authorization.
type admission struct {
	admin  bool           // the caller is the root user or has full caps, so no rules apply
	target *bucket.Bucket // the bucket in the URL; nil for ListBuckets and CreateBucket
	acl    *authz.ACL     // the ACL to store with a new bucket or object; nil for the default
	seen   *lookup        // the object version most recently read for an authorization decision
	from   *subject       // the source of a copy, once copySubject has parsed it
	upload *bucket.Upload // the upload that the request continues, once a decision has read it
}

// lookup is the result of reading an object version from the index.
type lookup struct {
	of     subject
	object bucket.Object
	err    error
}

// versionActions maps an action to the one that replaces it when a request names a version.
var versionActions = map[auth.Action]auth.Action{
	auth.GetObjectAction:           auth.GetObjectVersionAction,
	auth.GetObjectAclAction:        "s3:GetObjectVersionAcl",
	auth.PutObjectAclAction:        "s3:PutObjectVersionAcl",
	auth.GetObjectAttributesAction: auth.GetObjectVersionAttributesAction,
	auth.GetObjectTaggingAction:    auth.GetObjectVersionTaggingAction,
	auth.PutObjectTaggingAction:    auth.PutObjectVersionTaggingAction,
	auth.DeleteObjectAction:        auth.DeleteObjectVersionAction,
	auth.DeleteObjectTaggingAction: auth.DeleteObjectVersionTaggingAction,
}

// inputActions maps each input of an upload to the action that it requires in addition to s3:PutObject.
var inputActions = map[string]auth.Action{
	"x-amz-tagging":                       auth.PutObjectTaggingAction,
	"x-amz-object-lock-legal-hold":        auth.PutObjectLegalHoldAction,
	"x-amz-object-lock-mode":              auth.PutObjectRetentionAction,
	"x-amz-object-lock-retain-until-date": auth.PutObjectRetentionAction,
}

// subject returns the target named by the request's URL.
func (r *request) subject() subject {
	return subject{bucket: r.bucket, key: r.key, version: r.Query("versionId")}
}

// anonymous reports whether the request is missing a valid signature. It is meaningful only after authenticate.
func (r *request) anonymous() bool { return !utils.ContextKeyAuthenticated.IsSet(r) }

// admitAnonymous authorizes an anonymous request before its body is read.
func (r *request) admitAnonymous() error {
	if !r.anonymous() {
		return nil
	}
	// A signed request can still be anonymous here: a form upload is authenticated only by a signature in its form
	// fields, not by one in the headers or the URL.
	if r.bucket == "" || r.signed() {
		return s3err.GetAPIError(s3err.ErrAccessDenied)
	}
	r.reportTruncation()
	return middlewares.AuthorizePublicBucketAccess(verdict{r: r}, "s3_"+r.op.name, r.op.action, "", r.region,
		r.op.body == streamBody)(r)
}

// verdict is a stub backend that presents the result of admit to versitygw as a bucket policy. This lets the gateway
// reuse versitygw's middleware for anonymous requests, which also decodes the body and rejects operations that always
// need a signature.
type verdict struct {
	backend.BackendUnsupported
	r *request
}

func (v verdict) GetBucketPolicy(context.Context, string) ([]byte, error) {
	const all = `{"Statement":[{"Effect":"Allow","Principal":["*"],"Action":["s3:*"],"Resource":["arn:aws:s3:::*"]}]}`
	return []byte(all), v.r.admit()
}

// admitSigned authorizes a signed request.
func (r *request) admitSigned() error {
	if r.anonymous() {
		return nil
	}
	return r.admit()
}

// admit authorizes a request. All authorization happens here, with two exceptions: DeleteObjects and governance
// bypasses call authorize for each object, and access to an object's tags and locks is checked after the object has
// been read.
func (r *request) admit() error {
	account := r.account()
	r.admin = account.Role == auth.RoleAdmin
	// The gateway does its own authorization, so disable versitygw's. Its controllers skip their access checks for the
	// root user, and skip the governance bypass check for an administrator.
	utils.ContextKeyIsRoot.Set(r, true)
	if r.Get(bypassHeader) != "" {
		account.Role = auth.RoleAdmin
		utils.ContextKeyAccount.Set(r, account)
	}
	if r.bucket == "" {
		return nil
	}
	if r.op.action == auth.CreateBucketAction {
		return r.admitCreation()
	}
	var err error
	if r.target, err = r.backend.bucket(r.bucket); err != nil {
		return err
	}
	owner := cmp.Or(r.target.Owner, r.root.Access)
	if r.Get("x-amz-expected-bucket-owner", owner) != owner {
		return s3err.GetAPIError(s3err.ErrAccessDenied)
	}
	utils.ContextKeyParsedAcl.Set(r, auth.ACL{Owner: owner})
	switch {
	case r.op.name == "DeleteObjects":
		return nil
	case r.op.action == auth.PutObjectAction:
		return r.admitUpload()
	}
	if err := r.authorize(r.subject(), r.op.action); err != nil {
		return err
	}
	return r.admitIndirectRead()
}

// admitIndirectRead requires s3:GetObject for a request that has a permission of its own, but also reveals something
// about an object's contents. An ETag is usually their MD5, so a condition on it confirms a guess.
func (r *request) admitIndirectRead() error {
	compares := !r.reads() && (comparesETag(r.Get("if-match")) ||
		r.Get("x-amz-if-match-size") != "" || r.Get("x-amz-if-match-last-modified-time") != "")
	if !compares && r.op.action != auth.GetObjectAttributesAction {
		return nil
	}
	return r.authorizeRead(r.subject())
}

// comparesETag reports whether the value of If-Match tests more than the existence of an object.
func comparesETag(value string) bool { return value != "" && strings.Trim(value, `"`) != "*" }

// authorizeRead returns an error unless the caller may read an object version.
func (r *request) authorizeRead(of subject) error {
	return r.decide(of, versioned(auth.GetObjectAction, of), authz.Existing)
}

// admitCreation authorizes CreateBucket.
func (r *request) admitCreation() error {
	caps, err := r.caps(r.subject(), r.op.action)
	if err != nil || caps == authz.CapsPermit || r.account().Role == auth.RoleUserPlus {
		return err
	}
	return r.denial(authz.NotAllowed, r.subject(), r.op.action)
}

// admitUpload authorizes a request that writes an object or a part, including the read of a copy's source.
func (r *request) admitUpload() error {
	of := r.subject()
	if err := r.authorize(of, r.op.action); err != nil {
		return err
	}
	if err := r.admitIndirectRead(); err != nil {
		return err
	}
	if r.stage() == authz.Creating {
		for name, action := range inputActions {
			if r.admin || r.option(name) == "" {
				continue
			}
			if err := r.authorize(of, action); err != nil {
				return err
			}
		}
		if err := r.chooseObjectACL(); err != nil {
			return err
		}
	}
	if !r.op.takes(copySource) {
		return nil
	}
	from, err := r.copySubject()
	if err == nil && from.version != "" {
		err = r.decide(from, auth.GetObjectAction, authz.Existing)
	}
	if err != nil {
		return err
	}
	return r.authorizeRead(from)
}

// stage reports whether the request starts an upload, continues one, or is not part of one.
func (r *request) stage() authz.Stage {
	switch {
	case r.op.action != auth.PutObjectAction:
		return authz.Existing
	case strings.Contains(r.op.route, "uploadId"):
		return authz.Continuing
	}
	return authz.Creating
}

// versioned returns an action's per-version variant, such as s3:GetObjectVersion, if it has one and the subject names a
// version. Otherwise it returns the action unchanged.
func versioned(action auth.Action, of subject) auth.Action {
	if of.version == "" {
		return action
	}
	return cmp.Or(versionActions[action], action)
}

// authorize returns an error unless the caller may perform an action in the request's bucket.
func (r *request) authorize(of subject, action auth.Action) error {
	return r.decide(of, versioned(action, of), r.stage())
}

// decide returns an error unless the caller may perform the action on the subject, which may be in any bucket. Unlike
// authorize, it does not substitute the action's per-version variant.
func (r *request) decide(of subject, action auth.Action, stage authz.Stage) error {
	if r.admin {
		return nil
	}
	f := &facts{r: r, of: of, etag: of.etag}
	f.of.etag = ""
	decision, err := f.decide(action, stage)
	if err != nil {
		return err
	}
	allowedAsInitiator := decision == authz.NotAllowed && r.initiated(of, action)
	if decision == authz.Allowed || allowedAsInitiator {
		r.premises.allowed = append(r.premises.allowed, permission{of, action, stage})
		return nil
	}
	// If the object is missing and the caller may list its key, report that it is missing instead of denying access.
	if decision == authz.NotAllowed && of.key != "" && strings.HasPrefix(string(action), "s3:GetObject") {
		listing := &facts{r: r, of: subject{bucket: of.bucket}, prefix: of.key}
		if d, err := listing.decide(auth.ListBucketAction, authz.Existing); err == nil && d == authz.Allowed {
			if _, err := r.lookup(of); isAbsent(err) {
				return err
			}
		}
	}
	return r.denial(decision, of, action)
}

// initiated reports whether the action aborts, or lists the parts of, a multipart upload that the caller started and is
// still allowed to continue. As on AWS, these actions need no separate permission, so a client that may only upload can
// clean up after a failure.
func (r *request) initiated(of subject, action auth.Action) bool {
	abortsOrLists := action == auth.AbortMultipartUploadAction || action == auth.ListMultipartUploadPartsAction
	if !abortsOrLists || r.anonymous() || r.decide(of, auth.PutObjectAction, authz.Continuing) != nil {
		return false
	}
	u, err := r.backend.store.Upload(r.backend.ctx, of.bucket, of.key, strings.Clone(r.Query("uploadId")))
	return err == nil && u.Owner == r.account().Access
}

// denial returns the error for a request that is not allowed.
func (r *request) denial(decision authz.Decision, of subject, action auth.Action) error {
	who, arn := r.account().Access, auth.ResourceArnPrefix+of.bucket
	if of.key != "" {
		arn += "/" + of.key
	}
	switch {
	case who != "" && decision == authz.Denied:
		return s3err.GetExplicitDenyAccessErr(who, string(action), arn, "a resource-based policy")
	case isEntity(who):
		return s3err.GetImplicitDenyAccessErr(who, string(action), arn)
	}
	return s3err.GetAPIError(s3err.ErrAccessDenied)
}

// caps reports whether the caller's caps permit an action.
func (r *request) caps(of subject, action auth.Action) (authz.Caps, error) {
	if r.admin {
		return authz.CapsPermit, nil
	}
	return r.backend.access.caps(r.account().Access, action, of)
}

// lookup reads an object version for an authorization decision. It caches the last result, so repeated lookups of the
// same version read the index only once.
func (r *request) lookup(of subject) (bucket.Object, error) {
	if r.seen == nil || r.seen.of != of {
		r.seen = &lookup{of: version(of.bucket, of.key, of.version)}
		r.seen.object, r.seen.err = r.backend.head(r.seen.of)
	}
	return r.seen.object, r.seen.err
}

// isAbsent reports whether an error from head means that there is no such object version, or only a delete marker.
func isAbsent(err error) bool {
	e, ok := errors.AsType[s3err.S3Error](err)
	return ok && lists("NoSuchKey NoSuchVersion MethodNotAllowed", e.BaseError().Code)
}

// authorized is like head, but if the request's authorization depended on the object, it returns the version that was
// checked. This saves an index read, and a concurrent overwrite cannot expose a version with a different ACL.
func (b *s3Backend) authorized(ctx context.Context, of subject) (bucket.Object, error) {
	if r := requestOf(ctx); r != nil && r.seen != nil && r.seen.of == of {
		return r.seen.object, r.seen.err
	}
	return b.head(of)
}

// mayBypass reports whether a request asks to override governance retention, and is allowed to.
func mayBypass(ctx context.Context, of subject) bool {
	r := requestOf(ctx)
	return r != nil && strings.EqualFold(r.Get(bypassHeader), "true") &&
		r.authorize(of, auth.BypassGovernanceRetentionAction) == nil
}
