// Package api serves S3 from the buckets of a cluster. It routes and validates requests itself, and uses
// github.com/versity/versitygw to verify signatures and encode responses.
//
//	request → route: which operation? → authenticate → check inputs and document against the allow-list
//	        → admit: may the caller do this? → versitygw's controller → backend → bucket.Store
//
// The files:
//
//   - server*.go: the HTTP server, buckets created at startup, and support for any region
//   - request*.go: the steps above; request_operations.go has the table of operations and their inputs
//   - access*.go: access keys, their entities' caps, gateway users, and the stored form of access rules
//   - acl*.go, policy*.go: the operations on ACLs, policies and the public access block, which package authz evaluates
//   - backend*.go: executing requests that have been validated and authorized
//   - sse*.go: server-side encryption
//   - backup.go: the keys in a backup, and checking that its objects can be decrypted
//   - lifecycle*.go: lifecycle rules, which versitygw does not implement, and expiration
package api
