package clustercmd

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/clustercmd/relay"
	"zeph/internal/cli/cmdline"
	"zeph/internal/disk/private"
	"zeph/internal/fault"
	"zeph/internal/net/auth"
	"zeph/internal/net/socks"
	"zeph/internal/run/realtime"
	"zeph/pkg/client"
)

// relayAddressVariable holds the address at which clients reach the relay, such as a container's published port.
const relayAddressVariable = "ZEPH_RELAY_ADDRESS"

func relayCommand(a *app.App) *cobra.Command {
	var listen string
	cfg := relay.Config{Connect: func(ctx context.Context) (*client.Client, error) {
		a.WarnOfBuffers()
		return client.Open(ctx, func(o *client.OpenOptions) {
			*o = a.Options()
			o.OnWaiting = nil // the relay is always waiting for the next map
		})
	}}
	cmd := cmdline.Verb("relay", "Let clients outside the cluster's network connect through one port", cmdline.RefuseUnknownVerb, func(cmd *cobra.Command, _ []string) error {
		if cfg.MaxConnections < 1 {
			return cmdline.Usagef(cmd, "--max-connections %d: expected at least 1", cfg.MaxConnections)
		}
		file, path, err := a.ReadCluster()
		if err != nil {
			return err
		}
		if file.Proxy != "" {
			return cmdline.WithAdvice(fmt.Errorf("relay: %s names the proxy %s, but a relay connects to the daemons directly", path, file.Proxy),
				"run it in the cluster's network, with the daemons' cluster file")
		}
		o := a.Options()
		if err := o.CheckKeyring(file); err != nil {
			return err
		}
		l, err := app.ListenHTTP(cmd, listen)
		if err != nil {
			return err
		}
		if err := a.Print(&relaying{Proxy: socks.Scheme + l.Addr().String()}); err != nil {
			return errors.Join(err, l.Close())
		}
		cfg.Cluster, cfg.Logger = file, slog.New(slog.NewTextHandler(a.Stderr, nil))
		cfg.Faults = fault.Dir(os.Getenv(fault.DirEnv))
		return relay.Run(cmd.Context(), l, cfg)
	})
	cmd.Long = `Run a SOCKS5 proxy that connects only to this cluster's monitors and to the public addresses of the
OSDs that are up. Clients use it if their cluster file has the line proxy: socks5://HOST:PORT.

The relay has no login. Anyone who can reach its port can do what they could do in the cluster's
network: what their key allows, or everything if the cluster was created with --auth none.`
	cmd.Example = "  zeph relay\n  zeph relay config --with-key 127.0.0.1:7180 >outside.yaml"
	cmd.Flags().StringVar(&listen, "listen", "127.0.0.1:7180", "`ADDRESS` to listen on; port 0 picks a free port")
	cmd.Flags().IntVar(&cfg.MaxConnections, "max-connections", 4096, "limit on open connections; a client needs up to two for each daemon")
	cmd.AddCommand(relayConfigCommand(a))
	return cmd
}

// relaying is what zeph relay prints once it is listening.
type relaying struct {
	Proxy string `json:"proxy"`
}

func (r *relaying) WriteText(w *bufio.Writer) { fmt.Fprintf(w, "relay: %s   stop: Ctrl-C\n", r.Proxy) }

func relayConfigCommand(a *app.App) *cobra.Command {
	var withKey bool
	cmd := cmdline.Verb("config [HOST:PORT]", "Print the cluster file for clients that use a relay or another SOCKS5 proxy", cobra.MaximumNArgs(1), func(cmd *cobra.Command, args []string) error {
		from, addr := "$"+relayAddressVariable, os.Getenv(relayAddressVariable)
		if len(args) == 1 {
			from, addr = "the address", args[0]
		} else if addr == "" {
			return cmdline.Usagef(cmd, "HOST:PORT is missing, and %s is not set", from)
		}
		proxy, err := socks.ParseProxy(socks.Scheme + socks.TrimScheme(addr))
		if err != nil {
			return cmdline.Usagef(cmd, "%s is invalid: expected HOST:PORT with a port from 1 to 65535, such as 127.0.0.1:7180", from)
		}
		file, _, err := a.ReadCluster()
		if err != nil {
			return err
		}
		outside := &realtime.Cluster{FSID: file.FSID, Version: file.Version, Mons: file.Mons, Proxy: proxy.String()}
		header := "# For clients that connect through the proxy. Daemons cannot use this file.\n"
		if withKey {
			if outside.Keys.Inline, err = ownKey(a, file); err != nil {
				return err
			}
			header += "# It contains a secret key, so only you should be able to read it.\n"
			private.Output(a.Stdout)
		}
		return a.Print(&clusterFileText{header + string(outside.Encode())})
	})
	cmd.Long = `Print the cluster file with a proxy line added. HOST:PORT is where clients reach the proxy, and
defaults to $` + relayAddressVariable + `. The command does not contact the cluster.

The file has no key, so you can give it to users who have their own. With --with-key, clients that
use the file connect as the client that --name selects here.`
	cmd.Example = "  zeph relay config 127.0.0.1:7180 >outside.yaml\n  zeph --name client.app relay config --with-key 127.0.0.1:7180 >app.yaml"
	cmd.Flags().BoolVar(&withKey, "with-key", false, "include the client's secret key")
	return cmd
}

// clusterFileText is a cluster file as a command's result.
type clusterFileText struct {
	Text string `json:"cluster_file"`
}

func (c *clusterFileText) WriteText(w *bufio.Writer) { w.WriteString(c.Text) }

// ownKey returns the key of the client that this command would connect as.
func ownKey(a *app.App, file *realtime.Cluster) (*auth.Entry, error) {
	o := a.Options()
	o.Name = cmp.Or(o.Name, file.Keys.OnlyClient())
	e, err := file.Keys.FindComplete(o.Entity())
	if err != nil {
		return nil, cmdline.WithAdvice(fmt.Errorf("relay config --with-key: %w", err), "select a keyring with --keyring; a cluster without keys needs no --with-key")
	}
	if len(e.Ticket) > 0 {
		return nil, cmdline.WithAdvice(fmt.Errorf("relay config --with-key: the key of %s is from a login, and expires", e.Name), "omit --with-key, and log in through the proxy")
	}
	return &auth.Entry{Name: e.Name, Key: e.Key, Cluster: e.Cluster}, nil
}
