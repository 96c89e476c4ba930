package sim

import "zeph/pkg/scenario"

// switchLoad stops or restarts the clients' operations.
func (st *striker) switchLoad(s *scenario.Step, _ []*Node) (undo func()) {
	st.c.setIdle(s.To == "off")
	return func() { st.c.setIdle(s.To == "on") }
}

// setIdle sets whether the clients refrain from starting operations. Operations in flight are not affected.
func (c *Cluster) setIdle(idle bool) {
	c.idle = idle
	for _, cl := range c.clients {
		for ; !idle && cl.idleLanes > 0; cl.idleLanes-- {
			cl.scheduleNext()
		}
	}
}
