// Package clienttest runs real S3 clients against the gateway, the way their users run them: the AWS CLI, boto3,
// the JavaScript SDK, rclone, s3cmd, minio-go, Terraform and versitygw's test command. Their scripts and expected output
// are in testdata.
//
//	go test ./clienttest                                    # a new server for each test
//	go test ./clienttest -server http://127.0.0.1:9000      # another server; needs the usual AWS_* credentials
package clienttest
