package authz

import "strings"

// The actions that a policy may name, without the s3: prefix. The lists include actions that the gateway does not
// implement, because policies written for AWS often name them. Accepting these is safe, since no request can perform
// them.
var (
	objectActions = strings.Fields(`AbortMultipartUpload BypassGovernanceRetention DeleteObject DeleteObjectTagging
		DeleteObjectVersion DeleteObjectVersionTagging GetObject GetObjectAcl GetObjectAttributes GetObjectLegalHold
		GetObjectRetention GetObjectTagging GetObjectTorrent GetObjectVersion GetObjectVersionAcl
		GetObjectVersionAttributes GetObjectVersionForReplication GetObjectVersionTagging GetObjectVersionTorrent
		ListMultipartUploadParts ObjectOwnerOverrideToBucketOwner PutObject PutObjectAcl PutObjectLegalHold
		PutObjectRetention PutObjectTagging PutObjectVersionAcl PutObjectVersionTagging ReplicateDelete ReplicateObject
		ReplicateTags RestoreObject`)
	bucketActions = strings.Fields(`CreateBucket DeleteBucket DeleteBucketPolicy DeleteBucketWebsite
		GetAccelerateConfiguration GetAnalyticsConfiguration GetBucketAcl GetBucketCORS GetBucketLocation
		GetBucketLogging GetBucketNotification GetBucketObjectLockConfiguration GetBucketOwnershipControls
		GetBucketPolicy GetBucketPolicyStatus GetBucketPublicAccessBlock GetBucketRequestPayment GetBucketTagging
		GetBucketVersioning GetBucketWebsite GetEncryptionConfiguration GetIntelligentTieringConfiguration
		GetInventoryConfiguration GetLifecycleConfiguration GetMetricsConfiguration GetReplicationConfiguration
		ListBucket ListBucketMultipartUploads ListBucketVersions PutAccelerateConfiguration PutAnalyticsConfiguration
		PutBucketAcl PutBucketCORS PutBucketLogging PutBucketNotification PutBucketObjectLockConfiguration
		PutBucketOwnershipControls PutBucketPolicy PutBucketPublicAccessBlock PutBucketRequestPayment PutBucketTagging
		PutBucketVersioning PutBucketWebsite PutEncryptionConfiguration PutIntelligentTieringConfiguration
		PutInventoryConfiguration PutLifecycleConfiguration PutMetricsConfiguration PutReplicationConfiguration`)
)

// matchActions returns the actions in names that match an action pattern, with their s3: prefix. Case is ignored.
func matchActions(pattern string, names []string) []string {
	var found []string
	g := globOf(strings.ToLower(pattern))
	for _, name := range names {
		if g.matches("s3:" + strings.ToLower(name)) {
			found = append(found, "s3:"+name)
		}
	}
	return found
}

// bucketPermissions maps each action that a bucket's ACL can allow to the permission that allows it.
var bucketPermissions = map[string]Permission{
	"s3:ListBucket": Read, "s3:ListBucketVersions": Read, "s3:ListBucketMultipartUploads": Read,
	"s3:PutObject": Write, "s3:DeleteObject": Write, "s3:AbortMultipartUpload": Write,
	"s3:ListMultipartUploadParts": Write,
	"s3:GetBucketAcl":             ReadACP, "s3:PutBucketAcl": WriteACP,
}

// objectPermissions maps each action that an object's ACL can allow to the permission that allows it.
var objectPermissions = map[string]Permission{
	"s3:GetObject": Read, "s3:GetObjectVersion": Read,
	"s3:GetObjectAttributes": Read, "s3:GetObjectVersionAttributes": Read,
	"s3:GetObjectAcl": ReadACP, "s3:GetObjectVersionAcl": ReadACP,
	"s3:PutObjectAcl": WriteACP, "s3:PutObjectVersionAcl": WriteACP,
}

// managesPolicy reports whether an action reads, replaces or deletes the bucket's policy.
func managesPolicy(action string) bool { return strings.HasSuffix(action, "BucketPolicy") }

// managesTags reports whether an action reads, replaces or deletes an object's tags.
func managesTags(action string) bool {
	return strings.HasSuffix(action, "ObjectTagging") || strings.HasSuffix(action, "ObjectVersionTagging")
}
