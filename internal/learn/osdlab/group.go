package osdlab

import (
	"slices"
	"sync"

	"zeph/internal/core"
)

// Group is a named set of scenarios, which is the unit of grading.
type Group struct {
	Name  string // stable, because teachers assign weights by it
	Title string // what the scenarios do, for students
}

// The groups.
var (
	noFaults    = Group{"no-faults", "concurrent clients on a perfect network"}
	messageLoss = Group{"message-loss", "lost, delayed and reordered messages"}
	oldMessages = Group{"old-messages", "duplicates that arrive much later"}
	failover    = Group{"failover", "the acting set changes while writes are in flight"}
	staleReads  = Group{"stale-reads", "an old primary does not know that it was replaced"}
	recovery    = Group{"recovery", "OSDs return with old or divergent data, or join with none"}
	powerLoss   = Group{"power-loss", "OSDs lose their unsynced stores"}
	longOutages = Group{"long-outages", "faults that outlast any timeout"}
)

// The groups that each test one step of a task; see trials_steps.go.
var (
	ordering  = Group{"ordering", "messages between OSDs are reordered and repeated, but not lost"}
	resending = Group{"resending", "messages between OSDs are lost, but no request arrives twice"}

	newRoles   = Group{"new-roles", "OSDs crash while all replicas are equal"}
	requestIDs = Group{"request-ids", "a new primary gets requests that the old one has executed"}
	divergence = Group{"divergence", "the primary crashes after a write has reached only one backup"}
	fencing    = Group{"fencing", "a replaced primary still gets writes"}

	restarts      = Group{"restarts", "all OSDs lose power between two writes"}
	pastIntervals = Group{"past-intervals", "the OSDs with the latest writes cannot be reached"}
	authority     = Group{"authoritative-log", "a primary with an old or divergent log must not serve it"}
	catchUp       = Group{"catch-up", "OSDs that are behind take over, and none crashes"}
)

// Groups returns the groups of a lab, from easy to hard.
func Groups(lab int) []Group {
	return map[int][]Group{
		8: {noFaults, ordering, resending, messageLoss, oldMessages, longOutages},
		9: {noFaults, messageLoss, newRoles, requestIDs, divergence, fencing,
			oldMessages, failover, staleReads, longOutages},
		10: {noFaults, messageLoss, restarts, pastIntervals, authority, catchUp,
			oldMessages, failover, staleReads, recovery, powerLoss, longOutages},
	}[lab]
}

// taskSteps lists the group that each step of a lab's task earns.
var taskSteps = map[int][]Group{
	8:  {noFaults, ordering, resending, messageLoss},
	9:  {newRoles, requestIDs, divergence, fencing, staleReads},
	10: {restarts, pastIntervals, authority, catchUp, powerLoss},
}

// isOrderly reports whether the group's runs have no trouble but what their trials name: each link delivers in order, a
// map reaches all OSDs at once, and a trial does not end with old requests or another map.
func (g Group) isOrderly() bool { return g == noFaults || stepTrials[g] != nil }

// A seed of a check stands for a share of the lab's scripts. The run of script i for the seed s has the seed
// s*runsPerSeed + i, which also decides whatever the script leaves to chance.
const (
	coveringSeeds = 20 // the seeds from 1 to this one run each script once
	runsPerSeed   = 1000
	seedLimit     = 1 << 43 // keeps the seeds of runs exact in JSON
)

// script is what one run does.
type script struct {
	group   Group
	trials  []trial
	audited int // the number of the trial that a check audits; 0 if none
}

// auditedGroups are the groups in which a program would gain from a file that the OSDs share, even if it does without
// one in a failover.
var auditedGroups = []Group{staleReads, recovery, powerLoss}

// scripts returns the scripts of each lab. The seed of a run contains the index of its script, so add new scripts at
// the end, where they change no other run.
var scripts = sync.OnceValue(func() map[int][]script {
	all := map[int][]script{}
	for lab, r := range labs {
		add := func(g Group, trials []trial, perRun int) {
			if r.remaps && !r.rejoins && g != noFaults && g != messageLoss {
				perRun = 1 // the acting set never grows again
			}
			if !slices.Contains(Groups(lab), g) {
				return
			}
			var added []script
			for some := range slices.Chunk(shuffled(core.RandFor(0, g.Name), trials), perRun) {
				added = append(added, script{group: g, trials: some})
			}
			for i, t := range r.overwriting(g) { // They extend the runs if possible, which saves starting processes.
				at := i % len(added)
				if perRun == 1 {
					at, added = len(added), append(added, script{group: g})
				}
				added[at].trials = append(added[at].trials, t)
				if i == 0 && slices.Contains(auditedGroups, g) {
					added[at].audited = len(added[at].trials)
				}
			}
			all[lab] = append(all[lab], added...)
		}
		add(noFaults, r.noFaults(), 3)
		add(messageLoss, r.messageLoss(), 8)
		add(oldMessages, r.oldMessages(), 7)
		add(failover, r.failovers(), 7)
		add(staleReads, r.staleReads(), 7)
		add(recovery, r.recoveries(), 7)
		add(powerLoss, r.powerLosses(), 7)
		add(longOutages, r.longOutages(), 7)
		for _, t := range shuffled(core.RandFor(0, longOutages.Name), r.thoroughOutages()) {
			all[lab] = append(all[lab], script{group: longOutages, trials: []trial{t}})
		}
		all[lab] = append(all[lab], script{group: oldMessages, trials: []trial{longMarathon}})
		if r.rejoins {
			all[lab] = append(all[lab], script{group: recovery, trials: []trial{flapping(3, 4), flapping(0, 1, 2)}})
		}
		for _, g := range Groups(lab) {
			for _, trials := range stepTrials[g] {
				all[lab] = append(all[lab], script{group: g, trials: trials})
			}
		}
	}
	return all
})

// scriptOf returns the script of a run.
func scriptOf(lab int, seed uint64) script {
	all := scripts()[lab]
	return all[int(seed%runsPerSeed)%len(all)]
}

// groupOf returns the group of a run.
func groupOf(lab int, seed uint64) Group { return scriptOf(lab, seed).group }

// runsOf returns the seeds of the runs that some seeds stand for, by group and script. Each group has at least one.
func runsOf(lab int, seeds []uint64) (runs []uint64) {
	all := scripts()[lab]
	run := func(seed uint64, script int) uint64 { return seed%seedLimit*runsPerSeed + uint64(script) }
	for _, g := range Groups(lab) {
		before := len(runs)
		for i, s := range all {
			for _, seed := range seeds {
				// Other seeds only repeat the scripts with different luck, so they get half a share.
				shares := coveringSeeds * (1 + min(1, (seed-1)/coveringSeeds))
				if s.group == g && seed%shares == uint64(i+1)%shares {
					runs = append(runs, run(seed, i))
				}
			}
		}
		if len(runs) == before && len(seeds) > 0 {
			runs = append(runs, run(seeds[0], slices.IndexFunc(all, func(s script) bool { return s.group == g })))
		}
	}
	return runs
}
