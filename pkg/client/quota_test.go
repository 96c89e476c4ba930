package client_test

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// TestQuota checks writes that exceed a pool's quota. With RefuseQuota they fail immediately, with the pool's usage in
// the error. Without it they wait for space. Objects can be removed from a full pool even if a large
// put has left its in-progress marker (note) on them.
func TestQuota(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := zephtest.Start(t, 1, 3)
		waiting := testPool(c, "demo")
		cl, err := client.Connect(t.Context(), client.Config{Cluster: c.File(), Transport: c.Transport(), RefuseQuota: true, Timeout: time.Hour})
		if err != nil {
			t.Fatal(err)
		}
		defer cl.Close()
		refused, err := cl.Pool(t.Context(), "demo")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := refused.Put(t.Context(), "a", bytes.NewReader(make([]byte, 2000)), client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
		if err := refused.NoteOfPut(t.Context(), "a"); err != nil {
			t.Fatal(err)
		}
		c.Command(nil, "pool quota", client.Args{"name": "demo", "bytes": "1000"})
		c.Wait("quota", func(s *status.Status) bool {
			return slices.ContainsFunc(s.Health.Checks, func(check status.Check) bool { return check.Code == "POOL_FULL" })
		})
		if _, err := cl.Map(t.Context(), client.MapOptions{Fresh: true}); err != nil {
			t.Fatal(err)
		}
		_, err = refused.Append(t.Context(), "b", []byte("x"))
		if !errors.Is(err, client.ErrFull) || errors.Is(err, client.ErrTimeout) || !strings.Contains(err.Error(), "holds 2000 bytes, and its quota is 1000") {
			t.Errorf("a write beyond the quota: %v", err)
		}
		done := make(chan error, 1)
		go func() {
			_, err := waiting.Append(t.Context(), "b", []byte("x"))
			done <- err
		}()
		if err := refused.Remove(t.Context(), "a"); err != nil {
			t.Errorf("remove from a full pool: %v", err)
		}
		if err := <-done; err != nil {
			t.Errorf("a write that waits for space: %v", err)
		}
	})
}
