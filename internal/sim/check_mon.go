package sim

import (
	"fmt"

	"zeph/internal/core/mon"
	"zeph/internal/core/objecter"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// monChecker checks the monitors' committed states and their replies.
type monChecker struct {
	checker
	mappings *mappingChecker

	nextState   int // number of committed monitor states checked so far
	time        osdmap.UnixMilli
	nextReply   uint64                // index of the next reply to check
	done        map[wire.Asker]uint64 // by request, the state version in which it was executed
	newestEpoch osdmap.Epoch          // newest epoch seen in any command reply
}

// checkCommands checks each change that the monitors have committed. No request may be executed twice, and the
// timestamps of changes must not go backwards (H34).
func (ck *monChecker) checkCommands() {
	for ; ck.nextState < len(ck.c.states()); ck.nextState++ {
		s := ck.c.states()[ck.nextState].(*mon.State)
		if s.Time() < ck.time {
			ck.violation("the time of a change went back (H34)", fmt.Sprintf("version %d, by %d ms", s.Version(), ck.time-s.Time()))
		}
		ck.time = s.Time()
		var askers []wire.Asker
		askers, ck.nextReply = s.Answered(ck.nextReply)
		for _, a := range askers {
			if first, before := ck.done[a]; before && a.GID != 0 {
				ck.wrongData("a command is executed twice (I5)", fmt.Sprintf("request %d of incarnation %v, by versions %d and %d", a.Request, a.GID, first, s.Version()))
			}
			ck.done[a] = s.Version()
		}
		ck.mappings.checkUpmaps(s, len(askers) > 0)
	}
}

// checkReply checks that a command's reply is not stale: its epoch must be at least the newest epoch that any reply
// had carried by the time the command was sent.
func (ck *monChecker) checkReply(client, name string, before osdmap.Epoch, d *objecter.Done) {
	reply, ok := d.Body.(*wire.CommandReply)
	if !ok || d.Err != nil {
		return
	}
	if reply.Epoch < before {
		ck.violation("a monitor answers from the past (H34)", fmt.Sprintf("%s: the reply to %s has e%d, but an earlier reply had e%d", client, name, reply.Epoch, before))
	} else {
		ck.newestEpoch = max(ck.newestEpoch, reply.Epoch)
	}
}
