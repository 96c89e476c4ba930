package api

import (
	"encoding/xml"
	"net/http"
	"slices"
	"strings"

	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/internal/authz"
)

// maxGrants is the largest number of grants in an ACL, as on AWS.
const maxGrants = 100

// grantHeaders lists the x-amz-grant-* headers, in the same order as authz.Permissions.
var grantHeaders = []string{
	"x-amz-grant-read", "x-amz-grant-write", "x-amz-grant-read-acp", "x-amz-grant-write-acp",
	"x-amz-grant-full-control",
}

var errEmailGrantee = invalid("UnresolvableGrantByEmailAddress", "Name the grantee by ID, not by email address.")

// hasGrantHeaders reports whether the request has an x-amz-grant-* header or form field.
func (r *request) hasGrantHeaders() bool {
	return slices.ContainsFunc(grantHeaders, func(name string) bool { return r.option(name) != "" })
}

// headerACL returns the ACL that the request's headers or form fields specify, or nil if they specify none.
func (r *request) headerACL(owner, bucketOwner string) (*authz.ACL, error) {
	canned, grants := r.option("x-amz-acl"), r.hasGrantHeaders()
	switch {
	case canned != "" && grants:
		return nil, s3err.GetAPIError(s3err.ErrBothCannedAndHeaderGrants)
	case canned != "":
		acl, ok := authz.Canned(canned, owner, bucketOwner)
		if !ok {
			return nil, s3err.GetInvalidArgumentErr(s3err.InvalidArgCannedAcl, canned)
		}
		return &acl, nil
	case !grants:
		return nil, nil
	}
	acl := &authz.ACL{Owner: owner}
	for i, name := range grantHeaders {
		for item := range strings.FieldsFuncSeq(strings.Clone(r.option(name)), func(c rune) bool { return c == ',' }) {
			kind, value, typed := strings.Cut(item, "=")
			if !typed { // release 0.2 accepted account names without a type
				kind, value = "id", item
			}
			g := authz.Grant{Permission: authz.Permissions[i]}
			value = strings.Trim(value, `" `)
			switch strings.ToLower(strings.TrimSpace(kind)) {
			case "id":
				g.Account = value
			case "uri":
				g.Group = authz.Group(value)
			case "emailaddress":
				return nil, errEmailGrantee
			default:
				return nil, invalid("InvalidArgument", "%s: expected id=ACCOUNT or uri=GROUP, not %q.", name, item)
			}
			acl.Grants = append(acl.Grants, g)
		}
	}
	return acl, nil
}

// aclDocument is the XML form of an ACL. The type parameter differs between requests and responses, because
// encoding/xml cannot read and write a prefixed attribute with the same field tag.
type aclDocument[G any] struct {
	XMLName           xml.Name
	Owner             struct{ ID, DisplayName string }
	AccessControlList struct{ Grant []G }
}

type sentGrant struct {
	Grantee struct {
		Type                  string `xml:"type,attr"`
		ID, URI, EmailAddress string
	}
	Permission authz.Permission
}

// parseACL parses the ACL of a bucket or object with the given owner.
func parseACL(body []byte, owner string) (*authz.ACL, error) {
	var doc aclDocument[sentGrant]
	malformed := s3err.GetAPIError(s3err.ErrMalformedACL)
	if xml.Unmarshal(body, &doc) != nil || doc.Owner.ID == "" {
		return nil, malformed
	}
	acl := &authz.ACL{Owner: owner}
	for _, g := range doc.AccessControlList.Grant {
		who := g.Grantee
		switch {
		case who.Type == "AmazonCustomerByEmail" || who.EmailAddress != "":
			return nil, errEmailGrantee
		case !slices.Contains(authz.Permissions, g.Permission), (who.ID == "") == (who.URI == ""),
			(who.Type != "CanonicalUser" || who.ID == "") && (who.Type != "Group" || who.URI == ""):
			return nil, malformed
		}
		grant := authz.Grant{Account: who.ID, Group: authz.Group(who.URI), Permission: g.Permission}
		acl.Grants = append(acl.Grants, grant)
	}
	if doc.Owner.ID != owner { // an ACL cannot transfer ownership
		return nil, invalid("InvalidArgument", "Invalid id")
	}
	return acl, nil
}

// replacementACL returns the ACL that a PutBucketAcl or PutObjectAcl request specifies.
func (r *request) replacementACL(rules *authz.Bucket, owner string) (*authz.ACL, error) {
	acl, err := r.headerACL(owner, rules.ACL.Owner)
	switch {
	case rules.Ownership == authz.BucketOwnerEnforced && (err == nil || r.hasGrantHeaders()):
		return nil, s3err.GetAPIError(s3err.ErrAclNotSupported)
	case err != nil:
		return nil, err
	case len(r.BodyRaw()) > 0:
		inHeaders := acl != nil
		if acl, err = parseACL(r.BodyRaw(), owner); err != nil {
			return nil, err
		} else if inHeaders {
			return nil, s3err.GetAPIError(s3err.ErrUnexpectedContent)
		}
	case acl == nil:
		missing := s3err.GetAPIError(s3err.ErrMissingSecurityHeader)
		missing.HTTPStatusCode = http.StatusBadRequest
		return nil, missing
	}
	return acl, r.checkGrants(acl, rules.Block)
}

// checkGrants returns an error if an ACL names an unknown grantee, or if the public access block forbids it.
func (r *request) checkGrants(acl *authz.ACL, block authz.Block) error {
	if block.BlockPublicAcls && acl.IsPublic() {
		return blocked("ACLs", "BlockPublicAcls")
	}
	if len(acl.Grants) > maxGrants {
		return invalid("MalformedACLError", "An ACL can have at most %d grants.", maxGrants)
	}
	var accounts []string
	for _, g := range acl.Grants {
		switch {
		case g.Group != "" && !slices.Contains(authz.Groups, g.Group):
			return invalid("InvalidArgument", "Invalid group uri: %s", g.Group)
		// Owners are not checked, because an owner may be another gateway's root user, which is unknown here.
		case g.Group == "" && g.Account != acl.Owner && (r.target == nil || g.Account != r.target.Owner):
			accounts = append(accounts, g.Account)
		}
	}
	missing, err := r.backend.access.ResolveAccounts(accounts)
	if len(missing) > 0 {
		return invalid("InvalidArgument", "Invalid id: there is no account %q.", missing[0])
	}
	return err
}
