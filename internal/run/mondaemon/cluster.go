package mondaemon

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/disk/durable"
	"zeph/internal/net/hostaddr"
	"zeph/internal/run/daemon"
	"zeph/internal/run/moncache"
	"zeph/internal/run/realtime"
	"zeph/internal/text/shell"
)

// clusterCommand returns the command that writes a new cluster's cluster file and keys.
func clusterCommand() *cobra.Command {
	var k keyFlags
	var keys bool
	var mode string
	cmd := &cobra.Command{
		Use:   "new-cluster NAME=HOST[:PORT]...",
		Short: "Write the cluster file and keys for a new cluster",
		Long: `Write the cluster file for a new cluster: its fsid, and each monitor's addresses and store.

Each monitor listens on three consecutive ports, starting at PORT (default 7100). Monitors that share a host and
have no PORT get 7100, 7110 and so on.

All daemons and clients of the cluster must authenticate. Three keyring files are written next to the cluster file
zeph.yaml:

  zeph.mon.keyring                   only for monitor hosts: anyone who has it controls the cluster
  zeph.client.admin.keyring          for administrators; clients use it if they find it
  zeph.client.bootstrap-osd.keyring  for OSD hosts, which use it to register their own keys

With --auth none, the cluster has no keys, and admits anyone who can reach it. With --keys instead, it has keys, but
also admits clients without one.`,
		Example: "  zeph-mon new-cluster a=localhost\n" +
			"  zeph-mon new-cluster --cluster zeph.yaml a=10.0.0.1 b=10.0.0.2 c=10.0.0.3",
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			mode = cmp.Or(mode, os.Getenv(realtime.AuthVariable))
			isStrict, invalid := realtime.IsStrict(mode)
			if keys && mode == "" {
				isStrict = false
			}
			c, err := newCluster(args)
			if err = errors.Join(err, invalid); err != nil {
				return daemon.Usage(err)
			}
			c.FSID = realtime.NewFSID(isStrict)
			_, err = os.Lstat(k.Cluster)
			isNew := err != nil
			if !isNew && !k.Keep {
				return fmt.Errorf("cluster file %s: %w", k.Cluster, fs.ErrExist)
			}
			if isStrict {
				k.Settings = realtime.StrictSettings()
			} else if isNew && mode == realtime.AuthNone {
				if err := k.checkNotStrict(); err != nil {
					return err
				}
			}
			// Write the keys before the cluster file, so that an interruption cannot leave a cluster file without the
			// keys that were requested.
			asksForKeys := keys || mode == realtime.AuthCephx
			if asksForKeys || (isStrict && isNew) {
				if err := k.write(cmd.OutOrStdout()); err != nil {
					return err
				}
			}
			made, err := create(k.Cluster, c.Encode(), k.Keep)
			switch {
			case err != nil:
				return err
			case made:
				fmt.Fprintf(cmd.OutOrStdout(), "cluster %v, monitors %s, in %s\n", c.FSID, strings.Join(args, " "), k.Cluster)
				for _, m := range c.Mons {
					if err := hostaddr.CheckName(cmd.Context(), m.Control); err != nil {
						fmt.Fprintf(cmd.ErrOrStderr(), "warning: mon.%s: %v\n", m.Name, err)
					}
				}
				fmt.Fprint(cmd.OutOrStdout(), startAdvice(c, k.Cluster))
			default:
				fmt.Fprintf(cmd.OutOrStdout(), "%s already exists and was not changed\n", k.Cluster)
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.StringVar(&k.Cluster, "cluster", "zeph.yaml", "the `file` to write")
	f.BoolVar(&k.Keep, "keep", false, "keep existing files instead of failing, and add the missing ones")
	f.BoolVar(&keys, "keys", false, "generate keys, but also admit clients without one, unless --auth is cephx")
	f.StringVar(&mode, "auth", "", "`mode`: cephx requires daemons and clients to authenticate, and none does not (default cephx)")
	f.StringVar(&k.Dir, "keyring", "", "`directory` for the monitor and administrator keyrings; default: the cluster file's directory")
	return cmd
}

// startAdvice says how to start the monitors of a new cluster.
func startAdvice(c *realtime.Cluster, file string) string {
	text := "The cluster is created once all of its monitors are running. To start them by hand:\n"
	for _, m := range c.Mons {
		text += fmt.Sprintf("  at %s: zeph-mon run --mkfs --name %s --data %s --cluster %s\n",
			strings.TrimPrefix(m.Control, "tcp://"), shell.Quote(m.Name), shell.Quote("mon."+m.Name), shell.Quote(file))
	}
	return text
}

// newCluster builds a cluster from the monitors named in args.
func newCluster(args []string) (*realtime.Cluster, error) {
	args, errs := assignPorts(args)
	lines := fmt.Sprintf("fsid: %v\nmons:\n", realtime.NewUUID())
	seen := map[string]bool{}
	for _, arg := range args {
		name, at, ok := strings.Cut(arg, "=")
		m, err := moncache.At(name, at)
		switch {
		case !ok || name == "" || err != nil:
			errs = append(errs, fmt.Errorf("%q: expected NAME=HOST or NAME=HOST:PORT, such as a=10.0.0.1", arg))
		case checkName(name) != nil:
			errs = append(errs, fmt.Errorf("%q: %w", arg, checkName(name)))
		case seen[name]:
			errs = append(errs, fmt.Errorf("%q: mon.%s is named twice", arg, name))
		}
		seen[name] = true
		lines += fmt.Sprintf("  %s: {control: %q, bulk: %q, hints: %q, store: %v}\n",
			realtime.QuoteName(name), m.Control, m.Bulk, m.Hints, realtime.NewUUID())
	}
	if len(args) == 0 {
		errs = append(errs, errors.New("expected at least one monitor, such as a=10.0.0.1"))
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return realtime.ParseCluster([]byte(lines))
}

// create writes the file if it does not exist. An existing file is an error unless keep is set, in which case the file
// is left alone and made is false.
func create(file string, text []byte, keep bool) (made bool, err error) {
	err = durable.Create(file, text, 0o644)
	if errors.Is(err, fs.ErrExist) && keep {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("cluster file %s: %w", file, cause(err))
	}
	return true, nil
}

// cause strips the path from an os error, because the caller's message already names the file.
func cause(err error) error {
	if below := errors.Unwrap(err); below != nil {
		return below
	}
	return err
}
