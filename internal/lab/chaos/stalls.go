package chaos

import (
	"context"
	"errors"
	"os"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/record"
)

const (
	probeInterval = 200 * time.Millisecond
	minStall      = time.Second // shorter stalls are within any heartbeat grace period
)

// findStalls syncs a small file a few times a second until ctx is done, and returns the periods in which it could not.
// They show that the machine itself stalled, since no fault affects this process or its file.
func findStalls(ctx context.Context, path string, now func() time.Duration) (stalls []record.Stall, err error) {
	f, err := os.Create(path)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close(), os.Remove(path)) }()
	for last := now(); lab.Sleep(ctx, probeInterval) == nil; {
		if _, err := f.WriteAt([]byte{0}, 0); err != nil {
			return stalls, err
		}
		if err := f.Sync(); err != nil {
			return stalls, err
		}
		at := now()
		if from := last + probeInterval; at-from >= minStall {
			stalls = append(stalls, record.Stall{From: from, To: at})
		}
		last = at
	}
	return stalls, nil
}
