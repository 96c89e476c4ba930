package clustercmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/render"
	"zeph/internal/net/auth"
	"zeph/internal/net/clienttransport"
	"zeph/internal/net/messenger/zmq"
	"zeph/internal/net/socks"
	"zeph/internal/run/moncache"
	"zeph/internal/run/realtime"
	"zeph/internal/text/textfile"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

func monRefreshCommand(a *app.App) *cobra.Command {
	var from string
	cmd := cmdline.Verb("refresh", "Update the cluster file with the current monitors", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		seed, err := moncache.At("", strings.TrimPrefix(from, "tcp://"))
		if err != nil && cmd.Flags().Changed("from") {
			return cmdline.Usagef(cmd, "--from %q: %w", from, err)
		}
		file, path, err := a.ReadCluster()
		if err != nil {
			return err
		}
		current, err := currentMonitors(cmd.Context(), a, *file, seed)
		if err != nil {
			return err
		}
		changed, verb := !slices.Equal(file.Mons, current.Mons), "already"
		if changed {
			current.Proxy, current.Keys = file.Proxy, file.Keys
			if err := rewriteClusterFile(path, current); err != nil {
				return err
			}
			verb = "now"
		}
		return a.PrintSummary(app.Summary{
			JSON: map[string]any{"file": path, "changed": changed, "version": current.Version, "mons": monNames(current.Mons)},
			Line: fmt.Sprintf("%s %s lists %s", render.OneLine(path), verb, joinMonNames(current.Mons)),
		})
	})
	cmd.Long = `Replace the monitors in the cluster file with the current ones. The file is replaced atomically, and
keeps its owner, its mode and the comments at its top.

If none of the file's monitors is left, name any current monitor with --from. That monitor must belong
to the same cluster, and must authenticate if you have a key.`
	cmd.Flags().StringVar(&from, "from", "", "ask the monitor at `HOST[:PORT]` (default port 7100)")
	return cmd
}

// currentMonitors asks the cluster for its monitors. If seed has an address, that monitor is asked first.
func currentMonitors(ctx context.Context, a *app.App, file realtime.Cluster, seed realtime.ClusterMon) (*realtime.Cluster, error) {
	ctx, cancel := a.WithTimeout(ctx)
	defer cancel()
	if seed.Control != "" {
		transport, err := clienttransport.New("", zmq.Settings{})
		if err == nil {
			transport, err = socks.Route(transport, file.Proxy)
		}
		if err != nil {
			return nil, err
		}
		if seed.Name, err = moncache.Identify(ctx, transport, file.FSID, seed.Control); err != nil {
			return nil, cmdline.WithAdvice(fmt.Errorf("mon refresh: %s: %w", seed.Control, err), "--from must name a running monitor of cluster %v", file.FSID)
		}
		file.Mons = moncache.Merge([]realtime.ClusterMon{seed}, file.Mons)
	}
	c, err := client.Open(ctx, func(o *client.OpenOptions) {
		*o = a.Options()
		o.Cluster = &file
		useDaemonKey(o)
	})
	if open, ok := err.(*client.OpenError); ok && !client.WantsKey(err) {
		err = cmdline.WithAdvice(open.Err, "if all of these monitors were replaced, name a current one: zeph mon refresh --from HOST")
	}
	if err != nil {
		return nil, err
	}
	defer c.Close()
	list, err := app.Ask[status.MonList](ctx, app.ClusterConnection{Client: c}, "mon dump", nil)
	// An entity that is not allowed to list the monitors, such as client.bootstrap-osd, still receives the monmap along
	// with the osdmap.
	if sent := c.Cluster(); errors.Is(err, wire.NoAccess) && sent != &file && sent.Version >= file.Version {
		return sent, nil
	}
	if err != nil {
		return nil, err
	}
	return moncache.ClusterOf(list)
}

// useDaemonKey falls back to the client.bootstrap-osd key, or failing that to the monitors' keyring, when the user has
// not specified a key and no client.admin key is available.
func useDaemonKey(o *client.OpenOptions) {
	keys := &o.Cluster.Keys
	if _, err := keys.Find(auth.AdminName); err == nil || o.Name != "" || o.KeyFile != "" || keys.Path != "" || keys.Inline != nil {
		return
	}
	if _, err := keys.Find(auth.BootstrapName); err == nil {
		o.Name = auth.BootstrapName
	} else if _, err := keys.Find(auth.MonName); err == nil {
		keys.Path = keys.Files(auth.MonName)[0]
	}
}

// rewriteClusterFile replaces the contents of a cluster file, except for the comment lines at its top.
func rewriteClusterFile(path string, c *realtime.Cluster) error {
	old, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var text []byte
	for line := range bytes.Lines(textfile.Decode(old)) {
		if !bytes.HasPrefix(line, []byte("#")) {
			break
		}
		if !bytes.HasPrefix(line, []byte(monFileHeader)) {
			text = append(append(text, bytes.TrimRight(line, "\r\n")...), '\n')
		}
	}
	return localfile.Write(path, append(text, c.Encode()...))
}

// monFileHeader starts the comment that zeph mon file prints.
const monFileHeader = "# Monitors of monmap version"

// strandCheckTimeout limits the wait for the list of monitors, which is only needed for a warning.
const strandCheckTimeout = 5 * time.Second

// warnOfStranding warns if removing the named monitor would leave a cluster file with no valid monitors, because
// clients using that file could no longer connect. It checks the current cluster file, and also outdated ones that this
// user has used before, because other hosts probably still have copies of them.
func warnOfStranding(ctx context.Context, a *app.App, name string) {
	file, _, err := a.ReadCluster()
	if err != nil {
		return // skip the warning: the removal command itself will report connection errors
	}
	ctx, cancel := context.WithTimeout(ctx, min(a.Timeout, strandCheckTimeout))
	defer cancel()
	current, err := currentMonitors(ctx, a, *file, realtime.ClusterMon{})
	if err != nil || len(current.Mons) < 2 {
		return
	}
	for _, old := range append([][]realtime.ClusterMon{file.Mons}, moncache.OldFiles(file.FSID)...) {
		left := slices.DeleteFunc(slices.Clone(current.Mons), func(m realtime.ClusterMon) bool {
			return !slices.ContainsFunc(old, func(o realtime.ClusterMon) bool { return o.Control == m.Control })
		})
		if len(left) == 1 && left[0].Name == name {
			a.Warn("mon.%s is the last monitor left from cluster files that list %s. Without it, a client or OSD that "+
				"has only such a file cannot find the cluster.\n"+
				"  on each host that has one, run: zeph mon refresh (after the removal, add --from HOST)", render.Plain(name), joinMonNames(old))
			return
		}
	}
}

func monNames(mons []realtime.ClusterMon) (names []string) {
	for _, m := range mons {
		names = append(names, m.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func joinMonNames(mons []realtime.ClusterMon) string {
	return render.Plain("mon." + strings.Join(monNames(mons), ", mon."))
}
