package live

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/deployment"
	"zeph/internal/sim/preview"
	"zeph/internal/sim/scenario"
	"zeph/internal/text/units"
	"zeph/pkg/client"
)

// DownTimeout is how long undoing all changes may take.
const DownTimeout = 2 * time.Minute

// Options configures Open.
type Options struct {
	Client   client.OpenOptions // selects the cluster, the client's name and its keyring
	Folder   string             // the run's directory, for messages
	Progress func(format string, args ...any)
}

// Cluster is a targets.Target for the user's running cluster.
type Cluster struct {
	deployment.Deployment // nil until the daemons have been found

	scenario   *scenario.Scenario
	progress   func(format string, args ...any)
	journal    *journal
	lease      deployment.Lease // partitions and delays, which expire and are therefore not in the journal
	checkGates func() error     // returns nil if all members obey the list of faults
	admin      *client.Client   // nil while not connected
	members    members
	daemons    []deployment.Daemon
	warnings   []string
	opened     time.Time
	baseline   *baseline // set by Up

	daemonLocks sync.Map   // a *sync.Mutex for each daemon's name
	touched     sync.Map   // has the name of each daemon that a fault or command was applied to
	commandMu   sync.Mutex // serializes commands, and with them all edits of the journal's flags and weights
}

// Open finds the cluster and its processes, and checks that the scenario may run there. It changes nothing, except that
// it undoes what a crashed run has left in this cluster. It adapts a rolling restart in s to the cluster's OSDs. The
// caller must call Close.
func Open(ctx context.Context, s *scenario.Scenario, o Options) (*Cluster, error) {
	source, file, err := findCluster(ctx, o.Client)
	if err != nil {
		return nil, err
	}
	fsid := file.FSID
	j, err := lockJournal(fsid.String())
	if err != nil {
		return nil, err
	}
	j.changes = changes{Folder: o.Folder, FSID: fsid.String(), Client: source}
	c := &Cluster{scenario: s, progress: o.Progress, journal: j, opened: time.Now()}
	if err := c.open(ctx); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

func (c *Cluster) open(ctx context.Context) error {
	undoing, cancel := context.WithTimeout(ctx, DownTimeout)
	defer cancel()
	directory, err := c.journal.undoLeftovers(undoing)
	if err != nil {
		return err
	}
	if directory != "" {
		c.progress("undid the changes of the unfinished run in %s", directory)
	}
	if err := c.connectFirst(ctx); err != nil {
		return err
	}
	s, err := c.preflight(ctx)
	if err != nil {
		return err
	}
	if err := c.findDaemons(ctx, s); err != nil {
		return err
	}
	if err := c.checkNoFaults(ctx); err != nil {
		return err
	}
	return c.fitScenario(s)
}

// findDaemons finds the members of the cluster, and what runs them.
func (c *Cluster) findDaemons(ctx context.Context, s *snapshot) error {
	c.members, c.warnings = s.members(), s.warnings()
	locations := preview.Locations(s.m.Crush())
	for _, name := range c.members.names() {
		c.daemons = append(c.daemons, deployment.Daemon{Name: name, Location: locations[name]})
	}
	if err := c.findDeployment(ctx); err != nil {
		return err
	}
	c.checkGates = sync.OnceValue(func() error { return c.CheckGates(c.members.names()) })
	return nil
}

// checkNoFaults rejects a cluster in which the user has injected faults, which a run could not tell from its own.
func (c *Cluster) checkNoFaults(ctx context.Context) error {
	listed, _ := c.Faults(ctx) // a cluster without gates can still run other faults, and Can explains the error
	// A daemon that has exited is either marked out, and then takes no part, or fails the checks of the cluster's
	// health.
	if faults := fault.Matching(listed, func(f *fault.Fault) bool { return !f.EndsProcess() }); len(faults) > 0 {
		return fmt.Errorf("the cluster already has a fault (%v): end it first with %s", faults[0], fault.HealCommand)
	}
	return nil
}

// fitScenario adapts the scenario to the cluster, and returns an error if it cannot run there.
func (c *Cluster) fitScenario(s *snapshot) error {
	if osds := c.osds(); fitRollingRestart(c.scenario, osds) {
		c.warnings = append(c.warnings, "the rolling restart covers "+strings.Join(osds, ", "))
	}
	return c.checkSteps(s)
}

// osds returns the names of the OSDs that were up at the start.
func (c *Cluster) osds() []string {
	return slices.DeleteFunc(c.members.names(), func(name string) bool { return !deployment.IsOSD(name) })
}

// Close disconnects and releases the lock. It undoes nothing.
func (c *Cluster) Close() {
	c.disconnect()
	if c.Deployment != nil {
		c.Deployment.Close()
	}
	c.journal.unlock()
}

// Record describes the cluster and, after Up, the workload's pools.
func (c *Cluster) Record() *record.Cluster {
	r := &record.Cluster{FSID: c.journal.FSID, Where: c.String()}
	for _, d := range c.daemons {
		if d.IsOSD() {
			r.OSDs++
		} else {
			r.Mons++
		}
	}
	for _, p := range c.journal.Pools {
		r.Pools = append(r.Pools, record.Pool{ID: p.ID, Name: p.Name})
	}
	return r
}

// Warnings describes the user's pools that the faults affect more than others, and steps that were adapted.
func (c *Cluster) Warnings() []string { return c.warnings }

// Up reads the user's objects and creates the workload's pools. It repeats the checks of Open before and afterwards,
// because the user may have taken any time to confirm.
func (c *Cluster) Up(ctx context.Context, _ *scenario.Scenario) error {
	s, err := c.recheck(ctx)
	if err != nil {
		return err
	}
	c.progress("reading your objects, to compare them afterwards")
	if c.baseline, err = readBaseline(ctx, c.admin, s.m, defaultLimits); err != nil {
		return fmt.Errorf("read your objects: %w", err)
	}
	if err := c.createPools(ctx, s.m); err != nil {
		return err
	}
	c.progress("read %s; the workload uses pool %s", units.CountText(len(c.baseline.objects), "object"),
		c.journal.Pools[0].Name)
	_, err = c.recheck(ctx)
	return err
}

func (c *Cluster) recheck(ctx context.Context) (*snapshot, error) {
	s, err := c.preflight(ctx)
	if err != nil {
		return nil, err
	}
	isSame := func(a, b member) bool { return a.store == b.store }
	if !maps.EqualFunc(s.members(), c.members, isSame) {
		return nil, errors.New("a daemon has joined or left since the cluster was checked: start the run again")
	}
	return s, nil
}

// Add is not supported, because a run could not remove the OSD again.
func (c *Cluster) Add(context.Context, string) (string, error) { return "", targets.ErrCannot }

// Daemons returns the monitors, and the OSDs that were up at the start. Their states reflect only the run's faults,
// because polling a container engine would load the machine more than the workload does.
func (c *Cluster) Daemons(context.Context) ([]deployment.Daemon, error) {
	daemons := slices.Clone(c.daemons)
	for i := range daemons {
		daemons[i].State = c.stateOf(daemons[i].Name)
	}
	return daemons, nil
}

// Mend undoes the run's faults, and restores the flags and weights that it has changed.
func (c *Cluster) Mend(ctx context.Context) error {
	return errors.Join(c.lease.Clear(), c.undoFaults(ctx), c.undoCommands(ctx))
}

// Down undoes all changes of the run, including its pools, and then deletes the journal.
func (c *Cluster) Down(ctx context.Context) error {
	c.forgetIfShutDown(ctx)
	hitMonitor := len(c.faults(func(f *faultChange) bool { return !deployment.IsOSD(f.Fault.Daemon()) })) > 0
	c.touched.Range(func(name, _ any) bool {
		hitMonitor = hitMonitor || !deployment.IsOSD(name.(string))
		return true
	})
	_ = c.lease.Clear()            // at worst, these faults expire
	errFaults := c.undoFaults(ctx) // first, because the rest needs a quorum
	err := c.restoreCluster(ctx)
	if err != nil && hitMonitor { // the monitors may have been holding an election
		err = c.restoreCluster(ctx)
	}
	if err := errors.Join(errFaults, err); err != nil {
		return err
	}
	if err := os.Remove(c.journal.path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// restoreCluster undoes the changes that the monitors hold, unless those monitors no longer exist.
func (c *Cluster) restoreCluster(ctx context.Context) error {
	j := c.journal
	if len(j.Flags)+len(j.Weights)+len(j.Pools) == 0 {
		return nil
	}
	err := c.reconnect(ctx)
	if err == nil {
		return errors.Join(c.undoCommands(ctx), c.removePools(ctx))
	}
	if errors.Is(err, errReplaced) || c.IsRemoved(ctx) {
		return nil
	}
	return err
}

// Logs saves what the daemons have logged during the run.
func (c *Cluster) Logs(ctx context.Context, directory string) error {
	return targets.InParallel(c.daemons, func(d deployment.Daemon) error {
		text, err := c.Log(ctx, d.Name, c.opened)
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(directory, d.Name+".log"), text, 0o644)
	})
}
