package mon

import (
	"fmt"

	"zeph/pkg/wire"
)

// Look returns the answer to a command that only queries, as package status describes it. It is for simulations, whose pages and
// judges look at a cluster without a message. Unlike an answer to a client, it needs no proof that this monitor still leads, and
// it changes nothing, so a run is the same whether anything looks or not.
func (c *Core) Look(name string, arguments ...wire.Setting) (any, error) {
	cmd, ok := commands[name]
	switch {
	case !ok || cmd.query == nil:
		return nil, fmt.Errorf("look: command %q: there is no query with that name", name)
	case c.lead == nil || !c.lead.ready || c.st.m == nil:
		return nil, fmt.Errorf("look: %v does not lead", c.entity)
	}
	v := c.lead.viewFor(nil, c.lead.checker.Clone()) // a checker stores what it finds
	return cmd.query(v, args{cmd: &wire.Command{Name: name, Args: arguments}})
}
