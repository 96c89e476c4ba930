// Package clienttest runs real S3 clients against the gateway, the way their users run them: the AWS CLI, boto3,
// rclone, s3cmd, minio-go and versitygw's test command. Their expected output is in testdata.
//
//	go test ./clienttest                                    # a new server for each test
//	go test ./clienttest -server http://127.0.0.1:9000      # another server; needs the usual AWS_* credentials
package clienttest
