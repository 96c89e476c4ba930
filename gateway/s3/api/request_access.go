package api

import (
	"context"
	"encoding/json"
	"errors"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3api/middlewares"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/bucket"
)

// versionActions maps an action to the one that replaces it when a request names a version.
var versionActions = map[auth.Action]auth.Action{
	auth.GetObjectAction:           auth.GetObjectVersionAction,
	auth.GetObjectAttributesAction: auth.GetObjectVersionAttributesAction,
	auth.GetObjectTaggingAction:    auth.GetObjectVersionTaggingAction,
	auth.PutObjectTaggingAction:    auth.PutObjectVersionTaggingAction,
	auth.DeleteObjectAction:        auth.DeleteObjectVersionAction,
	auth.DeleteObjectTaggingAction: auth.DeleteObjectVersionTaggingAction,
}

// headerActions maps each upload header to the action that it requires in addition to s3:PutObject.
var headerActions = map[string]auth.Action{
	"x-amz-tagging":                auth.PutObjectTaggingAction,
	"x-amz-object-lock-legal-hold": auth.PutObjectLegalHoldAction,
	"x-amz-object-lock-mode":       auth.PutObjectRetentionAction,
}

// subject returns the target named by the request's URL.
func (r *request) subject() subject {
	return subject{bucket: r.bucket, key: r.key, version: r.Query("versionId")}
}

// actions returns all actions that a policy must allow on the bucket or object named in the request's URL. The first
// action is the main one.
func (r *request) actions() []auth.Action {
	all := []auth.Action{r.op.action}
	if action, ok := versionActions[r.op.action]; ok && r.subject().version != "" {
		all[0] = action
	}
	for name, action := range headerActions {
		if r.Get(name) != "" {
			all = append(all, action)
		}
	}
	return all
}

// permission returns the permission that a bucket's ACL must grant for an action on its objects.
func permission(action auth.Action) auth.Permission {
	switch {
	case action == auth.GetObjectAclAction:
		return auth.PermissionReadAcp
	case lists("s3:Get* s3:List*", string(action)):
		return auth.PermissionRead
	}
	return auth.PermissionWrite
}

// anonymous reports whether the request is missing a valid signature. It is meaningful only after authenticate.
func (r *request) anonymous() bool { return !utils.ContextKeyAuthenticated.IsSet(r) }

// admitAnonymous authorizes an anonymous request, because versitygw's controllers authorize only signed requests.
func (r *request) admitAnonymous() error {
	if !r.anonymous() {
		return nil
	}
	// A signed request can still be anonymous here: a form upload is authenticated only by a signature in its form
	// fields, not by one in the headers or the URL.
	if r.bucket == "" || r.signed() {
		return s3err.GetAPIError(s3err.ErrAccessDenied)
	}
	actions := r.actions()
	err := middlewares.AuthorizePublicBucketAccess(r.backend, "s3_"+r.op.name, actions[0], permission(actions[0]),
		r.region, r.op.body == streamBody)(r)
	if err != nil {
		return err
	}
	return r.authorize(r.backend, r.subject(), actions[1:]...)
}

// literalStar is substituted for each asterisk in an object key during policy evaluation. Otherwise versitygw would
// match a pattern's wildcard against the key's asterisk as a literal character, so that secret/* would not match the
// key secret/*a. The substitute is a byte that no policy can contain.
const literalStar = "\xff"

// checkStar authorizes a request whose key contains an asterisk, because versitygw's controllers can overlook a Deny
// statement that applies to such a key; see literalStar.
func (r *request) checkStar() error {
	if !strings.Contains(r.key, "*") {
		return nil
	}
	return r.authorize(r.backend, r.subject(), r.actions()...)
}

// checkStarInConditions rejects a request if one of its condition values, such as the Referer, contains an asterisk and
// the bucket's policy matches that value against a pattern. versitygw's StringLike operator mishandles such values (see
// literalStar), and the gateway cannot substitute the asterisks as it does for object keys.
func (r *request) checkStarInConditions() error {
	for _, in := range [][2]string{
		{"aws:Referer", r.Get(fiber.HeaderReferer)}, {"aws:UserAgent", r.Get(fiber.HeaderUserAgent)},
		{"s3:prefix", r.Query("prefix")}, {"s3:delimiter", r.Query("delimiter")},
	} {
		if r.bucket == "" || !strings.Contains(in[1], "*") {
			continue
		}
		doc, err := r.backend.GetBucketPolicy(r.RequestCtx(), r.bucket)
		if errors.Is(err, s3err.GetAPIError(s3err.ErrNoSuchBucketPolicy)) || errors.Is(err, s3err.GetAPIError(s3err.ErrNoSuchBucket)) {
			return nil
		} else if err != nil {
			return err
		}
		if parsePolicy(doc).hasPatternFor(in[0]) {
			return notImplemented("The bucket's policy cannot match %s against a pattern if it contains an asterisk.", in[0])
		}
	}
	return nil
}

// authorize returns an error unless all the actions are allowed by the caller's caps or by the bucket's policy or ACL.
// It reads the policy and the ACL from the given backend.
func (r *request) authorize(be backend.Backend, of subject, actions ...auth.Action) error {
	ctx := versionQuery{r, of.version}
	of.key = strings.ReplaceAll(of.key, "*", literalStar)
	if r.anonymous() {
		for _, action := range actions {
			if err := auth.VerifyPublicAccess(ctx, be, action, permission(action), of.bucket, of.key); err != nil {
				return err
			}
		}
		return nil
	}
	if r.account().Role == auth.RoleAdmin {
		return nil
	}
	doc, err := be.GetBucketAcl(r.RequestCtx(), &s3.GetBucketAclInput{Bucket: &of.bucket})
	if err != nil {
		return err
	}
	acl, err := auth.ParseACL(doc)
	if err != nil {
		return err
	}
	return auth.VerifyAccess(ctx, be, auth.AccessOptions{
		Acl: acl, AclPermission: permission(actions[0]), Acc: r.account(), Iam: r.backend.access,
		Bucket: of.bucket, Object: of.key, Actions: actions,
	})
}

// versionQuery supplies the condition key s3:VersionId when the version is not named in the request's URL.
type versionQuery struct {
	fiber.Ctx
	version string
}

func (q versionQuery) Query(name string, otherwise ...string) string {
	if name == "versionId" {
		return q.version
	}
	return q.Ctx.Query(name, otherwise...)
}

// withoutACLs is a backend in which no bucket's ACL grants anything, so that only caps and policies count.
type withoutACLs struct{ backend.Backend }

func (withoutACLs) GetBucketAcl(context.Context, *s3.GetBucketAclInput) ([]byte, error) {
	return json.Marshal(auth.ACL{})
}

// authorized calls a versitygw controller for a request that authorize has already allowed. The controller's own access
// check would use the wrong object key, so the request is marked as coming from the root user, which skips that check.
func (r *request) authorized(controller func(ctl, fiber.Ctx) (*response, error)) (*response, error) {
	utils.ContextKeyIsRoot.Set(r, true)
	return controller(r.controller, r)
}

// copying wraps a versitygw controller to serve copy requests. The wrapper is needed because versitygw's access check
// would treat the whole copy source, "KEY?versionId=ID", as the object key.
func copying(controller func(ctl, fiber.Ctx) (*response, error)) func(*request) (*response, error) {
	return func(r *request) (*response, error) {
		path := strings.TrimPrefix(r.Get(copySource), "/")
		if err := utils.ValidateCopySource(path); err != nil {
			return nil, err
		}
		name, key, id, err := backend.ParseCopySource(path)
		if err != nil {
			return nil, err
		}
		read := []auth.Action{auth.GetObjectAction}
		if id != "" {
			read = append(read, auth.GetObjectVersionAction)
		}
		if err := r.authorize(r.backend, r.subject(), r.actions()...); err != nil {
			return nil, err
		}
		if err := r.authorize(r.backend, version(name, key, id), read...); err != nil {
			return nil, err
		}
		return r.authorized(controller)
	}
}

// mayBypass reports whether a request asks to override governance retention, and is allowed to.
func mayBypass(ctx context.Context, of subject) bool {
	r := requestOf(ctx)
	return r != nil && strings.EqualFold(r.Get(bypassHeader), "true") &&
		r.authorize(withoutACLs{r.backend}, of, auth.BypassGovernanceRetentionAction) == nil
}

// checkPrivate returns an error if an object was stored with a private ACL and the caller has access only through the
// bucket's ACL.
func checkPrivate(ctx context.Context, of subject, o *bucket.Object) error {
	r := requestOf(ctx)
	if r == nil || o.Extra[extraACL] == nil {
		return nil
	}
	e, err := r.backend.bucket(of.bucket)
	if err != nil {
		return err
	}
	if who := r.account().Access; who != "" && (who == o.Owner || who == e.Owner) {
		return nil
	}
	// This default also applies to write requests, which read an object only as the source of a copy.
	action := auth.GetObjectAction
	if r.reads() {
		action = r.actions()[0]
	}
	return r.authorize(withoutACLs{r.backend}, of, action)
}
