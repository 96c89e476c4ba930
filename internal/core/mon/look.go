package mon

import (
	"fmt"

	"zeph/pkg/wire"
)

// Look runs a read-only command and returns its result, a type from package status. It lets a simulation's web UI and
// checkers inspect a cluster without sending messages. Unlike a client's query it needs no barrier, and it has no side
// effects, so calling it never changes the outcome of a simulation.
func (c *Core) Look(name string, arguments ...wire.Setting) (any, error) {
	cmd, ok := commands[name]
	switch {
	case !ok || cmd.query == nil:
		return nil, fmt.Errorf("look: command %q: there is no query with that name", name)
	case c.lead == nil || !c.lead.ready || c.st.m == nil:
		return nil, fmt.Errorf("look: %v is not the leader", c.entity)
	}
	v := c.lead.viewFor(nil, c.lead.checker.Clone()) // cloned because running the checks updates the Checker
	return cmd.query(v, args{cmd: &wire.Command{Name: name, Args: arguments}})
}
