package policyproc

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"zeph/internal/run/lineproc"
)

// Limits on a program's output.
const (
	maxEffects    = 2000     // for one event
	maxEventBytes = 16 << 20 // in the effects of one event
	maxLogBytes   = 16 << 20 // of the log and standard error in a run
	keptLines     = 10       // of earlier events, for a failure
)

// conversation is one process of a program.
type conversation struct {
	ctx      context.Context
	process  *lineproc.Process
	killRest func()
	timeout  time.Duration
	hidden   string // a prefix of paths that would only confuse in a stack trace

	logBytes int
	last     []string // the end of the log, including all lines of the latest event
}

func (p *Program) start(ctx context.Context) (*conversation, error) {
	cmd := p.newCommand()
	c := &conversation{ctx: ctx, killRest: lineproc.Track(cmd), timeout: cmp.Or(p.Timeout, DefaultTimeout), hidden: p.helperDir + "/"}
	var err error
	if c.process, err = lineproc.Start(ctx, cmd); err != nil {
		return nil, fmt.Errorf("cannot be started: %w", err)
	}
	return c, nil
}

// stop kills the process and its descendants.
func (c *conversation) stop() {
	c.process.Stop()
	c.killRest()
}

// exchange sends an event. It returns the effects without done, and separately the lines for the log. An error continues
// a sentence that starts with "the policy".
func (c *conversation) exchange(event []byte) (effects []*effect, log []string, err error) {
	c.process.Write(event, c.timeout)
	effects, err = c.readEffects()
	if err == io.EOF { // wait for the rest of a stack trace
		status, isSuccess := c.process.ExitStatus()
		err = fmt.Errorf("crashed (%s)", status)
		if isSuccess {
			err = errors.New("exited, although it must keep reading events until the end event")
		}
	}
	effects = slices.DeleteFunc(effects, func(e *effect) bool {
		if e.Effect == "log" {
			log = append(log, e.Text)
		}
		return e.Effect == "log"
	})
	debug, flood := c.process.ReadDebug()
	log = append(log, debug...)
	for i, text := range log {
		c.logBytes += len(text) + 1
		log[i] = shorten(strings.ReplaceAll(text, c.hidden, ""))
	}
	c.last = append(c.last[max(0, len(c.last)-keptLines):], log...)
	switch err = cmp.Or(flood, err); {
	case err == lineproc.ErrFlood:
		err = fmt.Errorf("flooded standard error with more than %d MiB for one event", lineproc.MaxDebug>>20)
	case err == lineproc.ErrLongLine:
		err = fmt.Errorf("flooded its output with a line of more than %d MiB", lineproc.MaxLine>>20)
	case err == lineproc.ErrHung:
		err = fmt.Errorf(`hung: it did not write and flush the line {"effect":"done"} within %v of real time`, c.timeout)
	case err == nil && c.logBytes > maxLogBytes:
		err = fmt.Errorf("flooded its log with more than %d MiB", maxLogBytes>>20)
	}
	return effects, log, err
}

// readEffects reads up to the effect done. It returns the effects so far along with an error.
func (c *conversation) readEffects() (effects []*effect, err error) {
	for size := 0; ; {
		line, err := c.process.ReadLine()
		if err = cmp.Or(c.ctx.Err(), err); err != nil {
			return effects, err
		}
		size += len(line)
		e, err := parseEffect(line)
		switch {
		case err != nil:
			return effects, brokeProtocol(string(bytes.TrimSpace(line)), err)
		case e.Effect == "done" && c.process.HasMore():
			return effects, brokeProtocol(e.String(), errors.New("more output follows, but it must be the last effect of an event"))
		case e.Effect == "done":
			return effects, nil
		case len(effects) == maxEffects || size > maxEventBytes:
			return effects, fmt.Errorf("flooded its output with more than %d effects or %d MiB for one event, such as %s",
				maxEffects, maxEventBytes>>20, shorten(e.String()))
		}
		effects = append(effects, e)
	}
}

func brokeProtocol(line string, err error) error {
	return fmt.Errorf("wrote %s: %w", cmp.Or(shorten(line), "an empty line"), err)
}
