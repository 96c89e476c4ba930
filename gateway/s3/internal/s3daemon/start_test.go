package s3daemon

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"zeph/pkg/client"
)

func TestRetryTimeouts(t *testing.T) {
	timeout := fmt.Errorf("open the buckets: %w", client.ErrTimeout)
	for name, c := range map[string]struct {
		limit   time.Duration
		results []error // each must be reached, and the last is returned
	}{
		"no wait":        {0, []error{timeout}},
		"cluster serves": {time.Minute, []error{timeout, context.DeadlineExceeded, nil}},
		"other error":    {time.Minute, []error{timeout, fs.ErrPermission}},
		"limit":          {2 * retryPause, []error{timeout, timeout, timeout}},
	} {
		synctest.Test(t, func(t *testing.T) {
			attempts := 0
			err := retryTimeouts(t.Context(), c.limit, slog.New(slog.DiscardHandler), func(context.Context) error {
				attempts++
				return c.results[attempts-1]
			})
			if attempts != len(c.results) || !errors.Is(err, c.results[attempts-1]) {
				t.Errorf("%s: %v after %d attempts", name, err, attempts)
			}
		})
	}
}
