package api

import (
	"errors"
	"log/slog"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/versity/versitygw/s3err"
)

// rejectedInput is the error for a request that fails because of one input.
type rejectedInput struct {
	kind, name string // such as "header" and "x-amz-mfa"
	error             // for the client
}

func (e *rejectedInput) Unwrap() error { return e.error }

// rejecting attributes an error to an input. It returns err itself if that is nil, or is attributed already.
func rejecting(kind, name string, err error) error {
	if err == nil || errors.As(err, new(*rejectedInput)) {
		return err
	}
	return &rejectedInput{kind, name, err}
}

// logRejection logs an error if it rejects an input, a signature or an unimplemented feature, and returns the error for
// the client.
func (r *request) logRejection(err error) error {
	input, isInput := errors.AsType[*rejectedInput](err)
	e, isS3 := errors.AsType[s3err.S3Error](err)
	if !isS3 {
		return err
	}
	entry := rejection{operation: "unknown", code: e.BaseError().Code, signature: r.signatureReason(e.BaseError())}
	if !isInput && entry.signature == "" && entry.code != "NotImplemented" {
		return err
	}
	if r.op != nil {
		entry.operation = r.op.name
	}
	if isInput {
		entry.kind, entry.name, err = input.kind, loggedName(input.name), input.error
	}
	r.rejections.add(entry, time.Now())
	return err
}

// namePrefix matches as much of a name as is safe to log. If a client escapes a query twice, values end up in the names.
var namePrefix = regexp.MustCompile(`^[\w.-]{0,64}`)

// loggedName returns a bounded copy of a name, which may point into the request's buffers.
func loggedName(name string) string {
	prefix := namePrefix.FindString(name)
	if prefix != name {
		return prefix + "..."
	}
	return strings.Clone(name)
}

// rejection is what the log says about a rejected request. It has no value and no part of the path, because those can be
// secret.
type rejection struct{ operation, kind, name, code, signature string }

// In each interval, the log gets one line for each distinct rejection, up to a limit.
const (
	rejectionInterval = time.Minute
	maxRejectionLines = 20
)

// rejectionLog tells the operator why an application fails, which the application itself often does not.
type rejectionLog struct {
	log *slog.Logger

	mu       sync.Mutex
	started  time.Time          // the start of the current interval
	logged   map[rejection]bool // in that interval
	unlogged int                // rejections since the last line
}

func (l *rejectionLog) add(r rejection, now time.Time) {
	unlogged, isDue := l.admit(r, now)
	if !isDue {
		return
	}
	attrs := []any{"operation", r.operation, "error", r.code}
	if r.kind != "" {
		attrs = append(attrs, "input", r.kind, "name", r.name)
	}
	if r.signature != "" {
		attrs = append(attrs, "input", "signature", "reason", r.signature)
	}
	if unlogged > 0 {
		attrs = append(attrs, "earlier_not_logged", unlogged)
	}
	l.log.Warn("rejected a request", attrs...)
}

// admit counts a rejection. If it gets a line, admit also returns how many have got none since the last line.
func (l *rejectionLog) admit(r rejection, now time.Time) (unlogged int, isDue bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now.Sub(l.started) >= rejectionInterval {
		l.started, l.logged = now, map[rejection]bool{}
	}
	if l.logged[r] || len(l.logged) == maxRejectionLines {
		l.unlogged++
		return 0, false
	}
	l.logged[r] = true
	unlogged, l.unlogged = l.unlogged, 0
	return unlogged, true
}
