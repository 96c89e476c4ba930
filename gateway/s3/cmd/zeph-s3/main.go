// Command zeph-s3 serves a cluster's buckets over the S3 API.
//
//	zeph-s3 run --listen :9000    serve buckets
//	zeph-s3 key add client.app    create an access key for an entity of the cluster
//	zeph-s3 master-key rotate     switch to a new master key for server-side encryption
//	zeph-s3 features              show the features of the storage format
//	zeph-s3 restore               check the buckets after an import, or roll them back to a snapshot
//	zeph-s3 check                 test whether a gateway can serve requests
package main

import (
	"os"

	"zeph/gateway/s3/internal/s3daemon"
)

func main() { os.Exit(s3daemon.Main()) }
