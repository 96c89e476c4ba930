package api

import (
	"context"

	"zeph/gateway/s3/internal/bucket"
	"zeph/pkg/client"
)

// pausedPass is the settingNextPass of a bucket whose lifecycle rules wait for the operator. Older gateways take it
// for a date, so they wait too. Setting the rules again ends the pause.
const pausedPass = "9999-12-31T00:00:00Z"

func isPaused(e *bucket.Bucket) bool { return string(e.Settings[settingNextPass]) == pausedPass }

// PauseLifecycles calls pause for each bucket that has lifecycle rules, with whether they are paused, and pauses or
// enables them as it returns. It returns the new state of each such bucket. A pass that is in progress undoes a pause,
// so no gateway may be running for that.
func PauseLifecycles(
	ctx context.Context, pool client.Pool, pause func(bucket string, paused bool) bool,
) (map[string]bool, error) {
	all := map[string]bool{}
	err := bucket.AnnotateAll(ctx, pool, func(e *bucket.Bucket) bool {
		if _, ok := e.Settings[settingLifecycle]; !ok {
			delete(all, e.Name)
			return false
		}
		was := isPaused(e)
		all[e.Name] = pause(e.Name, was)
		if all[e.Name] {
			setSetting(e, settingNextPass, []byte(pausedPass))
		} else {
			setSetting(e, settingNextPass, nil)
		}
		return all[e.Name] != was
	})
	return all, err
}
