package authz

import (
	"slices"
	"strings"
)

// Key is a condition key.
type Key struct {
	Name string // in lowercase, such as s3:prefix
	Tag  string // the tag's key, if Name is ExistingTag or RequestTag
}

// The condition keys that refer to tags.
const (
	ExistingTag    = "s3:existingobjecttag"
	RequestTag     = "s3:requestobjecttag"
	RequestTagKeys = "s3:requestobjecttagkeys"
)

// CreatesObject is the condition key that is true for a request that creates an object, and false for the other
// requests of a multipart upload.
const CreatesObject = "s3:objectcreationoperation"

var (
	// legacyKeys are the keys for which release 0.2 supplied a value.
	legacyKeys = strings.Fields(`aws:currenttime aws:epochtime aws:referer aws:securetransport aws:sourceip
		aws:useragent s3:delimiter s3:max-keys s3:prefix s3:versionid s3:x-amz-acl`)

	// callerKeys are the condition keys whose value is the caller's account.
	callerKeys = strings.Fields(`aws:principalaccount aws:userid aws:username`)

	// CreationKeys describe a new object. A multipart upload supplies them only in its first request.
	CreationKeys = strings.Fields(`s3:object-lock-legal-hold s3:object-lock-mode s3:object-lock-remaining-retention-days
		s3:object-lock-retain-until-date s3:requestobjecttag s3:requestobjecttagkeys s3:x-amz-acl
		s3:x-amz-grant-full-control s3:x-amz-grant-read s3:x-amz-grant-read-acp s3:x-amz-grant-write
		s3:x-amz-grant-write-acp s3:x-amz-server-side-encryption s3:x-amz-server-side-encryption-aws-kms-key-id
		s3:x-amz-server-side-encryption-customer-algorithm s3:x-amz-storage-class s3:x-amz-website-redirect-location`)

	// completionKeys are the keys that a multipart upload supplies only in its last request.
	completionKeys = strings.Fields(`s3:if-match s3:if-none-match`)

	// Keys lists the names of all condition keys.
	Keys = slices.Concat(legacyKeys, callerKeys, CreationKeys, completionKeys, strings.Fields(`aws:requestedregion
		s3:authtype s3:existingobjecttag s3:objectcreationoperation s3:signatureage s3:signatureversion s3:tlsversion
		s3:x-amz-content-sha256 s3:x-amz-copy-source s3:x-amz-metadata-directive`))
)

// parseKey parses the name of a condition key. Case matters only in a tag's key.
func parseKey(text string) (Key, bool) {
	name, tag, slash := strings.Cut(text, "/")
	key := Key{strings.ToLower(name), tag}
	if key.Name == ExistingTag || key.Name == RequestTag {
		return key, tag != ""
	}
	return key, !slash && slices.Contains(Keys, key.Name)
}

// appliesTo reports whether a statement may combine the key with an action. As on AWS, this catches common mistakes,
// such as s3:prefix in a statement about s3:GetObject.
func (k Key) appliesTo(action string) bool {
	switch k.Name {
	case "s3:prefix", "s3:delimiter", "s3:max-keys":
		return action == "s3:ListBucket" || action == "s3:ListBucketVersions"
	case "s3:x-amz-acl":
		return action == "s3:PutObject" || (strings.HasPrefix(action, "s3:Put") && strings.HasSuffix(action, "Acl"))
	case "s3:versionid":
		return strings.Contains(action, "ObjectVersion")
	}
	return true
}

// values returns the request's values for a key, or nil if it has none.
func (r *Request) values(key Key) []string {
	switch {
	case key.Name == ExistingTag:
		if value, ok := r.Context.Object().Tags[key.Tag]; ok {
			return []string{value}
		}
		return nil
	case key.Name == CreatesObject && r.preview:
		return []string{"true"}
	case !slices.Contains(callerKeys, key.Name):
		return r.Context.Values(key)
	case r.Account != "":
		return []string{r.Account}
	case key.Name == "aws:username":
		return nil
	}
	return []string{"anonymous"}
}
