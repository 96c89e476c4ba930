package sim

import "zeph/pkg/scenario"

// switchLoad stops or restarts the clients' operations.
func (st *striker) switchLoad(s *scenario.Step, _ []*Node) (undo func()) {
	st.c.setIdle(s.To == "off")
	return func() { st.c.setIdle(s.To == "on") }
}

// setIdle pauses or resumes the workload. Idle clients start no new operations, but operations in flight are not
// affected.
func (c *Cluster) setIdle(idle bool) {
	c.idle = idle
	for _, cl := range c.clients {
		for ; !idle && cl.idleLanes > 0; cl.idleLanes-- {
			cl.scheduleNext()
		}
	}
}
