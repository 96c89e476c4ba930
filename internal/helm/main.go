// Package helm implements zeph-kube, which runs in the hooks, init containers and probes of the Helm chart in
// deploy/helm/zeph.
//
//	all-ready   hook before an upgrade: rejects it if a monitor or OSD is not ready
//	prepare     hook before an install, upgrade or rollback: creates the keys, and drains and removes surplus OSDs
//	init-osd    init container of an OSD: finds its CRUSH location, and replaces a lost volume
//	caught-up   startup probe of an OSD
//	in-quorum   readiness probe of a monitor
//	await-osds  init container of a gateway
//	finish      hook after an install, upgrade or rollback: waits for new OSDs, and sets the failure domain
//	idle        main process of the toolbox, because the image has no sleep command
//
// The pod NAME-osd-N runs osd.N, and the pod NAME-mon-N runs mon.N. Every command derives its work from the current
// state of Kubernetes and the cluster, so it can be interrupted and run again.
//
// The chart passes new flags as environment variables, which an older image ignores: an upgrade that reuses its
// values keeps the old image.
package helm

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/net/monpoll"
	"zeph/internal/run/daemon"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Main runs the command with this process's arguments and returns the exit code.
func Main() int {
	root := &cobra.Command{Use: "zeph-kube", Short: "The steps that Zeph's Helm chart runs in pods", RunE: daemon.OneOf}
	idle := command("idle", "Wait for a signal", func(ctx context.Context, _ *slog.Logger) error {
		<-ctx.Done()
		return nil
	})
	root.AddCommand(allReadyCommand(), prepareCommand(), initCommand(), caughtUpCommand(), inQuorumCommand(),
		awaitCommand(), finishCommand(), idle)
	return daemon.Main(root)
}

// command returns a subcommand that runs work.
func command(name, short string, work func(context.Context, *slog.Logger) error) *cobra.Command {
	return &cobra.Command{
		Use: name, Short: short, Args: daemon.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return work(cmd.Context(), slog.New(slog.NewTextHandler(cmd.ErrOrStderr(), nil)))
		},
	}
}

// require marks flags as mandatory.
func require(cmd *cobra.Command, flags ...string) *cobra.Command {
	for _, name := range flags {
		if err := cmd.MarkFlagRequired(name); err != nil {
			panic(err)
		}
	}
	return cmd
}

func prepareCommand() *cobra.Command {
	var r release
	cmd := command("prepare", "Create the cluster's keys, and drain and remove surplus OSDs",
		func(ctx context.Context, log *slog.Logger) (err error) {
			if r.api, err = inCluster(); err != nil {
				return err
			}
			r.log, r.open = log, client.Open
			return r.withUninstallAdvice(ctx, r.prepare(ctx))
		})
	cmd.Flags().StringVar(&r.name, "prefix", "", "`prefix` of the names of the release's objects")
	cmd.Flags().StringVar(&r.helmName, "helm-release", "", "`name` of the Helm release")
	cmd.Flags().IntVar(&r.mons, "mons", 0, "`number` of monitors")
	cmd.Flags().IntVar(&r.osds, "osds", 0, "`number` of OSDs")
	cmd.Flags().BoolVar(&r.zones, "zones", false, "the failure domain is the zone")
	return require(cmd, "prefix", "mons", "osds")
}

func initCommand() *cobra.Command {
	var p osdPod
	cmd := command("init-osd", "Prepare the cluster for the OSD of this pod, and write the OSD's options",
		func(ctx context.Context, log *slog.Logger) error {
			if p.node != "" {
				a, err := inCluster()
				if err != nil {
					return err
				}
				if p.zone, err = a.zoneOf(ctx, p.node); err != nil {
					return err
				}
			}
			return withCluster(ctx, log, func(c app.Commander) error { return p.init(ctx, c, log) })
		})
	f := cmd.Flags()
	f.Int32Var((*int32)(&p.id), "id", 0, "the OSD's `id`")
	f.StringVar(&p.data, "data", "", "the OSD's data `directory`")
	f.StringVar(&p.host, "host", "", "`name` of the OSD's CRUSH host")
	f.StringVar(&p.node, "node", "", "`name` of the node whose zone becomes the CRUSH zone; default: no zone")
	f.BoolVar(&p.alone, "alone", false, "no other OSD can run on this host")
	f.StringVar(&p.out, "out", "", "`file` to write, for zeph-osd run --config")
	return require(cmd, "id", "data", "host", "out")
}

// probeTimeout is shorter than the probe's timeout in the chart, so that the probe can report its error in the pod's
// events before it is killed.
const probeTimeout = 8 * time.Second

// probe returns a command that connects with the key of the pod's daemon, and runs check. The second argument of check
// pings the daemon at an address.
func probe(name, short string, check func(context.Context, app.Commander, func(addr string) error) error) *cobra.Command {
	var d daemon.Common
	cmd := command(name, short, func(ctx context.Context, _ *slog.Logger) error {
		ctx, cancel := context.WithTimeout(ctx, probeTimeout)
		defer cancel()
		if err := d.Complete(nil); err != nil {
			return daemon.Usage(err)
		}
		if _, err := os.Stat(d.KeyringPath()); err != nil { // connecting now would log an authentication failure
			return fmt.Errorf("the daemon has no key yet: %w", err)
		}
		file, err := d.ReadCluster()
		if err != nil {
			return err
		}
		c, err := d.ConnectAsDaemon(ctx, file, "probe")
		if err != nil {
			return err
		}
		defer c.Close()
		return check(ctx, app.ClusterConnection{Client: c}, func(addr string) error {
			_, _, err := d.AskAt(ctx, addr, wire.TypePing, &wire.Ping{}, &wire.Pong{})
			return err
		})
	})
	d.Flags(cmd.Flags())
	return cmd
}

func caughtUpCommand() *cobra.Command {
	var id int32
	cmd := probe("caught-up", "Exit with status 0 if the OSD is up and has recovered the writes that it missed",
		func(ctx context.Context, c app.Commander, ping func(string) error) error {
			return caughtUp(ctx, c, osdmap.OSDID(id), ping)
		})
	cmd.Flags().Int32Var(&id, "id", 0, "the OSD's `id`")
	return require(cmd, "id")
}

func inQuorumCommand() *cobra.Command {
	var name string
	cmd := probe("in-quorum", "Exit with status 0 if the monitor is in a quorum",
		func(ctx context.Context, c app.Commander, ping func(string) error) error {
			return inQuorum(monpoll.Watching(ctx), c, name, ping)
		})
	cmd.Flags().StringVar(&name, "name", "", "the monitor's `name`")
	return require(cmd, "name")
}

// readyWait is how long all-ready waits for pods that are still starting.
const readyWait = time.Minute

func allReadyCommand() *cobra.Command {
	var r release
	var waiver string
	cmd := command("all-ready", "Exit with status 0 if the pods of all monitors and OSDs are ready",
		func(ctx context.Context, log *slog.Logger) (err error) {
			if r.api, err = inCluster(); err != nil {
				return err
			}
			end := time.Now().Add(readyWait)
			return await(ctx, log, func() error {
				err := r.checkReady(ctx)
				if err != nil && time.Now().After(end) {
					return permanent{fmt.Errorf("%w; to skip this check once, add --set allowUnready=%s", err, waiver)}
				}
				return err
			})
		})
	cmd.Flags().StringVar(&r.name, "prefix", "", "`prefix` of the names of the release's objects")
	cmd.Flags().IntVar(&r.osds, "osds", 0, "`number` of OSDs after the upgrade")
	cmd.Flags().StringVar(&waiver, "waiver", "true", "`value` of allowUnready that would skip this check")
	return require(cmd, "prefix", "osds")
}

func awaitCommand() *cobra.Command {
	var osds int
	cmd := command("await-osds", "Wait until enough OSDs are up", func(ctx context.Context, log *slog.Logger) error {
		return withCluster(ctx, log, func(c app.Commander) error {
			return awaitState(ctx, log, func(ctx context.Context) error { return checkUp(ctx, c, osds) })
		})
	})
	cmd.Flags().IntVar(&osds, "osds", 0, "`number` of OSDs")
	return require(cmd, "osds")
}

func finishCommand() *cobra.Command {
	var g goal
	cmd := command("finish", "Set the failure domain of the default rule, and optionally wait for HEALTH_OK",
		func(ctx context.Context, log *slog.Logger) error {
			return withCluster(ctx, log, func(c app.Commander) error { return g.reach(ctx, c, log) })
		})
	f := cmd.Flags()
	f.IntVar(&g.osds, "osds", 0, "`number` of OSDs")
	f.BoolVar(&g.zones, "zones", false, "put replicas in different zones instead of on different hosts")
	f.BoolVar(&g.healthy, "healthy", false, "wait for HEALTH_OK")
	f.BoolVar(&g.joined, "joined", false, "wait until every OSD has joined the cluster")
	f.StringVar(&g.pool, "pool", "", "with --healthy, also wait for this `pool` to be created")
	return require(cmd, "osds")
}

// openFunc is the type of client.Open, which tests replace.
type openFunc func(context.Context, ...func(*client.OpenOptions)) (*client.Client, error)

// requestTimeout is short because every request is retried, and a failed attempt logs its reason.
const requestTimeout = 10 * time.Second

// connect opens a client, and waits for the monitors if necessary.
func connect(ctx context.Context, log *slog.Logger, open openFunc, o client.OpenOptions) (app.Commander, error) {
	o.Timeout, o.Software = requestTimeout, daemon.Software("zeph-kube")
	var c *client.Client
	err := await(ctx, log, func() (err error) {
		c, err = open(ctx, func(to *client.OpenOptions) { *to = o })
		return err
	})
	return app.ClusterConnection{Client: c}, err
}

// withCluster calls work with a client that uses the cluster file and keyring named by the environment.
func withCluster(ctx context.Context, log *slog.Logger, work func(app.Commander) error) error {
	c, err := connect(ctx, log, client.Open, client.OpenOptions{})
	if err != nil {
		return err
	}
	defer c.Close()
	return work(c)
}

// permanent marks an error that await does not retry.
type permanent struct{ error }

// retryPause is the time between the attempts of await. Tests shorten it.
var retryPause = time.Second

// await repeats try until it succeeds, and logs each new error. It has no time limit: Helm and the operator decide how
// long to wait.
func await(ctx context.Context, log *slog.Logger, try func() error) error {
	for last := ""; ; {
		err := try()
		if err == nil || errors.As(err, new(permanent)) {
			return err
		}
		if err.Error() != last {
			last = err.Error()
			log.Info("waiting", "why", last)
		}
		select {
		case <-ctx.Done():
			return errors.Join(ctx.Err(), err)
		case <-time.After(retryPause):
		}
	}
}

// awaitState is await for a check that only queries the monitors. It needs a read barrier only to confirm its success.
func awaitState(ctx context.Context, log *slog.Logger, check func(context.Context) error) error {
	return await(ctx, log, func() (err error) {
		monpoll.Confirm(ctx, func(ctx context.Context) bool {
			err = check(ctx)
			return err == nil
		})
		return err
	})
}

// change sends a command to the monitors, and logs their reply.
func change(ctx context.Context, c app.Commander, log *slog.Logger, name string, args app.Arguments) error {
	_, text, err := c.MonCommand(ctx, name, args)
	if err == nil {
		log.Info(text)
	}
	return err
}
