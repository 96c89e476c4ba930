package serve

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"zeph/internal/fault"
	"zeph/internal/net/monpoll"
	"zeph/internal/view"
	"zeph/internal/web/metrics"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

const (
	framePause = 500 * time.Millisecond // interval between frames while a browser is connected
	maxPause   = 5 * time.Second        // the longest such interval, for a large cluster
	monTimeout = 3 * time.Second        // after this long without a reply, assume that there is no quorum
	osdTimeout = time.Second            // timeout for collecting OSD statistics
	scrapeAge  = time.Second            // maximum age of the data served to a Prometheus scrape
	idlePause  = 10 * time.Second       // loop interval while no browser is connected
	idleTime   = 2 * time.Minute        // disconnect from the cluster after this long without a request
	lostTime   = 10 * time.Second       // after this long without a reply, reread the cluster file
	maxHotPGs  = 256                    // maximum number of PGs that are shaded as hot
	firstLines = 200                    // number of past cluster log lines to fetch at startup
)

// collector polls the cluster. Its loop runs in one goroutine, and other goroutines wait for its results.
type collector struct {
	cfg  Config
	feed *feed
	wake chan struct{} // signals the loop to poll immediately

	loaded func() bool // reports whether the load generator started from the web UI is running

	mu       sync.Mutex
	cluster  *client.Client // nil while disconnected
	answers  metrics.State
	complete bool          // whether c.answers also includes the data that is fetched only for metrics
	wanted   bool          // a caller is waiting for a poll that includes the metrics data
	began    time.Time     // start time of the poll that produced c.answers
	changed  time.Time     // when the web UI last modified the cluster; earlier poll results are stale
	asked    chan struct{} // closed when a poll completes and answers has been updated
	used     time.Time     // when a poll or a request last needed the connection
	turned   time.Time     // when the loop last ran
	answered time.Time     // when a monitor last replied, or the connection was opened

	// The remaining fields are accessed only by the loop's goroutine, so they need no lock.
	source clusterID     // the cluster that logSeq, epoch and home belong to
	took   time.Duration // time to poll the monitors and build the frame; 0 if they did not reply
	logSeq uint64        // sequence number of the newest log line read so far
	epoch  osdmap.Epoch
	// the OSDs that each PG would map to if every "in" OSD were up (see view.Home), as of c.epoch
	home map[string][]osdmap.OSDID

	balancer *status.Balancer // nil unless the cluster is a lab
	chaos    *status.ChaosRun // as of the last reply; nil if there was no run
	outage   outage           // zero while a leader replies
	top      *status.Top      // nil if the leader collects no live statistics

	roster   roster            // as of the last reply; zero unless the cluster has a gate and is not a lab
	services map[string]string // as of the last reply; nil except under Compose
}

// clusterID tells a cluster from a new one at the same addresses.
type clusterID struct {
	fsid    osdmap.UUID
	created osdmap.UnixMilli
}

func newCollector(cfg Config, f *feed) *collector {
	return &collector{cfg: cfg, feed: f, wake: make(chan struct{}, 1), asked: make(chan struct{}), turned: time.Now()}
}

// run polls the cluster on demand until ctx is done.
func (c *collector) run(ctx context.Context) {
	defer c.disconnect()
	pause := time.NewTimer(0)
	defer pause.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.wake:
			c.collect(ctx)
		case <-pause.C:
			if c.feed.isWatched() {
				c.collect(ctx)
			}
		}
		pause.Reset(c.turn())
	}
}

// turn records that the loop is alive, closes an idle or dead connection, and returns the delay until the next
// iteration.
func (c *collector) turn() time.Duration {
	watched := c.feed.isWatched()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.turned = time.Now()
	lost := c.answers.Err != nil && time.Since(c.answered) > lostTime
	if c.cluster != nil && (lost || (!watched && time.Since(c.used) > idleTime)) {
		_ = c.cluster.Close()
		c.cluster = nil
	}
	if !watched {
		return idlePause
	}
	return pauseAfter(c.took)
}

// pauseAfter returns the pause after a poll. A large cluster is polled less often, to limit the load on its leader. The
// pause is capped because a poll can seem to take hours if the process is suspended or the clock jumps.
func pauseAfter(took time.Duration) time.Duration { return min(max(framePause, 4*took), maxPause) }

// sinceTurn returns the time since the loop last ran.
func (c *collector) sinceTurn() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Since(c.turned)
}

// leader returns the name of the monitor that was the leader at the last poll, such as "a", or "" if there was none.
func (c *collector) leader() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.answers.Status == nil {
		return ""
	}
	return c.answers.Status.Mons.Leader
}

// hasFailed reports whether the last poll got no reply. It is false before the first poll.
func (c *collector) hasFailed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.answers.Err != nil
}

// scrape returns the data for the metrics endpoint.
func (c *collector) scrape(ctx context.Context) metrics.State {
	state, err := c.fresh(ctx, scrapeAge, true)
	if err != nil {
		state = metrics.State{Err: err}
	}
	state.Version = c.cfg.Version
	return state
}

// look triggers a poll.
func (c *collector) look() {
	select {
	case c.wake <- struct{}{}:
	default: // a poll is already pending
	}
}

// outdate marks the last poll's results as stale after a change to the cluster, and triggers a new poll.
func (c *collector) outdate() {
	c.mu.Lock()
	c.changed = time.Now()
	c.mu.Unlock()
	c.look()
}

// fresh returns the results of a poll that started at most maxAge ago, waiting for a new one if necessary. If complete
// is set, they include the data for metrics.
func (c *collector) fresh(ctx context.Context, maxAge time.Duration, complete bool) (metrics.State, error) {
	oldest := time.Now().Add(-maxAge)
	for {
		c.mu.Lock()
		state, asked := c.answers, c.asked
		ok := !c.began.Before(oldest) && !c.began.Before(c.changed) && (c.complete || !complete)
		c.wanted = c.wanted || (complete && !ok)
		c.mu.Unlock()
		if ok {
			return state, nil
		}
		c.look()
		select {
		case <-asked:
		case <-ctx.Done():
			return state, ctx.Err()
		}
	}
}

// collect polls the cluster once and adds a frame to the feed.
func (c *collector) collect(ctx context.Context) {
	began := time.Now()
	c.mu.Lock()
	complete := c.wanted
	c.wanted = false
	c.mu.Unlock()
	a, log := c.ask(ctx, complete)
	if errors.Is(a.Err, client.ErrNewCluster) { // connected replaces the connection
		a, log = c.ask(ctx, complete)
	}
	a.Took = time.Since(began)
	c.noteOutage(ctx, a.Err)
	if ctx.Err() != nil {
		return
	}
	framed := time.Now()
	frame := c.frame(&a, log)
	a.Err = errors.Join(a.Err, c.feed.add(frame, redact(frame, a.Status), framed))
	if a.Err == nil {
		c.took += time.Since(framed)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if a.Err == nil {
		c.answered = time.Now()
	}
	c.answers, c.began, c.complete = a, began, complete
	close(c.asked)
	c.asked = make(chan struct{})
}

// frame builds a frame from the cluster's replies and, for a lab, the state of its processes.
func (c *collector) frame(a *metrics.State, log []status.LogLine) view.Frame {
	f := view.Frame{TimeMS: time.Now().UnixMilli(), Log: log}
	c.addTruth(&f, a)
	if c.cfg.Compose {
		if a.Err == nil {
			c.services = servicesOf(monNames(a.Status), a.Tree)
		}
		f.Load, f.Services = c.loaded(), c.services
	}
	if a.Err == nil {
		f.Status, f.Tree, f.PGs, f.Use, f.Home, f.Mons = a.Status, a.Tree, a.PGs, a.Use, c.home, monNames(a.Status)
		if c.top != nil { // Visitors see frames, so include only the hot PGs, never object or client names.
			f.Hot = view.HotPGs(c.top, len(a.PGs.PGs))
		}
	}
	judge(&f)
	if a.Err != nil {
		c.outage.amend(&f.Verdict)
	}
	if f.Status != nil {
		c.chaos = f.Status.Health.Chaos
	} else if c.chaos != nil { // some scenarios take the quorum away
		f.Verdict.Next = view.Answer{Level: view.Warn, Text: "A chaos run was in progress",
			Detail: "if it has ended without undoing its faults: zeph chaos clean"}
	}
	if a.Err != nil && f.Verdict.Detail == "" { // for a lab, Detail already names the stopped monitors
		f.Verdict.Detail = a.Err.Error()
	}
	return f
}

// judge adds the verdict to a frame, and adapts the advice in its status to the daemons.
func judge(f *view.Frame) {
	f.Conclude()
	if f.Status != nil {
		advised := *f.Status // the metrics share the original
		advised.Health.Checks = view.HealFirst(view.Advise(advised.Health.Checks, f.Daemons), f.Faults)
		f.Status = &advised
	}
}

// redact returns what visitors get instead of a frame's status and verdict, or nil if they may see both. reported is the
// status from which the frame was built.
func redact(f view.Frame, reported *status.Status) *redaction {
	if reported == nil || !slices.ContainsFunc(reported.Health.Checks, isPrivate) {
		return nil
	}
	public := publicStatus(*reported)
	f.Status = &public
	judge(&f)
	return &redaction{f.Status, f.Verdict}
}

// addTruth adds what is known about the daemons regardless of the monitors. It ignores errors, because the daemons
// apply no fault from a list that they cannot read, and the frame of a lab that was removed already has no quorum.
func (c *collector) addTruth(f *view.Frame, a *metrics.State) {
	var faults []fault.Fault
	switch {
	case c.cfg.Lab != nil:
		faults, _ = c.cfg.Lab.Faults()
		f.Daemons = LabDaemons(c.cfg.Lab, faults)
		f.Load, f.Balancer = c.loaded(), c.balancer
	case c.cfg.FaultsDir == "":
		return
	case a.Err == nil:
		faults, _ = fault.Dir(c.cfg.FaultsDir).List()
		c.roster = rosterOf(a.Status, a.Tree)
		f.Daemons = presume(faults, c.roster)
	default:
		faults, _ = fault.Dir(c.cfg.FaultsDir).List()
		f.Daemons = presume(faults, c.roster.without(c.outage.silent))
	}
	f.Mons = c.outage.voters
	f.Faults, f.Partitions = ViewOf(faults), sidesOf(faults)
}

func monNames(s *status.Status) []string {
	all := slices.Concat(s.Mons.Quorum, s.Mons.Missing)
	slices.Sort(all)
	return all
}

// ask queries the monitors for the data needed to build a frame, and for new cluster log lines. If complete is set, it
// also fetches the data that only the metrics endpoint needs.
func (c *collector) ask(ctx context.Context, complete bool) (metrics.State, []status.LogLine) {
	ctx, cancel := context.WithTimeout(monpoll.Watching(ctx), monTimeout)
	defer cancel()
	c.took = 0
	cluster, err := c.connected(ctx)
	if err == nil {
		err = c.noteSource(ctx, cluster)
	}
	if err != nil {
		return metrics.State{Err: err}, nil
	}
	began := time.Now()
	var a metrics.State
	var log *status.LogLines
	lines := client.Args{"last": strconv.Itoa(firstLines)}
	if c.logSeq > 0 {
		lines = client.Args{"after": strconv.FormatUint(c.logSeq, 10)}
	}
	questions := []func() error{
		func() error { return query(ctx, cluster, "status", nil, &a.Status) },
		func() error { return query(ctx, cluster, "osd tree", nil, &a.Tree) },
		func() error { return query(ctx, cluster, "osd df", nil, &a.Use) },
		func() error { return query(ctx, cluster, "pg ls", nil, &a.PGs) },
		func() error { return query(ctx, cluster, "log", lines, &log) },
		func() error {
			c.top = nil // the frame can do without it
			_ = query(ctx, cluster, "top", client.Args{"limit": strconv.Itoa(maxHotPGs)}, &c.top)
			return nil
		},
	}
	if complete {
		questions = append(questions,
			func() error { return query(ctx, cluster, "df", nil, &a.Space) },
			func() error { return query(ctx, cluster, "mon ls", nil, &a.Mons) })
	}
	if c.cfg.Lab != nil {
		questions = append(questions, func() error {
			_ = query(ctx, cluster, "balancer status", nil, &c.balancer) // the frame can do without it
			return nil
		})
	}
	err = together(questions...)
	if err == nil {
		err = c.findHome(ctx, cluster, a.Status.Epoch)
	}
	// Replace ErrUnknown's message, which warns that the command may have taken effect. That is misleading for a
	// read-only query.
	if errors.Is(err, client.ErrUnknown) && !errors.Is(err, client.ErrNewCluster) {
		err = fmt.Errorf("no reply within %v", monTimeout)
	}
	if err != nil {
		return metrics.State{Err: err}, nil
	}
	c.took = time.Since(began)
	if n := len(log.Lines); n > 0 {
		c.logSeq = log.Lines[n-1].Seq
	}
	if complete {
		a.OSDs = askOSDs(ctx, cluster, a.Tree)
	}
	return a, log.Lines
}

// noteSource forgets the position in the cluster log and the cached placement if they are from another cluster.
func (c *collector) noteSource(ctx context.Context, cluster *client.Client) error {
	m, err := cluster.Map(ctx, client.MapOptions{})
	if err != nil {
		return err
	}
	if now := (clusterID{m.FSID(), m.Created()}); now != c.source {
		c.source, c.logSeq, c.home = now, 0, nil
	}
	return nil
}

// findHome recomputes c.home if the map has changed. A PG's home is the set of OSDs that it would map to if every "in"
// OSD were up (see view.Home).
func (c *collector) findHome(ctx context.Context, cluster *client.Client, epoch osdmap.Epoch) error {
	if c.home != nil && epoch <= c.epoch {
		return nil
	}
	m, err := cluster.Map(ctx, client.MapOptions{AtLeast: epoch})
	if err != nil {
		return err
	}
	home, err := view.Home(m)
	if err != nil {
		return err
	}
	c.home, c.epoch = home, m.Epoch()
	return nil
}

// askOSDs fetches the statistics of all OSDs that are up, omitting any that reply too slowly.
func askOSDs(ctx context.Context, cluster *client.Client, tree *status.OSDTree) map[osdmap.OSDID]json.RawMessage {
	ctx, cancel := context.WithTimeout(ctx, osdTimeout)
	defer cancel()
	all := make(map[osdmap.OSDID]json.RawMessage)
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, n := range slices.Concat(tree.Nodes, tree.Stray) {
		if n.Type != "osd" || n.Status != "up" {
			continue
		}
		wg.Go(func() {
			answer, err := cluster.OSDCommand(ctx, osdmap.OSDID(n.ID), "osd stats", nil)
			if err != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			all[osdmap.OSDID(n.ID)] = answer.JSON
		})
	}
	wg.Wait()
	return all
}

// together runs the functions concurrently. If several fail, it returns the error of the one that comes first in the
// argument list.
func together(calls ...func() error) error {
	errs := make([]error, len(calls))
	var wg sync.WaitGroup
	for i, call := range calls {
		wg.Go(func() { errs[i] = call() })
	}
	wg.Wait()
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// query sends a command to the monitors, and decodes the reply.
func query[T any](ctx context.Context, cluster *client.Client, name string, args client.Args, to **T) error {
	answer, err := cluster.MonCommand(ctx, name, args)
	if err != nil {
		return err
	}
	value := new(T)
	if err := json.Unmarshal(answer.JSON, value); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	*to = value
	return nil
}

// connected returns the connection to the cluster, connecting if there is none or if the cluster was replaced.
func (c *collector) connected(ctx context.Context) (*client.Client, error) {
	c.mu.Lock()
	cluster := c.cluster
	c.used = time.Now()
	c.mu.Unlock()
	if cluster != nil {
		if _, err := cluster.Map(ctx, client.MapOptions{}); !errors.Is(err, client.ErrNewCluster) {
			return cluster, nil
		}
		c.drop(cluster)
	}
	cluster, err := c.cfg.Connect(ctx)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cluster != nil { // another request connected first
		_ = cluster.Close()
		return c.cluster, nil
	}
	c.cluster, c.answered = cluster, time.Now()
	return cluster, nil
}

// drop closes a connection, which another request may have replaced already.
func (c *collector) drop(cluster *client.Client) {
	_ = cluster.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cluster == cluster {
		c.cluster = nil
	}
}

func (c *collector) disconnect() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cluster != nil {
		_ = c.cluster.Close()
	}
}
