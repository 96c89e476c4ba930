package sim

import (
	"slices"
	"time"

	"zeph/pkg/objecter"
	"zeph/pkg/scenario"
)

// runCommand sends a command to the monitors and advances the simulation until the reply arrives. It leaves the
// error, if any, in c.setback.
func (c *Cluster) runCommand(name string, args ...string) {
	over := false
	c.operator.command(func(d objecter.Done) { over, c.setback = true, errorText(d.Err) }, name, args...)
	c.runUntil(20*time.Second, func() bool { return over })
}

// sendCommands sends a scenario step's commands to the monitors.
func (c *Cluster) sendCommands(all []scenario.Command) {
	for _, one := range all {
		if one.PG == "" {
			c.repeatCommand(one.Name, one.Args...)
		} else if id, ok := c.parsePG(one.PG); ok {
			c.operator.commandPG(id, one.Name)
		}
	}
}

// repeatCommand sends a command and retries until it succeeds or the fault phase ends.
func (c *Cluster) repeatCommand(name string, args ...string) {
	c.operator.command(func(d objecter.Done) {
		if d.Err != nil && !c.strikeRun.faultsEnded {
			c.narrateRefusal(name, d.Err)
			c.w.After(time.Second, func() { c.repeatCommand(name, args...) })
		}
	}, name, args...)
}

// narrateRefusal records in the run's event narrative that a command was rejected. The caller keeps retrying the
// command, because it may be accepted later, but the rejection is recorded only once.
func (c *Cluster) narrateRefusal(name string, err error) {
	text := name + " is refused: " + err.Error()
	c.setback = text
	if !slices.ContainsFunc(c.story.lines, func(t StoryLine) bool { return t.Text == text }) {
		c.narrate("sim", text)
	}
}

// commandUntilDone sends a command and retries until it succeeds.
func (c *Cluster) commandUntilDone(name string, args ...string) {
	c.operator.command(func(d objecter.Done) {
		if d.Err != nil {
			c.w.After(time.Second, func() { c.commandUntilDone(name, args...) })
		}
	}, name, args...)
}

// awaitCommands waits for the operator commands sent during the fault phase to complete. A command that was applied
// later could undo the cleanup that endFaults performs.
func (c *Cluster) awaitCommands() {
	if len(c.operator.open) == 0 {
		return
	}
	for _, m := range c.mons {
		m.StickLog(false)
		m.Resume()
		m.Start()
	}
	c.runUntil(6*time.Second, func() bool { return len(c.operator.open) == 0 })
}
