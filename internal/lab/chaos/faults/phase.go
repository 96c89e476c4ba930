package faults

import (
	"context"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/chaos/workload"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// Config holds a Phase's dependencies.
type Config struct {
	Scenario *scenario.Scenario
	Seed     uint64
	Target   targets.Target
	Operator *client.Client     // client for admin commands
	Clients  *workload.Workload // generates the client load, and provides the run's clock
	Watch    Observer
	Journal  *Journal
}

// Observer is the subset of watch.Watcher that this package needs.
type Observer interface {
	PGs() []osdmap.PGID
	NewestMap() *osdmap.Map
	LastSample() record.Sample
	NextSample(context.Context) (record.Sample, error)
	AwaitCondition(context.Context, *scenario.Condition) error
	DiskEmptied(osd string)
}

// Phase applies a scenario's steps and random faults to the run's cluster, and undoes them all at the end.
type Phase struct {
	*cluster
	seed uint64
	lost string // name of the OSD that LoseOSD killed permanently; empty if none
}

// cluster holds the state that scenario steps and random faults share. They use it to observe and change the cluster
// under test.
type cluster struct {
	scenario *scenario.Scenario
	target   targets.Target
	clients  *workload.Workload
	watch    Observer
	journal  *Journal
	tracker  *tracker
	operator *operator
	// tracks goroutines that inject faults, or that undo a step once its `for` or `until` clause is met
	background sync.WaitGroup
}

// New returns a Phase for the given configuration.
func New(c Config) *Phase {
	tr := newTracker(c.Target, c.Journal)
	tr.counter, _ = c.Watch.(movedCounter)
	shared, _ := c.Target.(sharedCluster)
	return &Phase{seed: c.Seed, cluster: &cluster{
		scenario: c.Scenario, target: c.Target, clients: c.Clients, watch: c.Watch, journal: c.Journal,
		tracker: tr, operator: &operator{client: c.Operator, shared: shared, journal: tr.journal},
	}}
}

// longSilence is how long a run may go on after its last step without saying so.
const longSilence = 10 * time.Second

// Run executes the scenario's steps and injects random faults, until the scenario's duration has elapsed and all
// steps have been executed. Faults still in progress at that point continue until the caller calls the returned stop
// function, which stops their goroutines but does not undo the faults.
//
// On the user's cluster, Run ends at the first failure, because the next fault could hit degraded PGs.
func (p *Phase) Run(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	if p.operator.shared != nil {
		p.journal.cancelOnFailure(cancel)
	}
	steps := &script{cluster: p.cluster, rand: rand.New(rand.NewPCG(p.seed, 1))}
	random := &randomFaults{cluster: p.cluster}
	var wg sync.WaitGroup
	wg.Go(func() {
		steps.takeSteps(ctx)
		now, end := p.clients.Now(), time.Duration(p.scenario.Seconds)*time.Second
		if len(p.scenario.Steps) > 0 && end-now > longSilence && ctx.Err() == nil {
			p.journal.progress("%6.1f s  all steps are taken; the fault phase ends at %d s", now.Seconds(), p.scenario.Seconds)
		}
	})
	wg.Go(func() { random.run(ctx, planFaults(p.scenario, p.seed)) })
	_ = lab.Sleep(ctx, time.Duration(p.scenario.Seconds)*time.Second-p.clients.Now())
	wg.Wait()
	return func() {
		cancel()
		p.background.Wait()
	}
}

// UndoAll undoes all faults, reverts the changes made by admin commands, and restarts clients that were killed.
// Failures are recorded in the journal.
func (p *Phase) UndoAll(ctx context.Context) {
	p.journal.logMark(record.Mark{Text: "undo all faults", Ended: true})
	if err := p.tracker.undoAll(ctx); err != nil {
		p.journal.Fail("undo all faults: %v", err)
	}
	if err := p.operator.restoreAll(ctx); err != nil {
		p.journal.Fail("%v", err)
	}
	for _, u := range p.clients.Clients() {
		if err := u.Restart(ctx); err != nil {
			p.journal.Fail("%v", err)
		}
	}
}

// IsHealthy reports whether every PG is active+clean, no pool is being resized, the monitors have a leader, and all
// OSDs are up except the one that LoseOSD killed, if any.
func (p *Phase) IsHealthy(s *record.Sample) bool { return p.isHealthy(s, p.lost) }

// isHealthy implements Phase.IsHealthy. lost names an OSD that is expected to be down, or is empty if all OSDs must
// be up.
func (c *cluster) isHealthy(s *record.Sample, lost string) bool {
	return s.IsClean() && s.AllResized() && len(s.PGs) == len(c.watch.PGs()) && s.Leader != "" &&
		len(s.Up) == len(c.tracker.otherDaemons(lost, "osd."))
}

// LoseOSD kills an OSD permanently and marks it out. It reports whether it found a healthy OSD to kill.
func (p *Phase) LoseOSD(ctx context.Context) bool {
	victims := p.tracker.pickHealthy(rand.New(rand.NewPCG(p.seed, 2)), 1, true)
	if len(victims) == 0 {
		p.journal.Fail("lose an OSD, as the scenario's end requires: no OSD is running without a fault")
		return false
	}
	p.lost = victims[0]
	p.journal.Log("%s is killed permanently", p.lost)
	p.tracker.inject(ctx, []fault.Fault{{Verb: "kill", Side: []string{p.lost}}})
	if err := p.operator.command(ctx, "osd out", client.Args{"id": p.lost[len("osd."):], "force": "true", "yes": "true"}); err != nil {
		p.journal.Fail("%v", err)
	}
	return true
}

// expectedWarnings lists the health warnings that are normal for a scenario with few OSDs or replicas.
var expectedWarnings = []string{"TOO_FEW_OSDS", "POOL_NO_REDUNDANCY"}

// PurgeLost purges the OSD that LoseOSD has killed, and checks that the maps have no trace of it and that the cluster
// is healthy.
func (p *Phase) PurgeLost(ctx context.Context) {
	name := p.lost
	if err := p.operator.purge(ctx, name); err != nil {
		p.journal.Fail("purge %s, which is lost and no longer needed: %v", name, err)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, purgeTimeout)
	defer cancel()
	n, _ := strconv.Atoi(strings.TrimPrefix(name, "osd."))
	for {
		s, err := p.watch.NextSample(ctx)
		m := p.watch.NewestMap()
		there := m.Exists(osdmap.OSDID(n))
		_, placed := m.Crush().ItemNamed(name)
		unwell := slices.DeleteFunc(slices.Clone(s.Health), func(code string) bool { return slices.Contains(expectedWarnings, code) })
		if !there && !placed && len(unwell) == 0 && s.Leader != "" {
			p.journal.Log("%s is purged, and the cluster is healthy", name)
			return
		}
		if err != nil {
			p.journal.Fail("%s is purged, but traces of it remain or the cluster is not healthy: in the osdmap: %v, in the CRUSH map: %v; %s", name, there, placed, s.Summary())
			return
		}
	}
}
