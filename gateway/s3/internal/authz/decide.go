package authz

import "slices"

// Bucket holds the access rules of a bucket.
type Bucket struct {
	Name      string
	ACL       ACL
	LegacyACL bool    // the ACL was stored by release 0.2, so it also applies to the bucket's objects
	Ownership string  // one of the object ownership settings; empty means ObjectWriter
	Policy    *Policy // nil if there is none
	Block     Block
}

// The object ownership settings.
const (
	ObjectWriter = "ObjectWriter" // an object belongs to the account that uploads it
	// BucketOwnerPreferred is like ObjectWriter, but the bucket's owner owns uploads with bucket-owner-full-control.
	BucketOwnerPreferred = "BucketOwnerPreferred"
	BucketOwnerEnforced  = "BucketOwnerEnforced" // ACLs are disabled, and all objects belong to the bucket's owner
)

// Block is a bucket's public access block. The field names match the S3 API, and are persisted.
type Block struct {
	BlockPublicAcls       bool // reject requests that set a public ACL
	IgnorePublicAcls      bool // public grants have no effect
	BlockPublicPolicy     bool // reject requests that set a public policy
	RestrictPublicBuckets bool // the Allow statements of a public policy have no effect
}

// Request is one action that a caller attempts.
type Request struct {
	Account string // empty if the caller is anonymous
	Caps    Caps
	Action  string // such as s3:GetObject
	Key     string // empty for an action on the bucket
	Stage   Stage
	Context Context

	preview bool // decide as if the request completed the multipart upload that it starts
}

// Caps is the result of checking an action against the caller's cluster caps.
type Caps int

// The possible verdicts of caps.
const (
	NoCaps Caps = iota // the caller is not a cluster entity
	CapsPermit
	CapsInsufficient
)

// Stage distinguishes the requests that make up an upload.
type Stage int

// The stages.
const (
	Existing   Stage = iota // the request is not part of an upload
	Creating                // the request starts an upload, and so supplies the new object's attributes
	Continuing              // the request adds a part to a multipart upload, or completes it
)

// Context supplies request attributes on demand, because only some decisions need them.
type Context interface {
	// Values returns the request's values for a condition key, or nil if it has none.
	Values(Key) []string
	// Object returns the object version that the request addresses, or the zero Object if there is none.
	Object() Object
}

// Upload is implemented by a Context that can describe the multipart upload that its request continues.
type Upload interface {
	// Creation returns the values of one of CreationKeys in the request that started the upload, if they are known.
	Creation(Key) (values []string, known bool)
}

// Object is what a decision needs to know about an object version.
type Object struct {
	ACL  *ACL // nil if the object has no ACL of its own
	Tags map[string]string
}

// Decision is the result of Decide.
type Decision int

// The decisions.
const (
	NotAllowed Decision = iota // nothing allows the request
	Denied                     // a Deny statement matches the request
	Allowed
)

// Decide applies the bucket's rules to a request.
func (b *Bucket) Decide(r *Request) Decision {
	d := b.decide(r)
	if d != Allowed || r.Stage != Creating || !b.Policy.Tests(CreatesObject) || !b.Policy.Tests(CreationKeys...) {
		return d
	}
	// Only the first request of a multipart upload can be checked against the creation keys. If the policy exempts that
	// request, the upload would escape a demand such as encryption, so also apply the rules for its completion now.
	preview := *r
	preview.preview = slices.Equal(r.values(Key{Name: CreatesObject}), []string{"false"})
	return b.decide(&preview)
}

func (b *Bucket) decide(r *Request) Decision {
	owner := r.Account != "" && r.Account == b.ACL.Owner
	switch {
	case owner && r.Caps == NoCaps && managesPolicy(r.Action) && b.ownerAllowed(r.Action):
		return Allowed // an owner can always replace a policy that has locked the owner out
	case b.Policy.has(true, b.Name, r):
		return Denied
	case r.Caps == CapsPermit:
		return Allowed
	case owner && r.Caps == CapsInsufficient:
		// Ownership must not override caps, or restricting a bucket creator's caps would have no effect.
		return NotAllowed
	case b.allows(r, owner):
		return Allowed
	}
	return NotAllowed
}

// allows reports whether ownership, the policy or an ACL allows a request. owner is set for the bucket's owner.
func (b *Bucket) allows(r *Request, owner bool) bool {
	if p := objectPermissions[r.Action]; p != "" && r.Stage == Existing && b.Ownership != BucketOwnerEnforced {
		if acl := r.Context.Object().ACL; acl != nil {
			if b.grants(*acl, r.Account, p) {
				return true
			}
			if acl.Owner != b.ACL.Owner {
				return r.Account != "" && r.Account == acl.Owner
			}
		}
	}
	switch {
	case owner && b.ownerAllowed(r.Action):
		return true
	case b.Policy.has(false, b.Name, r) && !(b.Block.RestrictPublicBuckets && b.Policy.IsPublic()):
		return true
	case b.LegacyACL:
		return b.legacyACLAllows(r)
	case b.Ownership == BucketOwnerEnforced:
		return false
	case r.Stage == Creating && (r.Action == "s3:PutObjectAcl" || r.Action == "s3:PutObjectTagging"):
		return b.grants(b.ACL, r.Account, Write)
	case managesTags(r.Action):
		acl := r.Context.Object().ACL
		return acl != nil && r.Account != "" && r.Account == acl.Owner
	}
	return b.grants(b.ACL, r.Account, bucketPermissions[r.Action])
}

// IsPublic reports whether the bucket's policy or ACL is public.
func (b *Bucket) IsPublic() bool {
	publicByACL := b.ACL.IsPublic() && !b.Block.IgnorePublicAcls
	return b.Policy.IsPublic() || publicByACL
}

// ObjectACL returns the ACL in effect for an object. stored is the object's own ACL, or nil.
func (b *Bucket) ObjectACL(stored *ACL) ACL {
	switch {
	case stored != nil && b.Ownership != BucketOwnerEnforced:
		return *stored
	case stored == nil && b.SharesObjects():
		return b.ACL
	}
	return Private(b.ACL.Owner)
}

// NewOwner returns the account that will own an object uploaded with the given canned ACL. An uploader can own an
// object in someone else's bucket only if its write access comes from a policy or an ACL. A caller whose caps cover the
// object acts on behalf of the bucket's owner, like a user in the owner's AWS account.
func (b *Bucket) NewOwner(account string, caps Caps, canned string) string {
	handedOver := b.Ownership == BucketOwnerPreferred && canned == "bucket-owner-full-control"
	if account == "" || caps == CapsPermit || b.LegacyACL || b.Ownership == BucketOwnerEnforced || handedOver {
		return b.ACL.Owner
	}
	return account
}
