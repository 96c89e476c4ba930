package client

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"zeph/internal/text/units"
	"zeph/pkg/wire"
)

// retries decides whether a call may retry after a conflict. A conflict occurs when another client changes an object's
// record between this call's read and its write. Other clients may write continuously, so retries are limited by time
// and not by count.
type retries struct {
	c         *Client
	conflicts int       // number of conflicts so far
	since     time.Time // when the first conflict happened
}

// The delay after a conflict uses randomized exponential backoff, so that the same callers are unlikely to conflict
// again.
const (
	firstPause   = time.Millisecond
	longestPause = 250 * time.Millisecond
)

// retry handles the error of a failed write. After a conflict it backs off and returns nil, which tells the caller to
// try again. For other errors, or once time has run out, it returns the error that the call should fail with.
func (r *retries) retry(ctx context.Context, err error) error {
	if !isConflict(err) {
		return err
	}
	return r.pause(ctx, ErrTimeout)
}

// pause backs off after a conflict and returns nil to allow another attempt. Once the call has run out of time, it
// returns an error that wraps sentinel.
func (r *retries) pause(ctx context.Context, sentinel error) error {
	if r.conflicts == 0 {
		r.since = time.Now()
	}
	r.conflicts++
	over := fmt.Errorf("%w: other clients changed the object %s", sentinel, units.CountText(r.conflicts, "time"))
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

// minTries is the minimum number of attempts that a call makes before giving up, even if its retry time has run out.
const minTries = 20

// isContended reports whether the call has met a conflict. Its preconditions then count attributes instead of requiring
// the exact version, so that unrelated writes no longer make it fail.
func (r *retries) isContended() bool { return r.conflicts > 0 }

// isConflict reports whether a write was rejected because the object was not in the expected state.
func isConflict(err error) bool {
	return !errors.Is(err, ErrUnknown) && (errors.Is(err, ErrExists) || errors.Is(err, ErrNotFound) || errors.Is(err, ErrMismatch))
}

// needsRecord reports whether a write that was sent without reading the object's record had no effect, and might succeed
// if it were based on that record.
func needsRecord(err error) bool {
	rejectedAsCorrupt := errors.Is(err, ErrDamaged) && !errors.Is(err, ErrUnknown)
	return isConflict(err) || rejectedAsCorrupt
}

// unlessStriped returns a step that makes the object's kind plain. If the object is striped, the step fails instead, so
// that the caller can look up the chunks to remove. It never fails for a client that may not read.
func unlessStriped() steps {
	return one(wire.Step{Op: wire.StepIsXattr, Name: attrKind, OrSet: true}, []byte(kindPlain))
}

// sameLayout returns steps that fail if the object's kind or manifest has changed since h was read. Other clients can
// still change a plain object's data, and any object's attributes, omap and notes, without causing a conflict.
func (h *head) sameLayout(r *retries) steps {
	switch {
	case !h.stored:
		return step(wire.StepAbsent)
	case h.kind == kindStriped:
		return all(isXattr(attrKind, []byte(kindStriped)), isXattr(attrManifest, h.manifest.raw))
	case h.hasKind:
		return isXattr(attrKind, []byte(h.kind))
	case r.isContended():
		return countXattrs(attrKind, 0)
	}
	return isVersion(h.version)
}

// overtaken reports whether another large put has committed a new manifest since the object was last read. If so, this
// put can succeed without writing anything: it is linearized immediately before the other put, as if that put had
// overwritten it. Without this shortcut, many concurrent puts would have to commit one after another. It does not apply
// to puts with conditions, attributes or an omap, because their order matters.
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
