package clienttest

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"sync/atomic"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// BenchmarkObjects measures puts and gets. With -server it measures any S3 server:
//
//	go test ./clienttest -run - -bench=Objects -server http://127.0.0.1:9000
func BenchmarkObjects(b *testing.B) {
	s := start(b)
	c, err := minio.New(s.addr(), &minio.Options{Creds: credentials.NewStaticV4(s.accessKey, s.secretKey, ""), Region: s.region})
	check(b, err)
	const bucket = "clienttest-bench"
	if err := c.MakeBucket(b.Context(), bucket, minio.MakeBucketOptions{}); err != nil && minio.ToErrorResponse(err).Code != minio.BucketAlreadyOwnedByYou {
		b.Fatal(err)
	}
	for _, size := range []struct {
		name         string
		bytes, flows int
	}{{"4KiB", 4 << 10, 16}, {"4MiB", 4 << 20, 4}} {
		data := make([]byte, size.bytes)
		rand.NewChaCha8([32]byte{}).Read(data)
		put := func(i int) error {
			_, err := c.PutObject(b.Context(), bucket, fmt.Sprintf("%s/%d", size.name, i), bytes.NewReader(data), int64(len(data)), minio.PutObjectOptions{})
			return err
		}
		const kept = 16 // number of objects that the get benchmark reads
		get := func(i int) error {
			object, err := c.GetObject(b.Context(), bucket, fmt.Sprintf("%s/%d", size.name, i%kept), minio.GetObjectOptions{})
			if err != nil {
				return err
			}
			defer object.Close()
			n, err := io.Copy(io.Discard, object)
			if err == nil && n != int64(len(data)) {
				err = fmt.Errorf("object %d has %d bytes", i, n)
			}
			return err
		}
		for i := range kept {
			check(b, put(i))
		}
		run := func(name string, f func(int) error) {
			b.Run(fmt.Sprintf("%s/%s/%d-in-flight", name, size.name, size.flows), func(b *testing.B) {
				b.SetBytes(int64(len(data)))
				var next atomic.Int64
				done := make(chan error)
				for range size.flows {
					go func() {
						for i := next.Add(1); i <= int64(b.N); i = next.Add(1) {
							if err := f(int(i)); err != nil {
								done <- err
								return
							}
						}
						done <- nil
					}()
				}
				for range size.flows {
					if err := <-done; err != nil {
						b.Error(err)
					}
				}
				b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "ops/s")
			})
		}
		run("put", put)
		run("get", get)
	}
}
