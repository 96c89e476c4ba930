package api

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/internal/authz"
	"zeph/gateway/s3/internal/bucket"
)

const ownershipHeader = "x-amz-object-ownership"

type shownGrant struct {
	Grantee struct {
		Namespace            string `xml:"xmlns:xsi,attr"`
		Type                 string `xml:"xsi:type,attr"`
		ID, DisplayName, URI string `xml:",omitempty"`
	}
	Permission authz.Permission
}

// shownACL returns the XML form of an ACL.
func shownACL(acl authz.ACL) any {
	doc := aclDocument[shownGrant]{XMLName: xml.Name{Space: s3Namespace, Local: "AccessControlPolicy"}}
	doc.Owner.ID, doc.Owner.DisplayName = acl.Owner, acl.Owner
	groupsFirst := func(a, b authz.Grant) int { return strings.Compare(string(b.Group), string(a.Group)) }
	for _, g := range slices.SortedStableFunc(slices.Values(acl.Grants), groupsFirst) {
		shown := shownGrant{Permission: g.Permission}
		who := &shown.Grantee
		who.Namespace, who.Type = "http://www.w3.org/2001/XMLSchema-instance", "CanonicalUser"
		who.ID, who.DisplayName, who.URI = g.Account, g.Account, string(g.Group)
		if g.Group != "" {
			who.Type = "Group"
		}
		doc.AccessControlList.Grant = append(doc.AccessControlList.Grant, shown)
	}
	return doc
}

func (r *request) getBucketACL() (*response, error) {
	rules, err := aclRules(r.target)
	if err != nil {
		return nil, err
	}
	return &response{Data: shownACL(rules.ACL)}, nil
}

func (r *request) putBucketACL() (*response, error) {
	return nil, r.backend.change(r.bucket, func(e *bucket.Bucket) error {
		rules, err := aclRules(e)
		if err != nil {
			return err
		}
		acl, err := r.replacementACL(rules, e.Owner)
		if err == nil {
			setSetting(e, settingACL, encodeACL(*acl))
		}
		return err
	})
}

// chooseBucketACL determines the ACL of a new bucket. It removes the ACL headers, because
// versitygw understands only some of their values.
func (r *request) chooseBucketACL() error {
	owner := strings.Clone(r.account().Access)
	acl, err := r.headerACL(owner, owner)
	if acl == nil || err != nil || r.Get("x-amz-acl") == "private" {
		return err
	}
	ownership := r.Get(ownershipHeader)
	aclsDisabled := ownership == authz.BucketOwnerEnforced || (ownership == "" && !r.backend.acls)
	if aclsDisabled && acl.GrantsBeyond(owner) {
		return s3err.GetAPIError(s3err.ErrInvalidBucketAclWithObjectOwnership)
	}
	if acl.GrantsBeyond(owner) {
		if caps, err := r.caps(r.subject(), auth.PutBucketAclAction); err != nil || caps == authz.CapsInsufficient {
			return cmp.Or(err, r.denial(authz.NotAllowed, r.subject(), auth.PutBucketAclAction))
		}
	}
	for name := range strings.FieldsSeq(aclInputs) {
		r.Request().Header.Del(name)
	}
	r.acl = acl
	return r.checkGrants(acl, authz.Block{})
}

// chooseObjectACL determines the owner and ACL of a new object. An object that is private to the bucket's owner usually
// needs no stored ACL.
func (r *request) chooseObjectACL() error {
	who, canned := strings.Clone(r.account().Access), r.option("x-amz-acl")
	explicit := canned != "" || r.hasGrantHeaders()
	if !explicit && (r.admin || who == r.target.Owner) {
		return nil
	}
	rules, err := r.aclRules()
	if err != nil {
		return err
	}
	caps, err := r.caps(r.subject(), r.op.action)
	if err != nil {
		return err
	}
	owner := rules.NewOwner(who, caps, canned)
	acl, err := r.headerACL(owner, rules.ACL.Owner)
	if err != nil {
		return err
	}
	if acl == nil {
		acl = new(authz.Private(owner))
	}
	shared := acl.GrantsBeyond(owner, rules.ACL.Owner)
	if shared && rules.Ownership == authz.BucketOwnerEnforced {
		return s3err.GetAPIError(s3err.ErrAclNotSupported)
	}
	if shared {
		if err := r.authorize(r.subject(), auth.PutObjectAclAction); err != nil {
			return err
		}
		if err := r.checkGrants(acl, rules.Block); err != nil {
			return err
		}
	}
	if !shared && owner == rules.ACL.Owner && !(explicit && rules.SharesObjects()) {
		return nil
	}
	err = r.backend.allowObjectACL(rules, acl)
	if err == nil {
		r.acl = acl
	} else if !explicit && errors.Is(err, bucket.ErrOlderGateway) {
		// Until all gateways are upgraded, an object uploaded by another account belongs to the bucket's owner.
		return nil
	}
	return apiError(err, r.subject())
}

// aclRules returns the rules of the request's bucket. For an administrator it leaves out the policy, which does not
// apply and might be unreadable.
func (r *request) aclRules() (*authz.Bucket, error) {
	if r.admin {
		return aclRules(r.target)
	}
	return r.backend.rules.of(r.target)
}

// allowObjectACL must be called before an object ACL is stored. It enables bucket.FeatureACLs if release 0.2, which
// ignores object ACLs, would grant more access than the ACL does.
func (b *s3Backend) allowObjectACL(rules *authz.Bucket, acl *authz.ACL) error {
	if acl.Owner == rules.ACL.Owner && !rules.SharesObjects() {
		return nil
	}
	return b.store.Require(b.ctx, bucket.FeatureACLs)
}

// currentACL returns the object version that the request addresses, its ACL, and the rules of its bucket.
func (r *request) currentACL() (o bucket.Object, acl authz.ACL, rules *authz.Bucket, err error) {
	if o, err = r.lookup(r.subject()); err != nil {
		return o, acl, nil, err
	}
	if rules, err = r.aclRules(); err != nil {
		return o, acl, nil, err
	}
	stored, err := objectACL(r.target, &o)
	return o, rules.ObjectACL(stored), rules, err
}

func (r *request) getObjectACL() (*response, error) {
	o, acl, _, err := r.currentACL()
	return &response{Data: shownACL(acl), Headers: map[string]*string{"x-amz-version-id": &o.Version}}, err
}

func (r *request) putObjectACL() (*response, error) {
	old, current, rules, err := r.currentACL()
	if err != nil {
		return nil, err
	}
	// Even with ACLs disabled, S3 accepts an ACL document that gives the bucket's owner full control. s3cmd depends on
	// this, because after copying an object it applies the source's ACL to the copy.
	if rules.Ownership == authz.BucketOwnerEnforced && len(r.BodyRaw()) > 0 && !r.hasGrantHeaders() && !r.has("x-amz-acl") {
		acl, err := parseACL(r.BodyRaw(), current.Owner)
		if err == nil && reflect.DeepEqual(*acl, authz.Private(current.Owner)) {
			return nil, nil
		}
	}
	acl, err := r.replacementACL(rules, current.Owner)
	if err != nil {
		return nil, err
	}
	if err := r.backend.allowObjectACL(rules, acl); err != nil {
		return nil, apiError(err, r.subject())
	}
	doc, admin := encodeObjectACL(r.target, *acl), r.admin
	err = r.backend.edit(r.seen.of, func(o *bucket.Object) error {
		// Fail if the object has been replaced since it was read: the request was authorized against the old version,
		// and the new ACL names that version's owner.
		replaced := o.Version != old.Version || !o.Modified.Equal(old.Modified)
		now := o.Extra[extraACL]
		aclChanged := !bytes.Equal(now, old.Extra[extraACL]) && !bytes.Equal(now, doc)
		if replaced || (aclChanged && !admin) {
			return errConcurrentChange
		}
		o.Extra = with(o.Extra, extraACL, doc)
		return nil
	})
	return &response{Headers: map[string]*string{"x-amz-version-id": &old.Version}}, err
}

var errConcurrentChange = s3err.APIError{
	Code:           "OperationAborted",
	Description:    "Another request has changed the object at the same time. Please try again.",
	HTTPStatusCode: http.StatusConflict,
}
