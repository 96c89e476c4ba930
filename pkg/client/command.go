package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/internal/core/paged"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Args are the arguments of a command, by name.
type Args map[string]string

// Answer is the reply to a command.
type Answer struct {
	Text  string       // human-readable output
	JSON  []byte       // machine-readable output; may be empty
	Epoch osdmap.Epoch // epoch of the osdmap that contains the change; 0 if the map did not change
}

// MonCommand sends the monitors a command, such as "osd out" with {"id": "3"}. A mutating command is executed at most
// once. If the outcome is unknown, the error wraps ErrUnknown.
func (c *Client) MonCommand(ctx context.Context, name string, args Args) (*Answer, error) {
	event := func(tok core.Token, args []wire.Setting, timeout time.Duration) core.Event {
		return objecter.MonCommand{Token: tok, Name: name, Args: args, Timeout: timeout}
	}
	defer c.explainMonWait(ctx)()
	var answer *Answer
	err := c.polls.Send(ctx, name, args, func(args map[string]string) (err error) {
		answer, err = c.command(ctx, name, args, event)
		return err
	})
	return answer, err
}

// QueryMon sends a read-only command to one monitor, such as "a", and does not retry it or try another monitor. It is
// meant for commands that each monitor serves itself, even without a quorum, such as "mon raft".
func (c *Client) QueryMon(ctx context.Context, mon, name string, args Args) (*Answer, error) {
	return c.command(ctx, name, args, func(tok core.Token, args []wire.Setting, timeout time.Duration) core.Event {
		return objecter.QueryMon{Token: tok, Mon: mon, Name: name, Args: args, Timeout: timeout}
	})
}

// PGCommand sends a command, such as "pg query", to the primary of a PG.
func (c *Client) PGCommand(ctx context.Context, pg osdmap.PGID, name string, args Args) (*Answer, error) {
	all := Args{"pg": pg.String()}
	for k, v := range args {
		all[k] = v
	}
	return c.command(ctx, name, all, func(tok core.Token, args []wire.Setting, timeout time.Duration) core.Event {
		return objecter.OSDCommand{Token: tok, PG: pg, Name: name, Args: args, Timeout: timeout}
	})
}

// OSDCommand sends a command to an OSD.
func (c *Client) OSDCommand(ctx context.Context, osd osdmap.OSDID, name string, args Args) (*Answer, error) {
	return c.command(ctx, name, args, func(tok core.Token, args []wire.Setting, timeout time.Duration) core.Event {
		return objecter.OSDCommand{Token: tok, OSD: osd, Name: name, Args: args, Timeout: timeout}
	})
}

// commandEvent returns the event for one request of a command.
type commandEvent func(core.Token, []wire.Setting, time.Duration) core.Event

// fetchPages sends a command, and then requests the remaining pages of its reply.
func (c *Client) fetchPages(ctx context.Context, f *paged.Fetch, args Args, event commandEvent) error {
	for {
		d, err := c.do(ctx, func(tok core.Token, timeout time.Duration) core.Event {
			return event(tok, f.Args(settings(args)), timeout)
		})
		if isComplete, err := f.Add(d.Body, d.Bulk, err); isComplete || err != nil {
			return err
		}
	}
}

// command sends a command, and returns its whole reply. It starts again while the reply is lost halfway, for as long as
// the client's timeout. The pauses are random and grow with the daemon's load, so that clients whose replies do not all
// fit in its cache stop evicting each other's.
func (c *Client) command(ctx context.Context, name string, args Args, event commandEvent) (*Answer, error) {
	deadline := time.Now().Add(c.cfg.Timeout)
	pause := 10 * time.Millisecond
	for {
		var f paged.Fetch
		started := time.Now()
		err := c.fetchPages(ctx, &f, args, event)
		switch {
		case err == nil:
			return &Answer{Text: f.First.Text, Epoch: f.First.Epoch, JSON: bytes.TrimSpace(f.JSON)}, nil
		case !errors.Is(err, paged.ErrGone):
			return nil, named(name, err)
		case !time.Now().Before(deadline):
			return nil, named(name, withDeadline(fmt.Errorf("%w: %w", ErrTimeout, err)))
		}
		pause = min(4*max(pause, time.Since(started)), c.cfg.Timeout/3+1)
		select {
		case <-time.After(min(rand.N(pause), time.Until(deadline))):
		case <-ctx.Done():
			return nil, named(name, &canceledError{ctx.Err(), err})
		case <-c.ended:
			return nil, named(name, ErrClosed)
		}
	}
}

// named prefixes err with the command's name, unless the message already starts with it.
func named(command string, err error) error {
	var e *wire.Error
	if errors.As(err, &e) && strings.HasPrefix(e.Text, command+":") {
		return err
	}
	return fmt.Errorf("%s: %w", command, err)
}

// settings converts command arguments to their wire form.
func settings(args Args) []wire.Setting {
	var list []wire.Setting
	for _, name := range sortedKeys(args) {
		list = append(list, wire.Setting{Name: name, Value: args[name]})
	}
	return list
}
