package chaos

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/pkg/chaos/targets"
	"zeph/pkg/client"
	"zeph/pkg/lab"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// strikeChurn moves two to six OSDs to other hosts, or changes their CRUSH weights, in quick succession. So data that
// is being copied to one OSD then belongs on another. Every third time an OSD joins instead, and leaves again.
func (b *breaker) strikeChurn(ctx context.Context, r *rand.Rand) {
	if r.IntN(3) == 0 && b.target.Can("leave") == nil {
		b.strikeJoinAndLeave(ctx, r)
		return
	}
	for range 2 + r.IntN(5) {
		name := fmt.Sprint("osd.", r.IntN(b.scenario.OSDs))
		command, args := "crush weight", client.Args{"name": name, "weight": fmt.Sprint("0.", 1+r.IntN(9))}
		if r.IntN(5) < 2 {
			command, args = "crush move", client.Args{"name": name, "location": fmt.Sprint("host=h", r.IntN(b.scenario.Hosts))}
		}
		b.restoreOnce("crush "+name, b.crushPosition(name))
		b.log("%s %s %s", command, name, args["weight"]+args["location"])
		if err := b.command(ctx, command, args); err != nil && ctx.Err() == nil {
			b.log("%v", err) // such as: no monitor leads
		}
		if lab.Sleep(ctx, randomDuration(r, 100, 400)) != nil {
			return
		}
	}
}

// crushPosition returns an OSD's current CRUSH weight, and its location from when the cluster was made, separated by a
// space.
func (b *breaker) crushPosition(name string) string {
	id, weight := 0, ""
	_, _ = fmt.Sscanf(name, "osd.%d", &id)
	if m := b.watch.NewestMap(); m != nil {
		for i := range m.Crush().Buckets {
			for _, it := range m.Crush().Buckets[i].Items {
				if int(it.ID) == id && !m.Crush().Buckets[i].IsShadow() {
					weight = it.Weight.String()
				}
			}
		}
	}
	return weight + " " + targets.LocationOf(b.scenario, id)
}

// restoreCrushPosition gives an OSD the weight and location that crushPosition returned.
func (b *breaker) restoreCrushPosition(ctx context.Context, name, standing string) error {
	weight, location, _ := strings.Cut(standing, " ")
	if err := b.command(ctx, "crush move", client.Args{"name": name, "location": location}); err != nil || weight == "" {
		return err
	}
	return b.command(ctx, "crush weight", client.Args{"name": name, "weight": weight})
}

// strikeJoinAndLeave adds an OSD, drains it after it has received some data, and purges it when no PG needs it any
// more. If the faults end before that, the OSD stays.
func (b *breaker) strikeJoinAndLeave(ctx context.Context, r *rand.Rand) {
	duration := randomDuration(r, 500, 4000)
	name, err := b.target.Add(ctx, "")
	if err != nil || lab.Sleep(ctx, duration) != nil {
		if ctx.Err() == nil {
			b.log("add an OSD: %v", err)
		}
		return
	}
	id := client.Args{"id": strings.TrimPrefix(name, "osd.")}
	b.restoreLater("weight", []string{name})
	b.log("%s has joined, and is being drained", name)
	if err := b.command(ctx, "osd drain", id); err != nil {
		b.log("%v", err)
		return
	}
	for safe := false; !safe; {
		answer, err := targets.Query[status.SafeToDestroy](ctx, b.operator, "osd safe-to-destroy", id)
		safe = err == nil && answer.Safe
		if lab.Sleep(ctx, 100*time.Millisecond) != nil {
			return
		}
	}
	include, ok := b.excludeIfHealthy(name)
	if !ok {
		return // another fault of it is active: its undo starts the OSD again
	}
	defer include()
	undo := b.inject(ctx, []targets.Fault{{Verb: "kill", Daemon: name}})
	if err := b.purge(ctx, name); err != nil {
		if ctx.Err() == nil { // otherwise Mend starts the OSD
			b.log("%v", err)
			_ = undo(ctx)
		}
		return
	}
	_ = b.target.Do(ctx, targets.Fault{Verb: "leave", Daemon: name}) // the cluster no longer has the OSD: this only makes the target forget it
	b.log("%s is purged", name)
}

// purgeTimeout limits how long purging may take: the monitors must first notice that the OSD is down and that no PG
// needs it.
const purgeTimeout = 15 * time.Second

// purge removes an OSD from the cluster; its process must have ended, and its data must be elsewhere. The end of ctx
// does not interrupt a command under way: the caller must know whether the OSD may start again.
func (b *breaker) purge(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, purgeTimeout)
	defer cancel()
	for {
		err := b.command(context.WithoutCancel(ctx), "osd purge", client.Args{"id": strings.TrimPrefix(name, "osd."), "yes": "true"})
		if err == nil || lab.Sleep(ctx, 100*time.Millisecond) != nil {
			return err
		}
	}
}

// expectedWarnings are health warnings that a healthy cluster has when its scenario wants few OSDs or copies.
var expectedWarnings = []string{"TOO_FEW_OSDS", "POOL_NO_REDUNDANCY"}

// purgeLost purges the OSD that was lost for good, and checks that the maps have no trace of it and that the cluster is
// healthy.
func (b *breaker) purgeLost(ctx context.Context, name string) {
	if err := b.purge(ctx, name); err != nil {
		b.fail("purge %s, which is lost and no longer needed: %v", name, err)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, purgeTimeout)
	defer cancel()
	n, _ := strconv.Atoi(strings.TrimPrefix(name, "osd."))
	for {
		s, err := b.watch.NextSample(ctx)
		m := b.watch.NewestMap()
		there := m.Exists(osdmap.OSDID(n))
		_, placed := m.Crush().ItemNamed(name)
		unwell := slices.DeleteFunc(slices.Clone(s.Health), func(code string) bool { return slices.Contains(expectedWarnings, code) })
		if !there && !placed && len(unwell) == 0 && s.Leader != "" {
			b.log("%s is purged, and the cluster is healthy", name)
			return
		}
		if err != nil {
			b.fail("%s is purged, but a trace is left or the cluster is not healthy: in the osdmap: %v, in the CRUSH map: %v; %s", name, there, placed, s.Summary())
			return
		}
	}
}
