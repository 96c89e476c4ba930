package faults

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos/targets"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// injectChurn moves two to six OSDs to other hosts, or changes their CRUSH weights, in quick succession, so that data
// is remapped again while it is still being copied. With a probability of one in three, it instead adds an OSD and then
// removes it.
func (rf *randomFaults) injectChurn(ctx context.Context, r *rand.Rand) {
	if r.IntN(3) == 0 && rf.target.Can("leave") == nil {
		rf.injectJoinAndLeave(ctx, r)
		return
	}
	for range 2 + r.IntN(5) {
		id := r.IntN(rf.scenario.OSDs)
		name := fmt.Sprint("osd.", id)
		command, args := "crush weight", client.Args{"name": name, "weight": fmt.Sprint("0.", 1+r.IntN(9))}
		if r.IntN(5) < 2 {
			command, args = "crush move", client.Args{"name": name, "location": fmt.Sprint("host=h", r.IntN(rf.scenario.Hosts))}
		}
		rf.operator.restoreOnce("crush "+name, rf.crushRestorer(id))
		rf.journal.Log("%s %s %s", command, name, args["weight"]+args["location"])
		if err := rf.operator.command(ctx, command, args); err != nil && ctx.Err() == nil {
			rf.journal.Log("%v", err) // only log it: the command may fail because the monitors have no leader
		}
		if lab.Sleep(ctx, randomDuration(r, 100, 400)) != nil {
			return
		}
	}
}

// crushRestorer returns a function that restores an OSD's current CRUSH weight and its original location.
func (rf *randomFaults) crushRestorer(id int) undoFunc {
	name, weight := fmt.Sprint("osd.", id), ""
	if m := rf.watch.NewestMap(); m != nil {
		for i := range m.Crush().Buckets {
			for _, it := range m.Crush().Buckets[i].Items {
				if int(it.ID) == id && !m.Crush().Buckets[i].IsShadow() {
					weight = it.Weight.String()
				}
			}
		}
	}
	return func(ctx context.Context) error {
		if err := rf.operator.command(ctx, "crush move", client.Args{"name": name, "location": targets.LocationOf(rf.scenario, id)}); err != nil || weight == "" {
			return err
		}
		return rf.operator.command(ctx, "crush weight", client.Args{"name": name, "weight": weight})
	}
}

// injectJoinAndLeave adds an OSD, drains it after it has received some data, and purges it when no PG needs it any
// more. If the fault phase ends first, the OSD remains in the cluster.
func (rf *randomFaults) injectJoinAndLeave(ctx context.Context, r *rand.Rand) {
	duration := randomDuration(r, 500, 4000)
	name, err := rf.target.Add(ctx, "")
	if err != nil || lab.Sleep(ctx, duration) != nil {
		if ctx.Err() == nil {
			rf.journal.Log("add an OSD: %v", err)
		}
		return
	}
	id := client.Args{"id": strings.TrimPrefix(name, "osd.")}
	rf.operator.restoreLater(func(ctx context.Context) error {
		if !slices.Contains(rf.tracker.daemonNames(), name) { // the OSD has been purged
			return nil
		}
		return rf.operator.command(ctx, "crush weight", client.Args{"name": name, "weight": "1"})
	})
	rf.journal.Log("%s has joined, and is being drained", name)
	if err := rf.operator.command(ctx, "osd drain", id); err != nil {
		rf.journal.Log("%v", err)
		return
	}
	for safe := false; !safe; {
		answer, err := targets.Query[status.SafeToDestroy](ctx, rf.operator.client, "osd safe-to-destroy", id)
		safe = err == nil && answer.Safe
		if lab.Sleep(ctx, 100*time.Millisecond) != nil {
			return
		}
	}
	include, ok := rf.tracker.excludeIfHealthy(name)
	if !ok {
		return // the OSD has another active fault, and undoing that fault will restart the OSD
	}
	defer include()
	undo := rf.tracker.inject(ctx, []fault.Fault{{Verb: "kill", Side: []string{name}}})
	if err := rf.operator.purge(ctx, name); err != nil {
		if ctx.Err() == nil { // if ctx is done, the final cleanup (Target.Mend) restarts the OSD instead
			rf.journal.Log("%v", err)
			_ = undo(ctx)
		}
		return
	}
	// The OSD has already been purged from the cluster, so this only removes it from the target.
	_ = rf.target.Inject(ctx, fault.Fault{Verb: "leave", Side: []string{name}})
	rf.journal.Log("%s is purged", name)
}
