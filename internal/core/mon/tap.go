package mon

import (
	"errors"

	"zeph/internal/core"
	"zeph/internal/core/paged"
	"zeph/pkg/wire"
)

// tapCommand is the name of the command that shows the messages a monitor sends and receives. Each monitor serves it
// locally, even without a leader. The "mon" argument selects the monitor to tap; any other monitor that receives the
// command forwards it to that one.
const tapCommand = "tap"

func (c *Core) tap(a asker, cmd *wire.Command) {
	if err := c.st.admit(&a, wire.TypeCommand, cmd); err != nil {
		c.fail(a, err)
		return
	}
	name, _ := cmd.Arg("mon")
	if name != "" && entityOf(name) != c.entity && !a.forwarded {
		c.passTap(a, cmd, name)
		return
	}
	c.emit(core.Tap{Token: c.relayTo(a), Args: cmd.Args})
}

// passTap forwards the command to the named monitor.
func (c *Core) passTap(a asker, cmd *wire.Command, name string) {
	to, ok := c.monitor(entityOf(name))
	if !ok {
		c.fail(a, wire.NotFound.Errorf("mon.%s does not exist", name))
		return
	}
	c.passOn(to, a, wire.TypeCommand, cmd, paged.PageBytes, func(ev core.Answered) {
		if _, isRejection := errors.AsType[*wire.Error](ev.Err); ev.Err != nil && !isRejection {
			c.fail(a, wire.Denied.Errorf("%v cannot be reached: %v", to.Entity, ev.Err))
			return
		}
		c.passBack(a, wire.TypeCommand, ev)
	})
}
