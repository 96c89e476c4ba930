package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"zeph/internal/oldmon"
	"zeph/pkg/core"
	"zeph/pkg/objecter"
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
	if strings.HasPrefix(name, "snap ") && oldmon.IsMissing(err, oldmon.Command) {
		err = fmt.Errorf("%w; snapshots need monitors and OSDs newer than release 0.2", err)
	}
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

// command sends a command. A large reply is split into parts, so the command is resent with an increasing offset until
// all parts have been received.
func (c *Client) command(ctx context.Context, name string, args Args,
	event func(core.Token, []wire.Setting, time.Duration) core.Event) (*Answer, error) {
	var all *Answer
	for {
		d, err := c.do(ctx, func(tok core.Token, timeout time.Duration) core.Event {
			return event(tok, settings(args, all), timeout)
		})
		if err != nil {
			return nil, named(name, err)
		}
		reply := d.Body.(*wire.CommandReply)
		if all == nil {
			all = &Answer{Text: reply.Text, Epoch: reply.Epoch}
		}
		all.JSON = append(all.JSON, d.Bulk...)
		if uint64(len(all.JSON)) >= reply.Size || len(d.Bulk) == 0 {
			all.JSON = bytes.TrimSpace(all.JSON)
			return all, nil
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

// settings converts command arguments to their wire form. received is the part of a multi-part reply that has arrived
// so far, or nil for the first request. If it is set, settings adds the offset of the next part.
func settings(args Args, received *Answer) []wire.Setting {
	var list []wire.Setting
	for _, name := range sortedKeys(args) {
		list = append(list, wire.Setting{Name: name, Value: args[name]})
	}
	if received != nil {
		list = append(list, wire.Setting{Name: "offset", Value: strconv.Itoa(len(received.JSON))})
	}
	return list
}
