package api

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"sync"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/auth"

	"zeph/gateway/s3/internal/authz"
	"zeph/gateway/s3/internal/bucket"
)

// ruleSettings are the bucket settings that determine access.
var ruleSettings = []string{settingACL, settingOwnership, settingPolicy, settingPolicySum, settingPublicBlock}

// maxCachedRules is the number of buckets whose parsed rules are cached.
const maxCachedRules = 1024

// ruleCache avoids parsing a bucket's access rules for every request. The zero value is ready for use.
type ruleCache struct {
	mu    sync.Mutex
	known map[string]cachedRules // by bucket name
}

type cachedRules struct {
	source *bucket.Bucket
	rules  *authz.Bucket
}

// of returns the access rules of a bucket. The caller must modify neither the bucket nor the result.
func (c *ruleCache) of(e *bucket.Bucket) (*authz.Bucket, error) {
	c.mu.Lock()
	old, valid := c.known[e.Name]
	c.mu.Unlock()
	for _, name := range ruleSettings {
		valid = valid && bytes.Equal(old.source.Settings[name], e.Settings[name])
	}
	if valid && old.source.Owner == e.Owner {
		return old.rules, nil
	}
	rules, err := aclRules(e)
	if err != nil {
		return nil, err
	}
	if rules.Policy, err = policyRules(e); err != nil {
		return nil, fmt.Errorf("bucket %s: read its policy: %w", e.Name, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.known == nil || len(c.known) >= maxCachedRules {
		c.known = map[string]cachedRules{}
	}
	c.known[e.Name] = cachedRules{e, rules}
	return rules, nil
}

// storedACL is the stored form of a bucket's ACL.
type storedACL struct {
	// ACL is the only part that release 0.2 reads. That release applies a bucket's grants to its objects too, so newer
	// gateways list only the owner here.
	auth.ACL
	// Grants is nil if release 0.2 wrote the ACL.
	Grants []authz.Grant
}

// encodeACL returns the stored form of a bucket's ACL.
func encodeACL(acl authz.ACL) []byte {
	owner := auth.Grantee{Permission: auth.PermissionFullControl, Access: acl.Owner, Type: types.TypeCanonicalUser}
	old := auth.ACL{Owner: acl.Owner, Grantees: []auth.Grantee{owner}}
	// cannot fail: the value contains only strings
	doc, _ := json.Marshal(storedACL{old, append([]authz.Grant{}, acl.Grants...)})
	return doc
}

// decodeACL parses a bucket's ACL, and reports whether it is in the format of release 0.2 and versitygw.
func decodeACL(doc []byte, owner string) (acl authz.ACL, legacy bool, err error) {
	var stored storedACL
	if len(doc) > 0 {
		err = json.Unmarshal(doc, &stored)
	}
	if stored.Grants != nil {
		return authz.ACL{Owner: owner, Grants: stored.Grants}, false, err
	}
	if len(stored.Grantees) == 0 {
		return authz.Private(owner), true, err
	}
	acl.Owner = owner
	for _, g := range stored.Grantees {
		grant := authz.Grant{Account: g.Access, Permission: authz.Permission(g.Permission)}
		if g.Type == types.TypeGroup { // all-users is the only group that the legacy format supports
			grant.Account, grant.Group = "", authz.AllUsers
		}
		acl.Grants = append(acl.Grants, grant)
	}
	return acl, true, err
}

// aclRules returns a bucket's access rules without its policy.
func aclRules(e *bucket.Bucket) (*authz.Bucket, error) {
	rules := &authz.Bucket{Name: e.Name, Ownership: string(e.Settings[settingOwnership])}
	doc, err := unpack(e.Settings[settingACL])
	if err == nil {
		rules.ACL, rules.LegacyACL, err = decodeACL(doc, e.Owner)
	}
	if block := e.Settings[settingPublicBlock]; block != nil {
		err = cmp.Or(err, json.Unmarshal(block, &rules.Block))
	}
	if err != nil {
		return nil, fmt.Errorf("bucket %s: read its ACL and public access block: %w", e.Name, err)
	}
	return rules, nil
}

// policySum returns the value of settingPolicySum for a policy.
func policySum(doc []byte) []byte {
	sum := sha256.Sum256(doc)
	return hex.AppendEncode(nil, sum[:])
}

// policyRules returns a bucket's parsed policy, or nil if it has none.
func policyRules(e *bucket.Bucket) (*authz.Policy, error) {
	doc, err := unpack(e.Settings[settingPolicy])
	switch {
	case err != nil || doc == nil:
		return nil, err
	case bytes.Equal(e.Settings[settingPolicySum], policySum(doc)):
		return authz.ParsePolicy(doc, e.Name)
	}
	return authz.ParseLegacyPolicy(doc)
}

// encodeObjectACL returns the stored form of an object's ACL. The bucket's owner is stored as an empty account name, so
// that when the bucket is transferred, the old owner's objects and grants pass to the new owner.
func encodeObjectACL(e *bucket.Bucket, acl authz.ACL) []byte {
	doc, _ := json.Marshal(acl.Rename(e.Owner, "")) // cannot fail: the value contains only strings
	return doc
}

// objectACL returns an object's own ACL, or nil if it has none.
func objectACL(e *bucket.Bucket, o *bucket.Object) (*authz.ACL, error) {
	doc := o.Extra[extraACL]
	if doc == nil {
		return nil, nil
	}
	var acl authz.ACL
	if err := json.Unmarshal(doc, &acl); err != nil {
		return nil, fmt.Errorf("bucket %s: read the ACL of %s: %w", e.Name, o.Key, err)
	}
	return new(acl.Rename("", e.Owner)), nil
}

// ownerOf returns an object's owner for a listing. It returns the bucket's owner if the object's ACL is unreadable, so
// that one corrupt entry does not fail the listing.
func ownerOf(e *bucket.Bucket, o *bucket.Object) string {
	if acl, _ := objectACL(e, o); acl != nil && string(e.Settings[settingOwnership]) != authz.BucketOwnerEnforced {
		return acl.Owner
	}
	return e.Owner
}

// shownOwner is like ownerOf, but returns the form that object listings use.
func shownOwner(e *bucket.Bucket, o *bucket.Object) *types.Owner {
	owner := ownerOf(e, o)
	return &types.Owner{ID: &owner, DisplayName: &owner}
}
