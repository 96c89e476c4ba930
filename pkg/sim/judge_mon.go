package sim

import (
	"fmt"
	"time"

	"zeph/pkg/mon"
	"zeph/pkg/objecter"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// commands is the state of the monitor checker.
type commands struct {
	nextState   int // number of committed monitor states checked so far
	time        osdmap.UnixMilli
	nextAnswer  uint64                // index of the next reply to check
	done        map[wire.Asker]uint64 // by request, the state version in which it was executed
	newestEpoch osdmap.Epoch          // newest epoch seen in any command reply
}

// judgeCommands checks each change that the monitors have committed. No request may be executed twice, and the
// timestamps of changes must not go backwards (H34).
func (c *Cluster) judgeCommands() {
	k := &c.commands
	if k.done == nil {
		k.done = make(map[wire.Asker]uint64)
	}
	for ; k.nextState < len(c.log.states); k.nextState++ {
		s := c.log.states[k.nextState].(*mon.State)
		if s.Time() < k.time {
			c.violation("the time of a change went back (H34)", fmt.Sprintf("version %d, by %d ms", s.Version(), k.time-s.Time()))
		}
		k.time = s.Time()
		var askers []wire.Asker
		askers, k.nextAnswer = s.Answered(k.nextAnswer)
		for _, a := range askers {
			if first, before := k.done[a]; before && a.GID != 0 {
				c.violation("a command is carried out twice (I5)", fmt.Sprintf("request %d of incarnation %v, by versions %d and %d", a.Request, a.GID, first, s.Version()))
			}
			k.done[a] = s.Version()
		}
		c.judgeUpmaps(s, len(askers) > 0)
	}
}

// judgeAnswer checks that a command's reply is not stale: its epoch must be at least the newest epoch that any reply
// had carried by the time the command was sent.
func (cl *client) judgeAnswer(name string, before osdmap.Epoch, d *objecter.Done) {
	reply, ok := d.Body.(*wire.CommandReply)
	if !ok || d.Err != nil {
		return
	}
	if k := &cl.c.commands; reply.Epoch < before {
		cl.c.violation("a monitor answers from the past (H34)", fmt.Sprintf("%s: the reply to %s has e%d, but an earlier reply had e%d", cl.n.name, name, reply.Epoch, before))
	} else {
		k.newestEpoch = max(k.newestEpoch, reply.Epoch)
	}
}

// statusQueries sends a series of read-only commands from operators and clients while other faults change the cluster.
func (st *striker) statusQueries() {
	for range 3 + st.rand.IntN(12) {
		cl := st.c.operator
		if i := st.rand.IntN(len(st.c.clients) + 1); i < len(st.c.clients) {
			cl = st.c.clients[i]
		}
		st.after(0, 3*time.Second, func() {
			if cl.n.Up() {
				cl.command(nil, "flag ls")
			}
		})
	}
}
