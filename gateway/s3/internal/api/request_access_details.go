package api

import (
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/auth"

	"zeph/gateway/s3/internal/authz"
	"zeph/gateway/s3/internal/bucket"
)

// An object's tags and locks have permissions of their own. These are checked after the object has been read, and only
// if it has tags or locks, so that other objects need no extra authorization check.

// details is what GetObject and HeadObject report about an object's tags and locks.
type details struct {
	tagCount *int32
	mode     types.ObjectLockMode
	until    *time.Time
	hold     types.ObjectLockLegalHoldStatus
}

// shownDetails returns an object's details without those that the caller may not read. As on AWS, a missing permission
// does not fail the request.
func shownDetails(ctx context.Context, of subject, o *bucket.Object) details {
	d := details{tagCount: tagCount(o.Tags)}
	d.mode, d.until, d.hold = shownLocks(o.Extra)
	r := requestOf(ctx)
	if r == nil || r.admin || d == (details{}) {
		return d
	}
	r.pin(of, o)
	if d.tagCount != nil && !r.maySee(of, auth.GetObjectTaggingAction) {
		d.tagCount = nil
	}
	if (d.mode != "" || d.until != nil) && !r.maySee(of, auth.GetObjectRetentionAction) {
		d.mode, d.until = "", nil
	}
	if d.hold != "" && !r.maySee(of, auth.GetObjectLegalHoldAction) {
		d.hold = ""
	}
	return d
}

// maySee reports whether a response may include the headers that require permission for an action. For compatibility, a
// policy stored by release 0.2 does not hide these headers from a caller with read caps.
func (r *request) maySee(of subject, action auth.Action) bool {
	action = versioned(action, of)
	decision, err := (&facts{r: r, of: of}).decide(action, authz.Existing)
	if err != nil || decision != authz.Denied {
		return err == nil && decision == authz.Allowed
	}
	rules, err := r.backend.rules.of(r.target)
	if err != nil || !rules.Policy.IsLegacy() {
		return false
	}
	caps, err := r.caps(of, action)
	return err == nil && caps == authz.CapsPermit
}

// authorizeTagCopy returns an error unless the caller may read the tags of a copy's source, and set them on the copy.
func authorizeTagCopy(ctx context.Context, from, to subject, src *bucket.Object) error {
	r := requestOf(ctx)
	if r == nil || len(src.Tags) == 0 {
		return nil
	}
	r.pin(from, src)
	if err := r.decide(from, versioned(auth.GetObjectTaggingAction, from), authz.Existing); err != nil {
		return err
	}
	return r.authorize(to, auth.PutObjectTaggingAction)
}

// pin makes later authorization decisions about the subject use o, an object version that the request has already read.
func (r *request) pin(of subject, o *bucket.Object) {
	r.seen = (&lookup{of: of, object: *o})
	if r.premises.objects[of] != nil {
		r.premises.objects[of] = &r.seen.object
	}
}
