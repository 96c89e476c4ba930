package sim

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/internal/core/objecter"
	"zeph/internal/core/osd"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// disaster is the loss of the monitors, and the operator's way back (docs/operate/recover.md):
//
//	stop ──▶ recover from some state ──▶ no OSD has a lost epoch ──▶ the other monitors rejoin
//	 ▲                │ stale
//	 └── health reports MON_OLD_STATE; the next recovery is from the OSDs
type disaster struct {
	*fault
	first int         // index of the monitor that is recovered
	stale *staleWatch // nil unless monitors run that have lost epochs

	// The OSDs that have taken maps from stale monitors, where nothing could prevent that. They stay down until their
	// disks are replaced.
	misled []int

	isRegisteringKeys bool // OSDs are locked out, and the operator is reading health to find them
}

// maxDisasters limits the disasters in a run, because each recovery makes the OSDs process 1,000 epochs.
const maxDisasters = 2

// recoverSurvivor loses all monitors but one, which may have missed any number of changes, and recovers that one.
func recoverSurvivor(f *fault) {
	f.loseMonitors(func(d *disaster) {
		old := d.pickState(f.monsSince)
		d.recover(old, d.c.followed[old], &mon.Recovery{}, "its own state")
	})
}

// restoreMonitors loses all monitors, and restores either one from a backup, or all from copies of their directories.
func restoreMonitors(f *fault) {
	f.loseMonitors(func(d *disaster) {
		if f.chance(50) {
			old := d.pickState(0)
			d.recover(old, mon.Machine().New(), &mon.Recovery{Backup: reloaded(d.c.followed[old])}, "a backup")
			return
		}
		d.startFromCopies(d.pickState(f.monsSince))
	})
}

// startFromCopies starts all monitors from copies of their directories, which have the followed state with index base.
func (d *disaster) startFromCopies(base int) {
	copied := d.c.followed[base].(*mon.State)
	d.narrate(fmt.Sprintf("the monitors start from copies of their directories, at epoch %d", copied.Epoch()))
	d.revertKeys(copied)
	d.start(base, copied.Issued(), nil, d.c.mons...)
}

// rebuildMonitors loses all monitors, and recovers one from the OSDs.
func rebuildMonitors(f *fault) { f.loseMonitors((*disaster).recoverFromOSDs) }

// loseMonitors starts a disaster.
func (f *fault) loseMonitors(recover func(*disaster)) {
	if f.disaster != nil || f.disasters == maxDisasters || f.budget.hasTwins() {
		return
	}
	d := &disaster{fault: f, first: f.rand.IntN(len(f.c.mons))}
	f.disaster = d
	f.disasters++
	d.stopMonitors(func() { recover(d) })
}

// stopMonitors stops all monitors, and calls then once it is certain which of their maps the OSDs have stored.
func (d *disaster) stopMonitors(then func()) {
	c := d.c
	for _, m := range c.mons {
		m.Crash(true)
		m.isWithheld = true
	}
	c.followed, d.stale = slices.Clip(c.states()), nil
	mayStoreMore := func(o *Node) bool {
		return o.Up() && (o.paused || o.hung || o.disk.stuck || o.disk.slow > 0 || o.hasUnusedMaps())
	}
	hasNewest := func(o *Node) bool {
		running, _ := o.Core().(*osd.Core)
		return running != nil && running.Map() != nil && running.Epoch() == c.state().Epoch() && c.isFollowed(running.Map())
	}
	var wait func(calm int)
	wait = func(calm int) {
		calm++
		if slices.ContainsFunc(c.osds, mayStoreMore) && !slices.ContainsFunc(c.osds, hasNewest) {
			calm = 0
		}
		if calm == 2 {
			then()
			return
		}
		d.after(700*time.Millisecond, time.Second, func() { wait(calm) }) // longer than two commits of a slow disk
	}
	wait(0)
}

// hasUnusedMaps reports whether a running OSD has stored a newer map than it uses, which happens while it shuts down.
func (n *Node) hasUnusedMaps() bool {
	running, _ := n.Core().(*osd.Core)
	if running == nil || running.Map() == nil || running.IsUp() {
		return false
	}
	return must(osd.ReadKept(n.Store())).Newest > running.Epoch()
}

// pickState picks one of the followed states, from the given index on. It favors those that lack only the last epoch,
// or that precede a pool or a snapshot.
func (d *disaster) pickState(from int) int {
	m := d.c.state().Map()
	var pools, snaps []osdmap.Epoch
	for p := range m.Pools() {
		pools = append(pools, p.Created)
		for _, s := range m.Snaps(p.ID) {
			snaps = append(snaps, s.ID)
		}
	}
	last, anyEpoch := []osdmap.Epoch{m.Epoch()}, []osdmap.Epoch{2 + osdmap.Epoch(d.rand.IntN(int(m.Epoch())))}
	isEmpty := func(e []osdmap.Epoch) bool { return e == nil }
	missed := pick(d.rand, slices.DeleteFunc([][]osdmap.Epoch{pools, snaps, last, anyEpoch}, isEmpty)...)
	return max(from, d.c.statesBefore(pick(d.rand, missed...))-1)
}

func (d *disaster) epochOf(state int) osdmap.Epoch { return d.c.followed[state].(*mon.State).Epoch() }

// reloaded returns a state as it is read back from a snapshot.
func reloaded(s core.State) *mon.State {
	return must(mon.Machine().Decode(must(mon.Machine().Encode(s)))).(*mon.State)
}

// recover does what zeph-mon recover does with a monitor's own state, and starts that monitor. The result continues the
// followed state with index base.
func (d *disaster) recover(base int, own core.State, plan *mon.Recovery, from string) {
	c := d.c
	plan.Mon, plan.Time = c.monList[d.first], c.mons[d.first].Time().Wall
	plan.Auth = c.monAuth()
	d.revertKeys(cmp.Or(plan.Backup, own.(*mon.State)))
	for _, m := range c.mons {
		plan.Without = append(plan.Without, m.spec.Member)
	}
	d.narrate(fmt.Sprintf("the operator recovers mon.%s from %s, at epoch %d", plan.Mon.Name, from, d.epochOf(base)))
	known := d.epochOf(base)
	if plan.OSDs != nil { // the OSDs may be partway through the epochs that an earlier recovery has skipped
		known = max(known, plan.OSDs.Epoch)
	}
	d.start(base, known, reloaded(must(mon.Recover(own, plan))), c.mons[d.first])
}

// start starts monitors from the followed states up to index base, and the recovered state, if there is one. For
// known, see staleWatch.newestKnown.
func (d *disaster) start(base int, known osdmap.Epoch, recovered *mon.State, mons ...*Node) {
	c := d.c
	states := slices.Clip(c.followed[:base+1])
	if recovered != nil {
		states = append(states, recovered)
	}
	if had := c.monitorState().Epoch(); had > d.epochOf(base) {
		c.highestLost = max(c.highestLost, had)
	}
	c.log.replace(states, mons...)
	c.recoveries++
	c.recoveredAt = c.w.now
	d.clients.mons.newestEpoch = 0
	for _, m := range mons {
		m.isWithheld = false
		c.restart(m)
	}
	d.stale = &staleWatch{disaster: d, base: base, newestKnown: known, isCopy: recovered == nil,
		maps: map[*Node]osdView{}}
	d.stale.begin()
	if d.stale != nil {
		c.countRareState("the monitors have lost epochs")
		d.makeChanges()
		d.readHealth(d.stale)
	}
}

// makeChanges has an operator, who has not noticed that the monitors are stale, create pools and snapshots.
func (d *disaster) makeChanges() {
	for n := range d.rand.IntN(4) {
		d.afterUnlessEnded(0, 3*time.Second, func() {
			if d.chance(50) {
				changeSnapshots(d.fault)
			}
			d.createSidePool(fmt.Sprint(sidePool, n), func() {})
		})
	}
}

// readHealth follows the advice of MON_OLD_STATE, sooner or later.
func (d *disaster) readHealth(w *staleWatch) {
	if d.stale != w {
		return
	}
	d.operator.command(func(done objecter.Done) {
		var health status.Health
		if done.Err != nil || json.Unmarshal(done.Bulk, &health) != nil || !advisesRecovery(&health) {
			d.after(adviceEvery, adviceEvery, func() { d.readHealth(w) })
			return
		}
		d.after(0, pick(d.rand, time.Second, time.Second, 12*time.Second), func() {
			if d.stale == w {
				d.stopMonitors(d.recoverFromOSDs)
			}
		})
	}, "health")
}

// advisesRecovery reports whether health tells the operator that the monitors are stale, and what to do about it.
func advisesRecovery(h *status.Health) bool {
	return slices.ContainsFunc(h.Checks, func(c status.Check) bool {
		return c.Code == "MON_OLD_STATE" && strings.Contains(strings.Join(c.Next, "\n"), "recover --from-osds")
	})
}

// recoverFromOSDs recovers a monitor from the OSDs. It starts with the directory that the monitor has, with an empty
// one, or with a backup.
func (d *disaster) recoverFromOSDs() {
	c := d.c
	plan := &mon.Recovery{OSDs: d.readOSDs()}
	if plan.OSDs == nil {
		return
	}
	c.countRareState("the monitors are recovered from the OSDs")
	own, base := mon.Machine().New(), c.statesBefore(plan.OSDs.Epoch+1)-1
	switch wasStale := c.log.State() != c.followed[len(c.followed)-1]; {
	case wasStale && d.chance(70):
		own = c.log.State()
	case d.chance(30):
		old := d.pickState(0)
		plan.Backup, base = reloaded(c.followed[old]), max(base, old)
	}
	d.recover(base, own, plan, "the OSDs")
}

// readOSDs rebuilds the maps from the disks of the OSDs, and returns nil if that fails. It may leave out OSDs that have
// no newer map than the others. It leaves out a misled OSD only once an error has named it.
func (d *disaster) readOSDs() *mon.Rebuilt {
	c := d.c
	var sources []mon.Source
	newest := osdmap.Epoch(0)
	for id, o := range c.osds {
		kept := must(osd.ReadKept(o.Store()))
		if id == c.lost || (kept.Newest <= newest && d.chance(20)) {
			continue
		}
		sources = append(sources, mon.Source{Name: "/" + o.name + "/", Kept: kept})
		if !slices.Contains(d.misled, id) {
			newest = max(newest, kept.Newest)
		}
	}
	for {
		maps, err := mon.Rebuild(c.fsid, sources)
		if err == nil && !c.isFollowed(maps.Map()) {
			d.wrongData(doesNotLeadBack, fmt.Sprintf("recovery from the OSDs takes the maps of %s, which stale monitors issued",
				maps.From))
			return nil
		}
		if err == nil {
			return maps
		}
		given := len(sources)
		sources = slices.DeleteFunc(sources, func(s mon.Source) bool {
			return slices.Contains(d.misled, int(s.Kept.OSD)) && strings.Contains(err.Error(), s.Name)
		})
		if len(sources) == given {
			d.wrongData(doesNotLeadBack, "recovery from the OSDs fails: "+err.Error())
			return nil
		}
	}
}

// end lets all OSDs run again, and adds new monitors in place of the lost ones.
func (d *disaster) end() {
	c := d.c
	for id, o := range c.osds {
		o.isWithheld = false
		if slices.Contains(d.misled, id) {
			d.operator.loseDisk(o)
		} else if !o.Up() {
			d.after(0, time.Second, func() { c.restart(o) })
		}
	}
	c.monList = slices.Clone(c.monList) // running monitors share it
	for i, n := range c.mons {
		if n.member.isOutside {
			m := &c.monList[i]
			m.Store = randomUUID(d.rand)
			n.spec.Member, n.isWithheld = mon.MemberID(m.Name, m.Store), false
			c.restart(n)
		}
	}
	d.addMonitors(0)
}

// addMonitors adds the monitors from index i on, one at a time, and then ends the disaster.
func (d *disaster) addMonitors(i int) {
	if i == len(d.c.mons) && d.isRegisteringKeys {
		d.after(adviceEvery, adviceEvery, func() { d.addMonitors(i) })
		return
	}
	if i == len(d.c.mons) {
		d.disaster, d.monsSince = nil, len(d.c.states())-1
		return
	}
	m := d.c.monList[i]
	if slices.Contains(d.c.state().Members(), d.c.mons[i].spec.Member) && !d.c.mons[i].member.isOutside {
		d.addMonitors(i + 1)
		return
	}
	d.operator.command(func(objecter.Done) {
		d.after(0, time.Second, func() { d.addMonitors(i) })
	}, "mon add", "name", m.Name, "store", m.Store.String(), "control", m.Control)
}

func (d *disaster) narrate(text string) {
	d.c.w.Note("mons", "recover", text)
	d.operator.story.narrate("sim", text)
}

// awaitMonitors lets the operator finish the recovery of the monitors, after the other faults have ended.
func (inj *injector) awaitMonitors() {
	if inj.disasters == 0 {
		return
	}
	inj.operator.releaseKept()
	for _, o := range inj.c.osds {
		inj.c.restart(o)
	}
	if !inj.c.runUntil(2*time.Minute, func() bool { return inj.disaster == nil }) {
		inj.wrongData(doesNotLeadBack, "the monitors are not recovered two minutes after the last fault")
	}
}

var advisedRelease = regexp.MustCompile(`zeph osd release ([0-9]+) --yes`)

// releaseKept follows the advice of OSD_KEPT_PGS for the rest of the run. Monitors that were recovered from the OSDs
// may have no record of the epochs that another OSD has missed, so that OSD cannot prove any removal in them.
func (op *operator) releaseKept() {
	op.command(func(d objecter.Done) {
		op.c.w.After(adviceEvery, op.releaseKept)
		op.giveUpWitnesses(d.Bulk)
		advice := advisedRelease.FindSubmatch(d.Bulk)
		if advice == nil {
			return
		}
		op.c.countRareState("operator runs osd release")
		id := osdmap.OSDID(must(strconv.Atoi(string(advice[1]))))
		op.submit(func(t core.Token) core.Event {
			return objecter.OSDCommand{Token: t, OSD: id, Name: "osd release", Timeout: adviceEvery}
		}, func(objecter.Done) {})
	}, "health")
}

var advisedWitnessLoss = regexp.MustCompile(`if they are permanently gone: zeph osd lost ([0-9 ]+) --yes`)

// giveUpWitnesses follows the advice of MON_UNCONFIRMED for the disks that the operator has replaced. The recovery has
// undone the command that declared them lost, and their empty successors can confirm nothing.
func (op *operator) giveUpWitnesses(health []byte) {
	advice := advisedWitnessLoss.FindSubmatch(health)
	if advice == nil {
		return
	}
	for id := range strings.FieldsSeq(string(advice[1])) {
		if o := op.c.osds[must(strconv.Atoi(id))]; op.declaredLost[o] > 0 && op.hasOtherStore(o) {
			op.command(nil, "osd lost", "id", id, "yes", "true")
		}
	}
}
