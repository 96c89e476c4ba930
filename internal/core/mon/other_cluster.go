package mon

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// rejectOtherCluster rejects a request from a client of another cluster with the same fsid, and reports whether it did
// (protocol 14.13). The client's epochs and pool ids would mean something else here.
func (c *Core) rejectOtherCluster(a asker, body any) bool {
	var theirs osdmap.UnixMilli
	switch body := body.(type) {
	case *wire.GetMaps:
		theirs = body.Created
	case *wire.Command:
		theirs = body.Created
	}
	switch ours := c.st.m; {
	case theirs == 0:
		return false
	case ours == nil: // this monitor may be about to join the client's cluster, or to create another
		c.fail(a, wire.NoQuorum.Errorf("%v has no map yet", c.entity))
	case ours.Created() == theirs:
		return false
	default:
		if c.isMonitor(&a) {
			c.noteOtherLeader(a.entity)
		}
		c.fail(a, wire.WrongCluster.Errorf("the cluster of %v was created at %s, not at %s",
			c.entity, ours.Created().Timestamp(), theirs.Timestamp()))
	}
	return true
}

// asksIdentity reports whether the reply to a request must include the cluster's creation time.
func asksIdentity(body any) bool {
	cmd, ok := body.(*wire.Command)
	return ok && cmd.Identify
}

// withCreated adds the cluster's creation time to the reply to a command.
func (c *Core) withCreated(body any) any {
	reply, ok := body.(*wire.CommandReply)
	if !ok || c.st.m == nil {
		return body
	}
	identified := *reply
	identified.Created = c.st.m.Created()
	return &identified
}
