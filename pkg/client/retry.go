package client

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"zeph/pkg/wire"
)

// retries decides whether a call may try again after a conflict: the call has read an object's record, and another program has
// changed it before the call's write. Other programs may write all the time, so attempts are limited by time, not by number.
type retries struct {
	c             *Client
	conflicts     int       // number of conflicts of this call so far
	since         time.Time // when the first conflict happened
	noCountXattrs bool      // the OSD does not support the step "count xattrs", because its release is older
}

// The pause after a conflict is random, with an upper limit that doubles each time. So callers that conflicted are unlikely to
// conflict again.
const (
	firstPause   = time.Millisecond
	longestPause = 250 * time.Millisecond
)

// retry pauses and returns nil if a write failed because of a conflict. Otherwise, or when the time is over, it returns the
// error for the caller.
func (r *retries) retry(ctx context.Context, err error) error {
	switch {
	case r.canCountXattrs() && errors.Is(err, wire.UnknownStep) && !errors.Is(err, ErrUnknown):
		r.noCountXattrs = true
		return nil
	case !isConflict(err):
		return err
	}
	return r.pause(ctx, ErrTimeout)
}

// pause waits after a conflict, and returns nil for another attempt. When the call's time is over, it returns an error that wraps
// sentinel.
func (r *retries) pause(ctx context.Context, sentinel error) error {
	if r.conflicts == 0 {
		r.since = time.Now()
	}
	r.conflicts++
	over := fmt.Errorf("%w: other programs changed the object meanwhile, %d times", sentinel, r.conflicts)
	if r.conflicts >= minTries && time.Since(r.since) >= r.c.cfg.Timeout {
		return over
	}
	pause := time.NewTimer(rand.N(min(firstPause<<min(r.conflicts, 10), longestPause)))
	defer pause.Stop()
	select {
	case <-pause.C:
		return nil
	case <-ctx.Done():
		return &canceledError{ctx.Err(), over}
	}
}

// minTries is how many attempts a call has at least, even if its time is over.
const minTries = 20

// canCountXattrs reports whether conditions may use the step "count xattrs". The first attempt does not use it, because OSDs of
// an older release refuse it.
func (r *retries) canCountXattrs() bool { return r.conflicts > 0 && !r.noCountXattrs }

// isConflict reports whether a write was refused because the object was not in the expected state.
func isConflict(err error) bool {
	return !errors.Is(err, ErrUnknown) && (errors.Is(err, ErrExists) || errors.Is(err, ErrNotFound) || errors.Is(err, ErrMismatch))
}

// sameLayout returns steps that fail if the object has another kind or manifest than in h. So other programs may change the bytes
// of a plain object, and attributes, omap and notes of any object, without a conflict.
func (h *head) sameLayout(r *retries) steps {
	switch {
	case !h.stored:
		return step(wire.StepAbsent)
	case h.kind == kindStriped:
		return all(isXattr(attrKind, []byte(kindStriped)), isXattr(attrManifest, h.manifest.raw))
	case h.hasKind:
		return isXattr(attrKind, []byte(h.kind))
	case r.canCountXattrs():
		return countXattrs(attrKind, 0)
	}
	return isVersion(h.version) // without "count xattrs", no step can check that an attribute is missing
}

// overtaken reports whether another large put has switched the manifest since the object was read before. Then this put can
// end: it counts as done just before the other one, which replaced its bytes. So 100 simultaneous puts need not switch the
// manifest one after the other. This does not apply to puts with conditions, attributes or an omap, whose order matters.
func (o *PutOptions) overtaken(before, now *head) bool {
	switch {
	case o.isConditional(), len(o.Xattrs) > 0, o.omap != nil, before == nil, now.manifest == nil:
		return false
	}
	return before.manifest == nil || before.manifest.Generation != now.manifest.Generation
}

// unchanged returns steps that fail if anything in the record has changed.
func (h *head) unchanged() steps {
	if !h.stored {
		return step(wire.StepAbsent)
	}
	return isVersion(h.version)
}
