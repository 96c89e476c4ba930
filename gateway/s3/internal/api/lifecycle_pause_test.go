package api

import (
	"log/slog"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"zeph/gateway/s3/internal/bucket"
	"zeph/zephtest"
)

// TestPausedLifecycle checks that paused rules delete nothing until they are enabled, or set again.
func TestPausedLifecycle(t *testing.T) {
	ctx, pool := t.Context(), zephtest.Start(t, 1, 1).Pool("s3")
	store, err := bucket.Open(ctx, bucket.Config{Pool: pool})
	if err != nil {
		t.Fatal(err)
	}
	c := &requester{t, newBackend(store), "invoices"}
	t.Cleanup(func() {
		c.b.Shutdown()
		store.Close()
	})
	c.check(c.b.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: &c.bucket}, nil))
	setRules := func() {
		c.check(c.b.setLifecycle(c.bucket, []byte(`<LifecycleConfiguration><Rule><ID>1</ID><Status>Enabled</Status><Prefix/>
			<Expiration><Date>2020-01-01</Date></Expiration></Rule></LifecycleConfiguration>`), nil))
	}
	pause := func(pause bool) {
		all, err := PauseLifecycles(ctx, pool, func(string, bool) bool { return pause })
		if got, ok := all[c.bucket]; err != nil || !ok || got != pause {
			t.Fatalf("got %v, %v", all, err)
		}
	}
	expire := func(left int) {
		t.Helper()
		c.check(c.b.expire(ctx, time.Now(), slog.New(slog.NewTextHandler(t.Output(), nil))))
		if keys := c.keys(); len(keys) != left {
			t.Errorf("the bucket has %q, want %d keys", keys, left)
		}
	}
	setRules()
	for _, resume := range []func(){func() { pause(false) }, setRules} {
		pause(true)
		_, err := c.put("k", "x")
		c.check(err)
		expire(1)
		resume()
		expire(0)
	}
}
