package daemon

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/net/messenger"
	"zeph/internal/run/realtime"
	"zeph/internal/text/units"
	"zeph/pkg/wire"
)

// CheckCommand returns the command that asks a running daemon whether it is healthy. Containers use
// it as their health check. endpoint is the name of the daemon's control endpoint.
func CheckCommand(endpoint string) *cobra.Command {
	c, most := new(Common), time.Duration(0)
	cmd := &cobra.Command{
		Use:   "check",
		Short: "Check whether the daemon that uses the data directory is healthy; exit code 0 means yes",
		Long: `Check whether the daemon that uses the data directory is healthy; exit code 0 means yes.

A daemon is healthy if it responds, and neither its event loop nor its disk has been stuck for longer than --most.`,
		Args: NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := c.Complete(nil); err != nil {
				return Usage(err)
			}
			text, err := c.check(cmd.Context(), endpoint, most)
			if err == nil {
				fmt.Fprintln(cmd.OutOrStdout(), text)
			}
			return err
		},
	}
	c.Flags(cmd.Flags())
	cmd.Flags().DurationVar(&most, "most", 5*time.Second, "maximum `time` for a reply, an event loop iteration or a commit")
	flag := cmd.Flags().Lookup("most")
	flag.Value = units.DurationFlag{Flag: flag.Value}
	return cmd
}

// check pings the daemon on one of its endpoints.
func (c *Common) check(ctx context.Context, endpoint string, most time.Duration) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, most)
	defer cancel()
	var pong wire.Pong
	entity, _, err := c.Ask(ctx, endpoint, wire.TypePing, &wire.Ping{}, &pong)
	if errors.Is(err, context.DeadlineExceeded) {
		return "", fmt.Errorf("no answer from %s within %v: %w", endpoint, most, err)
	}
	if err != nil {
		return "", err
	}
	turn, commit := time.Duration(pong.Turn)*time.Microsecond, time.Duration(pong.Commit)*time.Microsecond
	switch {
	case turn > most:
		return "", fmt.Errorf("%v responds, but its event loop has been stuck for %v", entity, turn)
	case commit > most:
		return "", fmt.Errorf("%v responds, but its disk has not finished a commit for %v", entity, commit)
	}
	return fmt.Sprintf("%v is healthy", entity), nil
}

// Ask sends a request to the daemon that is using the data directory, on the endpoint with the given name, and parses
// the response into reply. It returns the responding entity and the response's bulk payload.
func (c *Common) Ask(ctx context.Context, endpoint string, typ wire.Type, body, reply any) (wire.Entity, []byte, error) {
	addrs, err := c.announced()
	if err != nil {
		return wire.Entity{}, nil, err
	}
	entity, bulk, err := c.AskAt(ctx, addrs[endpoint], typ, body, reply)
	if err != nil {
		err = fmt.Errorf("%s at %s: %w", endpoint, addrs[endpoint], err)
	}
	return entity, bulk, err
}

// AskAt is like Ask, but sends the request to any daemon in the cluster, given the address of its control endpoint.
func (c *Common) AskAt(ctx context.Context, addr string, typ wire.Type, body, reply any) (wire.Entity, []byte, error) {
	cluster, err := c.ReadCluster()
	if err != nil {
		return wire.Entity{}, nil, err
	}
	transport, err := c.Transport()
	if err != nil {
		return wire.Entity{}, nil, err
	}
	self, err := wire.ParseEntity("client.check")
	if err != nil {
		return wire.Entity{}, nil, err
	}
	m, err := messenger.New(messenger.Config{
		Entity: self, GID: wire.GID(realtime.NewSeed()), FSID: cluster.FSID, Transport: transport, Software: Software("zeph"),
	})
	if err != nil {
		return wire.Entity{}, nil, err
	}
	defer m.Close(ctx)
	link := m.Link(messenger.Peer{Addrs: map[string]string{wire.Control.String(): addr}}, wire.Control)
	answer, err := link.Call(ctx, &messenger.Message{Header: wire.Header{Type: typ}, Body: wire.AppendBody(nil, body), Expect: maxAnswer})
	if err != nil {
		return wire.Entity{}, nil, err
	}
	defer answer.Release()
	return answer.Entity, bytes.Clone(answer.Bulk), answer.Parse(reply)
}

// maxAnswer is the maximum size in bytes of the bulk payload of a reply to Ask.
const maxAnswer = wire.MaxControlFrame - 16<<10

// announced returns the daemon's endpoints by name, as written by Announce.
func (c *Common) announced() (map[string]string, error) {
	file := filepath.Join(c.Data, "addrs.json")
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("directory %s: no daemon has used it yet", c.Data)
	}
	if err != nil {
		return nil, err
	}
	var addrs map[string]string
	if err := json.Unmarshal(text, &addrs); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return addrs, nil
}
