package authz

import "slices"

// Permission is what an ACL grants.
type Permission string

// The permissions.
const (
	Read        Permission = "READ"
	Write       Permission = "WRITE"
	ReadACP     Permission = "READ_ACP"
	WriteACP    Permission = "WRITE_ACP"
	FullControl Permission = "FULL_CONTROL"
)

// Permissions lists all permissions.
var Permissions = []Permission{Read, Write, ReadACP, WriteACP, FullControl}

// Group is a predefined group of callers, named by its URI.
type Group string

// The groups. LogDelivery has no members, because the gateway writes no access logs.
const (
	AllUsers           Group = "http://acs.amazonaws.com/groups/global/AllUsers"
	AuthenticatedUsers Group = "http://acs.amazonaws.com/groups/global/AuthenticatedUsers"
	LogDelivery        Group = "http://acs.amazonaws.com/groups/s3/LogDelivery"
)

// Groups lists all groups.
var Groups = []Group{AllUsers, AuthenticatedUsers, LogDelivery}

// Grant gives a permission to either an account or a group. Its JSON form is persisted.
type Grant struct {
	Account    string     `json:"account,omitempty"`
	Group      Group      `json:"group,omitempty"`
	Permission Permission `json:"permission"`
}

// ACL is the owner and the grants of a bucket or an object. Its JSON form is persisted.
type ACL struct {
	Owner  string  `json:"owner,omitempty"`
	Grants []Grant `json:"grants"`
}

// Private returns the ACL that grants nothing to anyone but the owner.
func Private(owner string) ACL {
	return ACL{owner, []Grant{{Account: owner, Permission: FullControl}}}
}

// Canned returns the predefined ACL with the given name, or false if there is none.
func Canned(name, owner, bucketOwner string) (ACL, bool) {
	grants, ok := map[string][]Grant{
		"private":                   nil,
		"aws-exec-read":             nil, // also grants READ to EC2, which never calls the gateway
		"public-read":               {{"", AllUsers, Read}},
		"public-read-write":         {{"", AllUsers, Read}, {"", AllUsers, Write}},
		"authenticated-read":        {{"", AuthenticatedUsers, Read}},
		"log-delivery-write":        {{"", LogDelivery, Write}, {"", LogDelivery, ReadACP}},
		"bucket-owner-read":         {{bucketOwner, "", Read}},
		"bucket-owner-full-control": {{bucketOwner, "", FullControl}},
	}[name]
	grants = slices.DeleteFunc(grants, func(g Grant) bool { return g.Group == "" && g.Account == owner })
	return ACL{owner, append(grants, Private(owner).Grants...)}, ok
}

// IsPublic reports whether the ACL grants anything to all users or to all authenticated users.
func (a ACL) IsPublic() bool {
	return slices.ContainsFunc(a.Grants, func(g Grant) bool {
		return g.Group == AllUsers || g.Group == AuthenticatedUsers
	})
}

// GrantsBeyond reports whether the ACL grants anything to a group, or to an account other than the given ones.
func (a ACL) GrantsBeyond(accounts ...string) bool {
	return slices.ContainsFunc(a.Grants, func(g Grant) bool {
		return g.Group != "" || !slices.Contains(accounts, g.Account)
	})
}

// Rename returns a copy of the ACL in which one account takes the place of another.
func (a ACL) Rename(from, to string) ACL {
	if a.Owner == from {
		a.Owner = to
	}
	a.Grants = slices.Clone(a.Grants)
	for i, g := range a.Grants {
		if g.Group == "" && g.Account == from {
			a.Grants[i].Account = to
		}
	}
	return a
}

// grants reports whether an ACL gives an account a permission. The empty account is the anonymous caller.
func (b *Bucket) grants(acl ACL, account string, p Permission) bool {
	return p != "" && slices.ContainsFunc(acl.Grants, func(g Grant) bool {
		switch {
		case g.Permission != p && g.Permission != FullControl:
			return false
		case g.Group == "":
			return account != "" && g.Account == account
		}
		inGroup := g.Group == AllUsers || (g.Group == AuthenticatedUsers && account != "")
		return inGroup && !b.Block.IgnorePublicAcls
	})
}
