package sim

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/pkg/status"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// A mixed run ends by corrupting an object on every running replica, and the operator must get out of that state by
// health's advice alone (protocol 8.10). This is beyond the fault budget, so it happens to an object of its own, and
// after the other checks: it cannot excuse a finding about the workload.

const noWayOut = "a corrupt object cannot be replaced (I8)"

// ruin is that episode.
type ruin struct {
	*fault
	object   string
	original string
	intact   *Node // the OSD that is down with an intact replica, if any
}

// checkRuin runs the episode. All PGs must be clean.
func (f *fault) checkRuin(limit time.Duration) {
	r := &ruin{fault: f, object: fmt.Sprint("ruin.", f.rand.IntN(100)), original: strings.Repeat("old;", 5000)}
	if !r.create() || !r.corruptAll() {
		return
	}
	if f.chance(60) {
		f.operator.copies = map[string]string{r.object: "the operator's copy"}
	}
	r.reveal()
	if r.intact != nil {
		r.checkIsKept()
	} else if f.chance(50) {
		victim := pick(f.rand, f.c.actingNodes(f.c.pgOf(r.object))...)
		f.after(0, 3*time.Second, func() { f.kill(victim, 50*time.Millisecond, time.Second) })
	}
	var left string
	for end := f.c.w.now + limit + 30*time.Second; f.c.w.now < end; {
		if left = r.followHealth(); left == "" {
			r.checkResult()
			return
		}
	}
	f.wrongData(noWayOut, left+"; "+f.c.describePG(r.object))
}

// await submits a request as the operator, and returns its result.
func (r *ruin) await(event func(core.Token) core.Event) objecter.Done {
	result, isDone := objecter.Done{Err: errors.New("no reply")}, false
	r.operator.submit(event, func(d objecter.Done) { result, isDone = d, true })
	r.c.runUntil(time.Minute, func() bool { return isDone })
	return result
}

func (r *ruin) read(steps ...wire.Step) objecter.Done {
	return r.await(func(t core.Token) core.Event {
		return objecter.Read{Token: t, Object: r.c.objectNamed(r.object), Steps: steps, Expect: 64 << 10, Timeout: 20 * time.Second}
	})
}

func (r *ruin) create() bool {
	return r.await(r.operator.writeEvent(r.object, r.original+"ab",
		wire.Step{Op: wire.StepWriteFull, Length: uint64(len(r.original))},
		wire.Step{Op: wire.StepSetXattr, Name: valueAttr, Length: 1},
		wire.Step{Op: wire.StepSetOmap, Name: valueAttr, Length: 1})).Err == nil
}

// corruptAll corrupts the data of every replica, except perhaps of one whose OSD it stops. One replica may also lose
// its record or its omap, so that these have to come from the others.
func (r *ruin) corruptAll() bool {
	if !r.c.runUntil(5*time.Second, r.c.allClean) {
		return false
	}
	key, acting := r.c.keyOf(r.object), r.c.actingNodes(r.c.pgOf(r.object))
	pool, _ := r.c.state().Map().Pool(key.Pool)
	if pool.K == 0 && len(acting) > int(pool.MinSize) && r.chance(30) {
		r.intact = pick(r.rand, acting...)
		r.c.hold(r.intact) // the timer of an earlier fault may still be due to restart it
		r.intact.Crash(false)
	}
	r.budget.isRuined = true
	for _, o := range acting {
		if o != r.intact {
			o.Store().Damage(key, 0, 1)
			r.c.w.Note(o.name, "rots", key.String())
		}
	}
	if r.intact == nil && len(acting) > 1 && r.chance(50) {
		pick(r.rand, corruptValueEntry, (*mem.Store).DamageRecord)(pick(r.rand, acting...).Store(), key)
	}
	r.c.countRareState("an object is corrupt on every running replica")
	return true
}

// reveal lets a read or a scrub find the corruption.
func (r *ruin) reveal() {
	if r.chance(30) {
		r.read(wire.Step{Op: wire.StepRead})
	} else {
		r.operator.commandPG(r.c.pgOf(r.object), pick(r.rand, "pg deep-scrub", "pg repair"))
	}
}

// checkIsKept checks that the object cannot be removed while the OSD with the intact replica is down.
func (r *ruin) checkIsKept() {
	isKnown := errors.Is(r.read(wire.Step{Op: wire.StepRead}).Err, wire.Damaged)
	if isKnown && r.await(r.operator.writeEvent(r.object, "", wire.Step{Op: wire.StepRemove})).Err == nil {
		r.wrongData(noWayOut, r.object+" was given up, although "+r.intact.name+" has it intact")
	}
	r.c.release(r.intact)
}

// followHealth lets the operator read health once, and returns what is still wrong.
func (r *ruin) followHealth() string {
	r.c.w.Run(r.c.w.now + adviceEvery)
	var health status.Health
	d := r.await(func(t core.Token) core.Event {
		return objecter.MonCommand{Token: t, Name: "health", Timeout: 5 * time.Second}
	})
	if d.Err != nil || json.Unmarshal(d.Bulk, &health) != nil {
		return "health does not reply"
	}
	r.operator.followAdvice(health.Checks)
	for _, c := range health.Checks {
		if c.Code == "PG_DAMAGED" || c.Code == "OBJECT_UNFOUND" {
			return c.Summary + ": " + strings.Join(c.Next, "; ")
		}
	}
	isCorrupt := func(o *Node) bool {
		v, err := o.Store().Verify(r.c.keyOf(r.object))
		return len(v.Damage) > 0 || (err != nil && !errors.Is(err, store.ErrNotFound))
	}
	switch {
	case !r.c.isCleanPG(r.c.pgOf(r.object)):
		return "the PG is not clean"
	case slices.ContainsFunc(r.c.actingNodes(r.c.pgOf(r.object)), isCorrupt):
		r.reveal() // a crash may have interrupted the scrub
		return "health does not report a corrupt replica"
	}
	return ""
}

// checkResult checks that the object is gone, or has the right data and its old metadata.
func (r *ruin) checkResult() {
	d := r.read(wire.Step{Op: wire.StepRead}, wire.Step{Op: wire.StepGetXattr, Name: valueAttr},
		wire.Step{Op: wire.StepGetOmap, Name: valueAttr})
	want, exists := r.operator.copies[r.object]
	if r.intact != nil {
		want, exists = r.original, true
	}
	isRight := errors.Is(d.Err, wire.NotFound) && len(d.Bulk) == 0
	if exists {
		isRight = d.Err == nil && string(d.Bulk) == want+"ab"
	}
	if !isRight {
		r.wrongData(noWayOut, fmt.Sprintf("%s reads as %.30q (%v) instead of %.30q", r.object, d.Bulk, d.Err, want))
	}
}
