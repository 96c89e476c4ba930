package consensus

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"zeph/internal/core"
)

// identifyRequest asks a monitor for its member id. It bypasses raft, because the monitor may not be a member yet.
type identifyRequest struct {
	raft.RPCHeader
}

func (w *identifyRequest) GetRPCHeader() raft.RPCHeader { return w.RPCHeader }

// identifyTimeout is how long a new member may take to identify itself. It is short so that the result reaches the
// client that requested the membership change before that client times out and tries another monitor.
const identifyTimeout = 2 * time.Second

// wrongMemberError reports a reply from a member other than the intended one.
type wrongMemberError struct {
	got, want string
	addr      raft.ServerAddress
}

func (e *wrongMemberError) Error() string {
	return fmt.Sprintf("%s replied at %s, which is the address of %s", e.got, e.addr, e.want)
}

// identify verifies that member id is listening at addr before the address is added to the raft configuration.
// Otherwise a member that never replies would leave the membership change pending, or a monitor with a different id
// could be given a vote.
func (t *transport) identify(id raft.ServerID, addr raft.ServerAddress) error {
	// error to report: the latest one, except that a timeout never overwrites an earlier, more specific error
	var cause error
	for began := time.Now(); ; {
		var a answer
		err := t.request(id, addr, &identifyRequest{t.header()}, &a, identifyTimeout-time.Since(began))
		if cause == nil || !errors.Is(err, core.ErrTimeout) {
			cause = err
		}
		var other *wrongMemberError
		switch {
		case err == nil:
			return nil
		case errors.As(err, &other):
			return fmt.Errorf("mon.%s at %s has the store %s, but the command names %s: correct the store or the address",
				nameOf(other.got), addr, storeOf(other.got), storeOf(string(id)))
		case time.Since(began) >= identifyTimeout-identifyPause:
			return fmt.Errorf("no mon.%s of this cluster is responding at %s (%w): start it there first, or give the address where it listens", nameOf(string(id)), addr, cause)
		}
		select {
		case <-time.After(identifyPause):
		case <-t.done.Done():
			return errClosed
		}
	}
}

const identifyPause = 200 * time.Millisecond
