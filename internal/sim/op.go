package sim

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"zeph/internal/core"
)

// Op is a client operation. Its random choices depend only on its Client and Number, not on other operations.
type Op struct {
	Client string        `json:"client"` // such as w0
	Number int           `json:"number"`
	At     time.Duration `json:"at"` // time since Report.Began

	kind, object string // the operation's kind and target object; empty until it starts
}

// Describe returns a human-readable description with the operation's time, kind and object.
func (o Op) Describe() string {
	return strings.TrimSpace(fmt.Sprintf("%-10v %s/%d %s %s", o.At, o.Client, o.Number, o.kind, o.object))
}

// String formats the operation for ParseOp, such as w0/17@3.2s.
func (o Op) String() string { return eventName(o.Client, o.Number, o.At) }

// ParseOp parses an operation that String formatted.
func ParseOp(text string) (Op, error) {
	client, number, at, err := parseEvent(text)
	if err == nil && client == "" {
		err = fmt.Errorf("operation %q: no client is named", text)
	}
	return Op{Client: client, Number: number, At: at}, err
}

// randOf returns the random generator for one operation.
func (cl *client) randOf(number int) *core.Rand {
	return core.RandFor(cl.c.cfg.Seed, cl.n.name+"/"+strconv.Itoa(number))
}

// scheduleGivenOperations schedules the operations listed in Options.Ops.
func (cl *client) scheduleGivenOperations() {
	for _, op := range cl.c.opt.Ops {
		if "client."+op.Client != cl.n.name {
			continue
		}
		cl.ops++
		r := cl.randOf(op.Number)
		// Discard the random number that would have chosen the preceding pause, so that the operation gets the same
		// numbers as in the original run.
		randomDuration(r, 0, cl.longestPause)
		cl.c.w.After(op.At, func() { cl.beginRandom(op.Number, r, false) })
	}
}
