package authz

import (
	"errors"
	"slices"
	"strings"
)

// ParseLegacyPolicy parses a policy that release 0.2 stored. That release accepted elements that it did not enforce,
// and enforcing them now could grant access that the bucket never had. To fail safe, an Allow statement with such an
// element is dropped, and a Deny statement with one is widened to deny more.
func ParseLegacyPolicy(doc []byte) (*Policy, error) {
	top := members(doc)
	if top == nil {
		return nil, errors.New("the policy is not a JSON object")
	}
	p := &parser{legacy: true}
	p.variables = slices.ContainsFunc(top, func(m member) bool { return m.is("Version") && hasVariables(m.value) })
	policy := &Policy{legacy: true}
	for _, m := range top {
		if !m.is("Statement") {
			continue
		}
		for _, element := range elements(m.value) {
			if s, err := p.statement(element); err == nil || s.deny {
				policy.statements = append(policy.statements, s)
			}
		}
	}
	return policy, nil
}

// IsLegacy reports whether the policy was stored by release 0.2. p may be nil.
func (p *Policy) IsLegacy() bool { return p != nil && p.legacy }

// IsPlain reports whether the policy consists only of unconditional Allow statements without negations or variables.
// Release 0.2 may evaluate any other policy incorrectly, because it ignores some elements and misses some Deny
// statements.
func (p *Policy) IsPlain() bool {
	return !slices.ContainsFunc(p.statements, func(s *statement) bool {
		return s.deny || s.conditions != nil || s.actions.not || s.resources.not ||
			slices.ContainsFunc(s.resources.items, func(r resource) bool { return len(r.template) > 1 })
	})
}

// SharesObjects reports whether the bucket's ACL gives others access to the objects that have no ACL of their own.
func (b *Bucket) SharesObjects() bool { return b.LegacyACL && b.ACL.GrantsBeyond(b.ACL.Owner) }

const bypassAction = "s3:BypassGovernanceRetention"

// ownerAllowed reports whether owning the bucket is enough for an action. In release 0.2, only a policy could allow
// bypassing a lock, and a bucket with a policy gave its owner only what the policy allowed.
func (b *Bucket) ownerAllowed(action string) bool {
	if !b.LegacyACL {
		return true
	}
	return action != bypassAction && !b.Policy.IsLegacy()
}

// legacyAnonymous lists the actions that a legacy ACL can allow to anonymous callers.
var legacyAnonymous = []string{
	"s3:ListBucket", "s3:ListBucketVersions", "s3:ListBucketMultipartUploads",
	"s3:GetObject", "s3:GetObjectAttributes", "s3:PutObject", "s3:DeleteObject",
}

// legacyACLAllows applies a bucket's ACL as release 0.2 did: READ allows every read and WRITE every write, of both the
// bucket and its objects, but a policy overrides the ACL for signed requests.
func (b *Bucket) legacyACLAllows(r *Request) bool {
	needsAccount := r.Account == "" && !slices.Contains(legacyAnonymous, r.Action)
	policyOverrides := r.Account != "" && b.Policy != nil
	if needsAccount || policyOverrides || r.Action == bypassAction {
		return false
	}
	reads := strings.HasPrefix(r.Action, "s3:Get") || strings.HasPrefix(r.Action, "s3:List")
	acl := strings.HasSuffix(r.Action, "Acl")
	p := Write
	switch {
	case reads && acl:
		p = ReadACP
	case acl:
		p = WriteACP
	case reads:
		p = Read
	}
	return b.grants(b.ACL, r.Account, p) &&
		(objectPermissions[r.Action] == "" || r.Stage != Existing || r.Context.Object().ACL == nil)
}
