package paged

import (
	"time"

	"zeph/pkg/wire"
)

// A daemon answers all queries that are due in one step, and holds their results until that step ends. So each command
// may produce only paceBytes in each paceWindow, which leaves both memory and time for other requests.
const (
	paceWindow = 100 * time.Millisecond
	paceBytes  = 4 << 20
)

// pace counts the results of the current window.
type pace struct {
	since time.Duration
	bytes map[string]int // by the command's name
}

func (p *pace) add(now time.Duration, name string, bytes int) {
	if p.bytes == nil || now-p.since >= paceWindow {
		p.since, p.bytes = now, make(map[string]int)
	}
	p.bytes[name] += bytes
}

// Admit returns Busy if a command should not run now, because its recent results, as passed to First, were too large.
func (c *Cache) Admit(now time.Duration, cmd *wire.Command) *wire.Error {
	if now-c.pace.since < paceWindow && c.pace.bytes[cmd.Name] >= paceBytes {
		return wire.Busy.Errorf("%s: too many clients are asking for large replies", cmd.Name)
	}
	return nil
}
