package app

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/osdmap"
)

// Commander sends commands to a cluster. A reply contains JSON, human-readable text, or both.
type Commander interface {
	// MonCommand sends a command to any monitor.
	MonCommand(ctx context.Context, name string, args map[string]string) ([]byte, string, error)
	// PGCommand sends a command to a PG's primary.
	PGCommand(ctx context.Context, pg, name string, args map[string]string) ([]byte, string, error)
	OSDCommand(ctx context.Context, osd osdmap.OSDID, name string) ([]byte, error)

	// Map returns the newest osdmap, including its CRUSH map.
	Map(ctx context.Context) (*osdmap.Map, error)
	MapAt(ctx context.Context, epoch osdmap.Epoch) (*osdmap.Map, error)               // see client.Client.MapAt
	Maps(ctx context.Context, first, last osdmap.Epoch) iter.Seq2[*osdmap.Map, error] // see client.Client.Maps

	Close() error
}

// Dial connects to the cluster selected by the flags or the environment, or else to the running lab.
func (a *App) Dial(ctx context.Context) (Commander, error) {
	return a.Connect(ctx, a)
}

// Arguments holds a command's arguments by name. An empty value means that the argument was not given.
type Arguments map[string]string

// Given returns the arguments that have a value.
func (args Arguments) Given() map[string]string {
	given := make(map[string]string, len(args))
	for name, value := range args {
		if value != "" {
			given[name] = value
		}
	}
	return given
}

// With sets an argument and returns args.
func (args Arguments) With(name, value string) Arguments {
	args[name] = value
	return args
}

// BoolArg encodes a boolean flag as a command argument.
func BoolArg(set bool) string {
	if set {
		return "true"
	}
	return ""
}

// Answer is the cluster's reply to a command. JSON and YAML output are generated from Raw, and text output is printed
// by Show.
type Answer struct {
	Raw  json.RawMessage
	Show func(w *bufio.Writer)
}

func (a Answer) MarshalJSON() ([]byte, error) { return a.Raw, nil }
func (a Answer) WriteText(w *bufio.Writer)    { a.Show(w) }

// NewAnswer parses a reply into value and returns a result whose text form is printed by show.
func NewAnswer[T any](raw []byte, show func(w *bufio.Writer, value *T), value *T) (render.Result, error) {
	if err := UnmarshalAnswer(raw, value); err != nil {
		return nil, err
	}
	return Answer{raw, func(w *bufio.Writer) { show(w, value) }}, nil
}

// UnmarshalAnswer parses a JSON reply into value.
func UnmarshalAnswer(raw []byte, value any) error {
	if err := json.Unmarshal(raw, value); err != nil {
		return fmt.Errorf("unexpected reply; the cluster may be running a different version: %w", err)
	}
	return nil
}

// Ask sends a command to the monitors and parses the reply.
func Ask[T any](ctx context.Context, c Commander, name string, args Arguments) (*T, error) {
	raw, _, err := c.MonCommand(ctx, name, args.Given())
	if err != nil {
		return nil, err
	}
	value := new(T)
	return value, UnmarshalAnswer(raw, value)
}

// RunQuery returns a cobra run function that queries the monitors and prints the reply. With --watch, the query is
// repeated.
func RunQuery[T any](a *App, name string, args func(given []string) (Arguments, error), show func(w *bufio.Writer, value *T)) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, given []string) error {
		var asked Arguments
		if args != nil {
			var err error
			if asked, err = args(given); err != nil {
				return cmdline.Usagef(cmd, "%w", err)
			}
		}
		return a.PrintFromCluster(cmd, func(ctx context.Context, c Commander) (render.Result, error) {
			raw, _, err := c.MonCommand(ctx, name, asked.Given())
			if err != nil {
				return nil, err
			}
			return NewAnswer(raw, show, new(T))
		})
	}
}

// RunChange sends a mutating command to the monitors and prints the outcome.
func (a *App) RunChange(cmd *cobra.Command, name string, args Arguments) error {
	return a.WithCluster(cmd, func(_ context.Context, c Commander) error {
		raw, text, err := a.Change(cmd.Context(), c, name, args)
		if err != nil {
			return err
		}
		return a.PrintDone(raw, text)
	})
}

// WithTimeout returns a context for one request to the cluster. It expires a second after --timeout, so that the client
// library times out first and its error can say what the request was waiting for.
func (a *App) WithTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, a.Timeout+time.Second)
}

// WithCluster connects to the cluster, calls work, and disconnects.
func (a *App) WithCluster(cmd *cobra.Command, work func(context.Context, Commander) error) error {
	ctx, cancel := a.WithTimeout(cmd.Context())
	defer cancel()
	c, err := a.Dial(ctx)
	if err != nil {
		return err
	}
	return errors.Join(work(ctx, c), c.Close())
}
