package osdlab

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/sim/history"
)

const (
	// Patience is how long a client may have to wait for a reply after the faults have ended, in virtual time.
	Patience = 5 * time.Second
	// slack is added to it for what a program cannot help: the way of the last map, and the time until a client's resend.
	slack = 500 * ms
)

// Options describes a run.
type Options struct {
	Lab   int
	Seed  uint64
	Steps []int // the numbers of the steps to take; nil means all
	// Command returns the command for a new process of the student's program. The process runs in a private copy of the
	// command's directory.
	Command func() *exec.Cmd

	launch     func(context.Context) (program, error) // replaces Command; see withDirectories
	pace       pace
	exactTrial int  // the number of a trial whose pace is exact regardless; 0 if none
	quiet      bool // whether to do without Lines
	audited    bool // whether to keep what audit needs
}

// Kind is the requirement that a run failed to meet.
type Kind uint8

// The kinds of failure.
const (
	Misbehaved   Kind = iota // the program crashed, broke the protocol, exceeded a limit, or is not deterministic
	Unreplicated             // a write was acknowledged before a backup had it
	WrongRead                // the history is not linearizable
	Stuck                    // a request got no reply
)

// Failure explains why a run failed.
type Failure struct {
	Kind   Kind
	Why    string   // one sentence
	Try    string   // a hint; may be empty
	Output []string // the end of what a crashed program wrote to standard error

	unique bool   // see Result.CanReplay
	costly bool   // see Result.IsCostly
	object string // the object concerned, if any
	value  string // the write concerned, if any

	stalled time.Duration // if Kind is Stuck, since when the request has waited in vain
}

// Result is the outcome of a run, which stops at its first failure.
type Result struct {
	Options
	Failure *Failure // nil if the run passed
	Lines   []Line   // everything that happened

	taken   []*step // the steps that had an effect
	skipped bool    // whether time was skipped, so that a failure is only a suspicion
	work    int     // the number of events, in which large ones count several times
	starts  int     // the number of processes
	lives   []*life // if the run was audited

	communicates bool // whether an OSD has sent a message to another
}

// IsCostly reports whether the program did not start, hung, flooded its output or is not deterministic, so that more
// runs would only waste time.
func (r *Result) IsCostly() bool { return r.Failure != nil && r.Failure.costly }

// CanReplay reports whether a run with the same options ends in the same way, which requires a deterministic program.
func (r *Result) CanReplay() bool { return r.Failure == nil || !r.Failure.unique }

// isSuspect reports whether the run has failed after time was skipped, which may be a false alarm.
func (r *Result) isSuspect() bool { return r.Failure != nil && r.skipped }

func (r *Result) hasFailedForSure() bool { return r.Failure != nil && !r.skipped }

// run is a run in progress.
type run struct {
	Result
	rules
	clock
	ctx   context.Context
	err   error // why the run could not be completed, through no fault of the program
	trial int   // of the current step

	launchProgram func(context.Context) (program, error)

	intervals []interval
	hosts     []*host
	gone      *host // the OSD that stays down when the faults end, if any
	stale     nodes // those that get no new maps
	isBlocked bool  // whether a request has waited in vain under the current map and faults
	flood     flood
	longWait  *longWait // nil outside of one

	clients []*client
	history []history.Operation
	servers []server        // who replied to each operation of history
	written map[string]bool // the values of the operations in history

	isOrderly   bool                   // see Group.isOrderly
	lastArrival perLink[time.Duration] // in an orderly run, when the latest packet arrives unless a fault delays it

	linkFaults  []*linkFault
	inFlight    []*packet
	lastDelayed time.Duration // when the last packet that was delayed or repeated arrives
	kept        []*packet     // for replays
	keptInStep  perLink[[]*packet]
	drawn       perLink[uint8] // the number of calls of luck at the instant drawnAt
	drawnAt     time.Duration
}

// Run executes one run. An error is not the program's fault, except for a StepError.
func Run(ctx context.Context, o Options) (*Result, error) {
	plan := planOf(o.Lab, o.Seed)
	if o.Steps != nil {
		if i := slices.IndexFunc(o.Steps, func(n int) bool { return n < 1 || n > len(plan) }); i >= 0 {
			return nil, StepError(fmt.Sprintf("step %d: seed %d has the steps 1 to %d", o.Steps[i], o.Seed, len(plan)))
		}
		plan = slices.DeleteFunc(plan, func(s *step) bool { return !slices.Contains(o.Steps, s.number) })
	}
	return runPlan(ctx, o, plan)
}

// runPlan executes a run with the given steps.
func runPlan(ctx context.Context, o Options, plan []*step) (*Result, error) {
	r := &run{Result: Result{Options: o}, rules: labs[o.Lab], ctx: ctx, written: make(map[string]bool)}
	r.isOrderly = groupOf(o.Lab, o.Seed).isOrderly()
	defer o.withDirectories()()
	r.launchProgram = o.launch
	defer func() {
		for _, h := range r.hosts {
			h.stopProcess()
		}
	}()
	r.begin()
	for _, s := range plan {
		if !r.isOver() {
			r.trial, r.keptInStep = s.trial, perLink[[]*packet]{}
			r.take(s)
		}
	}
	r.conclude()
	result := r.Result // a copy, so that the simulated cluster can be collected
	return &result, errors.Join(ctx.Err(), r.err)
}

// StepError reports a step number that the plan does not have.
type StepError string

func (e StepError) Error() string { return string(e) }

// begin publishes the first map, and starts its OSDs.
func (r *run) begin() {
	rand := core.RandFor(r.Seed, "osdlab/disks")
	for id := range mostOSDs {
		r.hosts = append(r.hosts, &host{run: r, id: id, name: nodeNames[id], durable: changes{}, syncTime: pick(rand, 2*ms, 8*ms, 25*ms)})
	}
	for i := range clientCount {
		r.clients = append(r.clients, &client{run: r, id: c1 + i})
	}
	r.publish(firstActing)
	r.start(setOf(firstActing...))
}

// conclude checks that the PG works once the faults have ended: open requests complete, each object can be read, and a
// new write can be read back.
func (r *run) conclude() {
	readX := history.Operation{Kind: history.Read, Object: x}
	for _, op := range []history.Operation{{Kind: history.Read, Object: y}, readX, {Kind: history.Append, Object: x, Value: "(end)"}, readX} {
		r.probe(op)
	}
}

// probe ends all faults, and checks that the open requests complete, and then a new one.
func (r *run) probe(op history.Operation) {
	if r.isOver() {
		return
	}
	r.settle()
	if !r.awaitReplies() {
		return
	}
	start := len(r.Lines)
	r.clients[0].begin(op)
	if r.awaitReplies() {
		for i := range r.Lines[start:] {
			r.Lines[start+i].probe = op.Object
		}
	}
}

// awaitReplies waits until no client has an open request, and reports whether the run goes on.
func (r *run) awaitReplies() bool {
	if !r.runUntil(Patience+slack, func() bool { return r.busyClient() == nil }) && !r.isOver() {
		f := r.busyClient().explainStuck()
		f.stalled = r.now - Patience
		r.fail(f)
	}
	r.runFor(ms) // so that the history orders the next request after these
	return !r.isOver()
}

// busyClient returns the first client that has an open request, or nil.
func (r *run) busyClient() *client {
	for _, c := range r.clients {
		if !c.isIdle() {
			return c
		}
	}
	return nil
}

func (r *run) isOver() bool { return r.Failure != nil || r.err != nil || r.ctx.Err() != nil }

// fail ends the run.
func (r *run) fail(f *Failure) {
	if r.Failure == nil {
		r.Failure = f
	}
}

// record adds a line to the account of the run.
func (r *run) record(l Line) {
	if !r.quiet && !r.longWait.omits(l) {
		l.AtMS = r.now.Milliseconds()
		r.Lines = append(r.Lines, l)
	}
}

// note records something that happened on a node.
func (r *run) note(w weight, text, node string) {
	r.record(Line{Node: node, Text: text, weight: w})
}
