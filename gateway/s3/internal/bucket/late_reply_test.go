package bucket

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"zeph/internal/test/bubble"
	"zeph/internal/test/latereply"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// TestLateReplyToConditionalPut lets two gateways put a key under the same condition, as two users of a lock or two
// writers of a transaction log do. The reply to each of the first one's requests is late in turn. Exactly one put must
// succeed, and the key must have its body.
func TestLateReplyToConditionalPut(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		ctx, cluster := t.Context(), zephtest.Start(t, 1, 1)
		rival := openQuick(t, cluster.Pool("s3"))
		defer rival.Close()
		want(t, "create", rival.Create(ctx, Bucket{Name: "b"}), nil)
		late := &latereply.Transport{Transport: cluster.Transport()}
		c, err := client.Connect(ctx, client.Config{Cluster: cluster.File(), Transport: late})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		pool, err := c.Pool(ctx, "s3")
		want(t, "pool", err, nil)
		s := openQuick(t, pool)
		defer s.Close()

		for _, header := range []string{"if-none-match", "if-match"} {
			winners := map[string]bool{}
			for request := 0; ; request++ {
				key, condition := fmt.Sprint(header, request), Conditions{IfNoneMatch: "*"}
				if header == "if-match" {
					condition = Conditions{IfMatch: put(t, rival, key, "old").ETag}
				}
				results := make(chan string, 2)
				try := func(s *Store, body string) {
					_, err := s.Put(ctx, "b", Object{Key: key}, strings.NewReader(large(body)), condition, nil)
					if err == nil {
						results <- body
					} else if !errors.Is(err, ErrCondition) {
						t.Errorf("%s by %s: %v", key, body, err)
					}
				}
				if !late.Run(key, request, func() { try(s, "late") }, func() { try(rival, "rival") }) {
					break
				}
				if len(results) != 1 {
					t.Fatalf("%s: %d puts succeeded", key, len(results))
				}
				winner := <-results
				if got := strings.TrimSpace(get(t, rival, key, "")); got != winner {
					t.Errorf("%s: the put of %q succeeded, but the key has %q", key, winner, got)
				}
				winners[winner] = true
			}
			if len(winners) != 2 {
				t.Errorf("%s: want late replies both before and after the commit; the winners were %v", header, winners)
			}
		}
	})
}
