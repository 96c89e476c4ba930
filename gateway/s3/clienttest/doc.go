// Package clienttest runs real S3 clients against the gateway, the way their users run them: the AWS CLI, boto3,
// the JavaScript SDK, rclone, s3cmd, s3fs-fuse, minio-go, Terraform and versitygw's test command. Their scripts and
// expected output are in testdata.
//
//	go test ./clienttest -short=false                       # a new server for each test
//	go test ./clienttest -server http://127.0.0.1:9000      # another server; needs the usual AWS_* credentials
//
// The tested versions are aws 2.9.19 and 2.36, boto3 1.26.27 and 1.43, the JavaScript SDK 3.1194, Terraform's AWS
// provider 6.46, rclone 1.60.1, s3cmd 2.3.0, s3fs-fuse 1.90 and minio-go 7.4.1. testdata/versitygw.txt explains each
// expected failure of versitygw's full-flow suite.
//
// # Ceph's s3-tests
//
// The gateway passes 573 of 643 tests of github.com/ceph/s3-tests at commit 8f0ae7b. To reproduce that, run test_s3.py
// and test_headers.py without the tests that are marked fails_on_aws or wait for a lifecycle rule, with boto3 1.43
// (without awscrt) over HTTPS. Start the server with "zeph-s3 run --acls --kms-key testkey-1 --kms-key testkey-2" and
// three non-root users who may create buckets. Give each test its own bucket prefix, and ignore cleanup errors. The
// failures are:
//
//   - 18 expect Ceph's behavior where Zeph follows AWS. For example, a form's policy must cover every field, and
//     tagging an upload needs its own permission.
//   - 15 fail as expected, but with another status or code, such as 416 for a part number out of range.
//   - 13 need what is not implemented: access logging (6), tenants (2), Version 4 signatures dated by a Date header
//     (2), torrents, Latin-1 metadata, and rejecting control characters in keys.
//   - 11 try to send an invalid header, which boto3 corrects.
//   - 7 send If-None-Match with an ETag on a write, where AWS supports only "*".
//   - 3 differ in validation: Zeph accepts the ACL "private" when ACLs are disabled (2), and rejects unknown headers.
//   - 3 are skipped by the suite in this configuration.
package clienttest
