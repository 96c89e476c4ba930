package mondaemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/internal/disk/durable"
	"zeph/internal/run/consensus"
	"zeph/internal/run/daemon"
	"zeph/internal/run/realtime"
	"zeph/internal/run/salvage"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

func recoverCommand() *cobra.Command {
	r := new(recovery)
	cmd := &cobra.Command{
		Use:   "recover [--backup FILE] [--from-osds OSD...]",
		Short: "Continue with a single monitor after most or all monitors are permanently lost",
		Long: `Continue with a single monitor after so many monitors are permanently lost that there can be no quorum.

Stop every monitor first: recover does not run while another monitor is responding. Choose one directory, from the
monitor that was most recently up to date. Recover the directory, start the monitor, remove the others with
zeph mon rm, and add new monitors with zeph-mon run --mkfs. Never start any of the others from its old directory,
because together they would form a second cluster.

The monitor serves once most OSDs have confirmed that it missed no map. If it did, health reports MON_OLD_STATE, and
the directory has to be recovered again with --from-osds.

With --from-osds, the maps, pools, rules and settings come from the OSDs. Use it when all monitors are lost, or
when their directories come from an old backup. It creates the monitor's directory if necessary. List as many OSD
directories as possible, or files that zeph-osd export-maps wrote on other hosts. The OSDs can keep running,
unless the cluster requires authentication.

With --backup, the client keys, cluster log, maps and settings come from a file written by zeph mon backup. It
creates the monitor's directory, which must not exist yet. If the maps have changed since the backup, add
--from-osds to take the newer maps from the OSDs. Otherwise health reports MON_OLD_STATE, and the directory has to
be recovered again with --from-osds. Keys return to their state in the backup, so removed keys work again, and
newer OSDs must register new keys. The report names those OSDs.

Without --yes, the command only reports what it would do.`,
		Example: `  zeph-mon recover --name a --data /var/lib/zeph/mon.a --cluster zeph.yaml --yes
  zeph-mon recover --from-osds --name a --data /var/lib/zeph/mon.a --cluster zeph.yaml /var/lib/zeph/osd.* host2/*.maps`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := r.check(args); err != nil {
				return err
			}
			return r.run(cmd.Context(), cmd.OutOrStdout(), args)
		},
	}
	r.flags(cmd.Flags())
	cmd.Flags().BoolVar(&r.fromOSDs, "from-osds", false, "take the maps and settings from the named OSDs")
	cmd.Flags().StringVar(&r.backup, "backup", "", "take keys, cluster log, maps and settings from a `file` written by zeph mon backup")
	cmd.Flags().BoolVar(&r.yes, "yes", false, "perform the recovery instead of only reporting it")
	cmd.Flags().StringVarP(&r.output, "output", "o", "text", "`format` of the report: text, json")
	return cmd
}

// recovery is one invocation of zeph-mon recover, with its settings.
type recovery struct {
	settings
	fromOSDs, yes bool
	backup        string // path of a backup written by "zeph mon backup"; empty if none was given
	output        string
}

// check returns an error that lists every problem with the command line.
func (r *recovery) check(args []string) error {
	errs := []error{r.validate()}
	switch {
	case r.fromOSDs && len(args) == 0:
		errs = append(errs, errors.New("--from-osds: expected OSD directories, or files from zeph-osd export-maps"))
	case !r.fromOSDs && len(args) > 0:
		errs = append(errs, fmt.Errorf("unexpected argument %q: OSDs are read only with --from-osds", args[0]))
	}
	if r.output != "text" && r.output != "json" {
		errs = append(errs, fmt.Errorf("--output %q: expected text or json", r.output))
	}
	return daemon.Usage(errors.Join(errs...))
}

func (r *recovery) run(ctx context.Context, out io.Writer, args []string) error {
	m, cluster, err := r.mine()
	if err != nil {
		return err
	}
	report := &report{Mon: r.name, FSID: cluster.FSID.String()}
	plan := &mon.Recovery{Time: osdmap.UnixMilli(time.Now().UnixMilli())}
	if r.fromOSDs {
		if plan.OSDs, err = r.readOSDs(ctx, cluster, args); err != nil {
			return fmt.Errorf("recover mon.%s: %w", r.name, err)
		}
		report.rebuilt(plan.OSDs)
	}
	if r.backup != "" {
		if plan.Backup, err = r.readBackup(cluster); err != nil {
			return fmt.Errorf("recover mon.%s: %s: %w", r.name, r.backup, err)
		}
		report.Backup, report.Keys = plan.Backup.Epoch(), plan.Keys(nil)
	}
	if report.Keys == nil && (r.fromOSDs || r.backup != "") {
		if plan.Auth, err = r.remainingKeys(); err != nil {
			return fmt.Errorf("recover mon.%s: %w", r.name, err)
		}
		report.KeysLost = plan.Auth != nil
	}
	if !r.yes {
		if r.fromOSDs || r.backup != "" {
			if err := report.write(out, r.output); err != nil {
				return err
			}
		}
		return errors.New("recover: nothing was done: recovering loses what only other monitors know; see zeph-mon recover --help, and use --yes to recover")
	}
	if err := r.othersStopped(ctx, cluster); err != nil {
		return err
	}
	id, err := r.identity(m, cluster)
	if err != nil {
		return err
	}
	plan.Mon = mon.Mon{Name: r.name, Store: id.store, Control: m.Control, Bulk: m.Bulk, Hints: m.Hints}
	me := core.Member{Name: r.name, ID: consensus.MemberID(r.name, id.store.String()), Addr: m.Control, Voter: true}
	done, err := consensus.Recover(r.Data, r.name, id.store.String(), mon.Machine(), []core.Member{me}, func(found *consensus.Recovery, s core.State) (core.State, error) {
		plan.Without = others(found, cluster, plan, me.ID)
		if err := noteRemoved(r.Data, plan.Without); err != nil {
			return nil, err
		}
		report.Keys = plan.Keys(s.(*mon.State))
		next, err := mon.Recover(s, plan)
		if err == nil {
			report.recovered(next.(*mon.State), plan.Without)
		}
		return next, err
	})
	if errors.Is(err, consensus.ErrDamaged) && r.fromOSDs {
		return fmt.Errorf("%w; move the directory away: recover then creates a new one, and only the cluster log is lost", err)
	}
	if err != nil {
		return err
	}
	if err := id.write(r.Data); err != nil {
		return err
	}
	report.log = done
	return report.write(out, r.output)
}

// remainingKeys returns the keys in the monitors' keyring if they are all that is left, because the OSDs store none. It
// returns nil if the cluster has no keys, or if the monitor's old directory has all of them.
func (r *recovery) remainingKeys() (*mon.Auth, error) {
	if _, err := os.Stat(filepath.Join(r.Data, identityName)); err == nil {
		return nil, nil
	}
	from, ring, err := r.findKeyring()
	if from == "" {
		return nil, err
	}
	keys, _ := coreKeys(ring)
	return keys, keys.Validate()
}

// othersStopped returns an error if another monitor is still running, because it would keep serving independently of
// the recovered monitor (split brain).
func (r *recovery) othersStopped(ctx context.Context, cluster *realtime.Cluster) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	mons := r.WithKnownMonitors(cluster).Mons
	errs := make([]error, len(mons))
	var asking sync.WaitGroup
	for i, m := range mons {
		if m.Name == r.name {
			continue
		}
		asking.Go(func() {
			who, _, err := r.AskAt(ctx, m.Control, wire.TypePing, &wire.Ping{}, &wire.Pong{})
			if err == nil {
				errs[i] = fmt.Errorf("recover mon.%s: %v is still running at %s: stop all other monitors first, or there would be two clusters", r.name, who, m.Control)
			}
		})
	}
	asking.Wait()
	return errors.Join(errs...)
}

// readBackup reads the monitor state from the backup file. It fails if the monitor still has a data directory, because
// that directory could hold newer state than the backup.
func (r *recovery) readBackup(cluster *realtime.Cluster) (*mon.State, error) {
	if _, err := os.Stat(filepath.Join(r.Data, identityName)); err == nil {
		return nil, fmt.Errorf("directory %s exists, and may have a newer state than the backup: recover it without --backup, or move it away", r.Data)
	}
	text, err := os.ReadFile(r.backup)
	if err != nil {
		return nil, cause(err)
	}
	return mon.ReadBackup(text, cluster.FSID)
}

// readOSDs reads the cluster state stored on the OSDs. Unreadable OSDs are reported and skipped.
func (r *recovery) readOSDs(ctx context.Context, cluster *realtime.Cluster, paths []string) (*mon.Rebuilt, error) {
	var sources []mon.Source
	for _, path := range paths {
		kept, err := salvage.Read(ctx, r.Common, path)
		sources = append(sources, mon.Source{Name: path, Kept: kept, Err: err})
	}
	return mon.Rebuild(cluster.FSID, sources)
}

// identity returns the data directory's identity. When recovering from OSDs or a backup, it creates the directory if
// necessary. The new directory reuses the store id from the cluster file, although the Raft votes cast under that id
// are lost. This is safe because recovery permanently removes every member that could have seen those votes.
func (r *recovery) identity(m *realtime.ClusterMon, cluster *realtime.Cluster) (identity, error) {
	id, err := readIdentity(r.Data)
	if err == nil {
		return id, id.check(r.Data, r.name, cluster.FSID, m.Store)
	}
	_, statErr := os.Stat(filepath.Join(r.Data, identityName))
	hasSource := r.fromOSDs || r.backup != ""
	if !hasSource || !errors.Is(statErr, fs.ErrNotExist) {
		return id, err
	}
	id = identity{fsid: cluster.FSID, name: r.name, store: m.Store}
	if id.store.IsZero() {
		id.store = realtime.NewUUID()
	}
	if err := durable.MkdirPrivate(r.Data); err != nil {
		return id, err
	}
	me := core.Member{Name: r.name, ID: consensus.MemberID(r.name, id.store.String()), Addr: m.Control, Voter: true}
	return id, makeLog(r.Data, id, []core.Member{me}, consensus.Make)
}

// others returns the ids of all other members known to the log, the cluster file, the OSDs or the backup.
func others(found *consensus.Recovery, cluster *realtime.Cluster, plan *mon.Recovery, me string) []string {
	var all []string
	for _, m := range found.Was {
		all = append(all, m.ID)
	}
	for _, m := range cluster.Mons {
		if !m.Store.IsZero() {
			all = append(all, consensus.MemberID(m.Name, m.Store.String()))
		}
	}
	if plan.OSDs != nil {
		all = append(all, plan.OSDs.Mons...)
	}
	if plan.Backup != nil {
		all = append(all, plan.Backup.Members()...)
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(id string) bool { return id == me })
}

// removedName is the name of a file in a recovered monitor's directory that lists the former members, one "name/store"
// id per line. Tools that start monitors read it to find out which monitors must not run.
const removedName = "removed"

// noteRemoved adds ids to the "removed" file. It runs before the recovery takes effect.
func noteRemoved(dir string, ids []string) error {
	path := filepath.Join(dir, removedName)
	old, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	text := string(old)
	for _, id := range ids {
		if line := id + "\n"; !strings.Contains(text, line) {
			text += line
		}
	}
	return durable.WriteFile(path, []byte(text), 0o644)
}
