package bucket

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"zeph/gateway/s3/internal/index"
	"zeph/pkg/client"
	"zeph/zephtest"
)

var objects = flag.Int("objects", 10_000, "number of objects that BenchmarkList lists")

// benchPool returns a pool of the cluster that $ZEPH_CLUSTER selects, or else of an in-process cluster.
func benchPool(b *testing.B) client.Pool {
	if os.Getenv("ZEPH_CLUSTER") == "" {
		return zephtest.Start(b, 1, 3).Pool("s3")
	}
	c, err := client.Open(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { c.Close() })
	pool, err := c.Pool(b.Context(), "s3")
	if err != nil {
		b.Fatal(err)
	}
	return pool
}

// benchParts is the number of batches in which the benchmark fills the bucket.
const benchParts = 20

// benchKey returns the key of an object: there are 100 directories, each with 100 subdirectories.
func benchKey(i int) string {
	return fmt.Sprintf("album-%02d/day-%02d/IMG_%06d.jpg", i%100, i/100%100, i)
}

// fill adds object entries to the index of a bucket, without data.
func (b *space) fill(t testing.TB, from, to int) {
	var team errgroup.Group
	team.SetLimit(5000)
	for i := from; i < to; i++ {
		team.Go(func() error {
			o := Object{Size: 4096, ETag: "d41d8cd98f00b204e9800998ecf8427e", Modified: time.Now().UTC(), Owner: "root", Data: fmt.Sprintf("bench-%x.%s", i, benchKey(i)),
				Headers: map[string]string{"Content-Type": "image/jpeg"}, Checksums: map[string]string{"CRC64NVME": "AAAAAAAAAAA=", "Type": "FULL_OBJECT"}}
			value, err := json.Marshal(current{o, ""})
			if err != nil {
				return err
			}
			return b.index.Change(t.Context(), benchKey(i), func(r *index.Rows) error {
				_, err := r.Get(kindCurrent, "")
				r.Set(kindCurrent, "", value)
				return err
			})
		})
	}
	if err := team.Wait(); err != nil {
		t.Fatal(err)
	}
}

// BenchmarkList measures three listings of a large bucket: one page of 1000 keys from an arbitrary position, the 100
// top-level directories, and all pages. The bucket is kept afterwards, so that a cluster needs to be filled only once.
func BenchmarkList(b *testing.B) {
	s, err := Open(b.Context(), Config{Pool: benchPool(b)})
	if err != nil {
		b.Fatal(err)
	}
	defer s.Close()
	name := fmt.Sprint("bench-", *objects)
	if err := s.Create(b.Context(), Bucket{Name: name}); err != nil && !errors.Is(err, ErrBucketExists) {
		b.Fatal(err)
	}
	bucket, err := s.space(b.Context(), name)
	if err != nil {
		b.Fatal(err)
	}
	for began, first := time.Now(), len(bucket.Settings["filled"]); ; {
		// The "filled" setting grows by one byte per completed batch, so that an interrupted run can resume.
		done := len(bucket.Settings["filled"])
		if done == benchParts {
			b.Logf("%d rows were written in %v", *objects/benchParts*(done-first), time.Since(began).Round(time.Millisecond))
			break
		}
		bucket.fill(b, *objects*done/benchParts, *objects*(done+1)/benchParts)
		err := s.Change(b.Context(), name, func(now *Bucket) error {
			now.Settings["filled"] = make([]byte, done+1)
			bucket.Settings = now.Settings
			return nil
		})
		if err != nil {
			b.Fatal(err)
		}
	}
	list := func(b *testing.B, opt ListOptions) *Page {
		page, err := s.List(b.Context(), name, opt)
		if err != nil {
			b.Fatal(err)
		}
		return page
	}
	b.Run("page", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			list(b, ListOptions{Limit: 1000, After: benchKey(rand.N(*objects))})
		}
	})
	b.Run("folders", func(b *testing.B) {
		for b.Loop() {
			if page := list(b, ListOptions{Limit: 1000, Delimiter: "/"}); len(page.Prefixes) != min(*objects, 100) {
				b.Fatalf("%d folders", len(page.Prefixes))
			}
		}
	})
	b.Run("all", func(b *testing.B) {
		for b.Loop() {
			n := 0
			for opt, more := (ListOptions{Limit: 1000}), true; more; {
				page := list(b, opt)
				n += len(page.Objects)
				more, opt.After = page.More, page.Next
			}
			if n != *objects {
				b.Fatalf("%d objects", n)
			}
		}
	})
}
