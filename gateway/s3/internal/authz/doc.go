// Package authz decides whether an S3 request is allowed. It implements bucket policies, bucket and object ACLs, object
// ownership and the public access block. It does no I/O and knows nothing of HTTP or of the cluster.
//
// Bucket.Decide applies these rules in order, and denies a request that none of them allows:
//
//	a Deny statement of the bucket's policy matches      denied
//	the caller's caps permit the action                  allowed
//	the caller owns the object or the bucket             allowed
//	an Allow statement of the bucket's policy matches    allowed
//	the ACL of the object or the bucket has a grant      allowed
//
// If another account owns an object, neither bucket ownership nor the policy's Allow statements grant permission to
// read the object or to access its ACL.
//
// ACLs and policies that release 0.2 stored are called legacy. They keep their original meaning until they are
// replaced; see legacy.go.
package authz
