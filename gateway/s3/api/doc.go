// Package api serves S3 from the buckets of a cluster. It routes and validates requests itself, and uses
// github.com/versity/versitygw to verify signatures, evaluate policies and encode responses.
//
//	request → route: which operation? → authenticate → check inputs and document against the allow-list
//	        → versitygw's controller: may the caller do this? → backend → bucket.Store
//
// The files:
//
//   - server*.go: the HTTP server, buckets created at startup, and support for any region
//   - request*.go: the steps above; request_operations.go has the table of operations and their inputs
//   - access*.go: access keys, their entities' caps, and gateway users
//   - policy.go: the parts of bucket policies that versitygw would skip
//   - backend*.go: executing requests that have been validated and authorized
//   - lifecycle*.go: lifecycle rules, which versitygw does not implement, and expiration
package api
