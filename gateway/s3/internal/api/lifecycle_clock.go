package api

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"zeph/gateway/s3/internal/bucket"
	"zeph/gateway/s3/internal/clock"
)

// clockCheck is the interval between checks of whether the clocks allow lifecycle passes.
const clockCheck = time.Second

var errClocks = errors.New("the clocks no longer confirm the time of the pass")

// expireIfClocksAgree runs the passes that are due, unless the clocks disagree or the last check was recent. It takes
// and returns the time of the last check, which is zero if the next one should not wait.
func (b *s3Backend) expireIfClocksAgree(ctx context.Context, checked time.Time, log *slog.Logger) time.Time {
	now, err := b.store.Times().Agreed()
	if err != nil { // the store logs the reason, and reports it to the monitors
		return time.Time{}
	}
	if now.Sub(checked).Abs() < passCheck {
		return checked
	}
	err = b.expire(b.whileClocksConfirm(ctx, now), now, log)
	if errors.Is(err, errClocks) {
		return time.Time{}
	}
	if err != nil && ctx.Err() == nil {
		log.Warn("cannot look for expired objects; it is tried again", "err", err)
	}
	return now
}

// whileClocksConfirm returns a context whose writes fail with errClocks unless the clocks still agree that a time has
// passed. A pass can take hours, during which its time may turn out to have been wrong.
func (b *s3Backend) whileClocksConfirm(ctx context.Context, passed time.Time) context.Context {
	const jitter = 10 * time.Second // a reading of the cluster's time can be this much behind the one before
	return bucket.WithVerify(ctx, func(string, *bucket.Object) (func(bucket.Object) bool, error) {
		if now, err := b.store.Times().Agreed(); err != nil || passed.Sub(now) > jitter {
			return nil, errClocks
		}
		return nil, nil
	})
}

// release makes an interrupted pass due again, so that a gateway whose clock is right can take over at once.
func (p *pass) release(ctx context.Context) error {
	ctx = bucket.WithVerify(ctx, func(string, *bucket.Object) (func(bucket.Object) bool, error) { return nil, nil })
	return p.store.Annotate(ctx, p.bucket, func(e *bucket.Bucket) error {
		setSetting(e, settingNextPass, nil)
		return nil
	})
}

// isMisdated reports whether the time of the next pass is later than any gateway with a tolerable clock can have set.
func isMisdated(next, now time.Time) bool {
	ahead := now.Add(clock.Tolerance)
	return next.After(nextMidnight(ahead)) && next.After(ahead.Add(passLease))
}

// nextMidnight returns the start of the next day in UTC.
func nextMidnight(t time.Time) time.Time { return t.UTC().Truncate(24*time.Hour).AddDate(0, 0, 1) }
