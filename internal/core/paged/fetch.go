package paged

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"zeph/pkg/wire"
)

// ErrGone means that the rest of a result cannot be fetched, so the client must repeat the command with a new Fetch.
// Only read-only commands have several pages.
var ErrGone = errors.New("the reply was lost before all of it had been fetched")

// Fetch collects the pages of one result. The zero value is ready to use.
type Fetch struct {
	First *wire.CommandReply // the reply with the first page; nil until it has arrived
	JSON  []byte             // the pages so far
}

// Args returns the arguments of the next request, given the command's arguments.
func (f *Fetch) Args(args []wire.Setting) []wire.Setting {
	if f.First == nil {
		return args
	}
	return append(slices.Clip(args), wire.Setting{Name: offsetArg, Value: strconv.Itoa(len(f.JSON))})
}

// Add takes the outcome of a request, and reports whether the result is complete. It returns the request's error, or
// one that wraps ErrGone.
func (f *Fetch) Add(body any, bulk []byte, err error) (isComplete bool, _ error) {
	if f.First != nil && IsGone(err) {
		return false, fmt.Errorf("%w: the daemon no longer has it", ErrGone)
	}
	if err != nil {
		return false, err
	}
	reply := body.(*wire.CommandReply)
	if f.First == nil {
		f.First, f.JSON = reply, slices.Clone(bulk)
		return uint64(len(bulk)) >= reply.Size || len(bulk) == 0, nil
	}
	f.JSON = append(f.JSON, bulk...)
	switch {
	case reply.Size != f.First.Size, len(bulk) == 0:
	case uint64(len(f.JSON)) < reply.Size:
		return false, nil
	case checksum(sha256.Sum256(f.JSON)) == f.First.Checksum:
		return true, nil
	}
	return false, fmt.Errorf("%w: a page belongs to another reply", ErrGone)
}

// IsGone reports whether the request for a later page has failed because the daemon does not have the result. A
// daemon of release 0.13 replies with Expired if it is asked for that page again.
func IsGone(err error) bool {
	e, ok := errors.AsType[*wire.Error](err)
	return ok && (e.Code == wire.Overtaken || e.Code == wire.Expired)
}
