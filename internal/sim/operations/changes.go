package operations

import (
	"fmt"
	"slices"
)

// A change returns its steps, or none if it is not legal at this point.
type change func(*plan) []string

// changes has the operator's repertoire, in which frequent changes appear several times.
var changes = []change{
	(*plan).addOSD, (*plan).addHost, (*plan).addHost, (*plan).drainOSD, (*plan).drainHost, (*plan).markOut,
	(*plan).restart, (*plan).killDisk, (*plan).purge, (*plan).purge, (*plan).reweight, (*plan).changeWeight,
	(*plan).useRacks, (*plan).useRacks, (*plan).useClasses, (*plan).resize, (*plan).grow, (*plan).autoscale,
	(*plan).returnWhileDown, (*plan).reweighWhileDown,
	(*plan).createPool, (*plan).pause, (*plan).undo, (*plan).undo, (*plan).undo, (*plan).undo,
}

// singleChanges has the changes for runs in which nothing else happens.
var singleChanges = []change{
	(*plan).addHost, (*plan).addHost, (*plan).drainOSD, (*plan).drainHost, (*plan).killDisk,
	(*plan).undoDrainAtOnce, (*plan).moveIntoRack, (*plan).outAndIn, (*plan).addOSD, (*plan).returnWhileDown,
}

func (p *plan) addOSD() []string {
	host := p.hosts[p.anyOSD()]
	if !p.isUnchanged(host) {
		return nil
	}
	return p.join(host, 1)
}

// addHost adds a host. It has no rack, so a rule by rack needs health's advice afterward.
func (p *plan) addHost() []string {
	return p.join(slices.Max(p.hosts)+1, max(2+p.rand.IntN(2), p.leastOSDs+1))
}

func (p *plan) join(host, count int) []string {
	if len(p.hosts)+count > mostOSDs {
		return nil
	}
	p.hosts = append(p.hosts, slices.Repeat([]int{host}, count)...)
	return []string{fmt.Sprintf("do: add, count: %d, host: h%d", count, host)}
}

// undoable returns a step, and remembers the step that undoes it.
func (p *plan) undoable(step, undo string) []string {
	p.undos = append(p.undos, []string{undo})
	return []string{step}
}

func (p *plan) drainOSD() []string {
	id := p.anyOSD()
	if !p.mayLose(id) {
		return nil
	}
	return p.undoable(fmt.Sprint("do: drain, osd: ", id), fmt.Sprint("do: weight, to: 1, osd: ", id))
}

func (p *plan) drainHost() []string {
	host := p.hosts[p.anyOSD()]
	if p.needsAllHosts || !p.isUnchanged(host) || !p.impair(host) {
		return nil
	}
	p.changed = append(p.changed, p.osdsOn(host)...)
	return p.undoable(fmt.Sprint("do: drain, host: h", host), fmt.Sprint("do: weight, to: 1, host: h", host))
}

func (p *plan) markOut() []string {
	id := p.anyOSD()
	if id == p.dead || !p.mayLose(id) {
		return nil
	}
	return p.undoable(fmt.Sprint("do: out, osd: ", id), fmt.Sprint("do: in, osd: ", id))
}

// restart stops an OSD or a host, for a moment or for long enough to be marked out.
func (p *plan) restart() []string {
	id, seconds := p.anyOSD(), []int{2, 6, 25}[p.rand.IntN(3)]
	if p.dead >= 0 && p.hosts[id] == p.hosts[p.dead] {
		return nil
	}
	on := fmt.Sprint("osd: ", id)
	if p.rand.IntN(3) == 0 {
		on = fmt.Sprint("host: h", p.hosts[id])
	}
	return []string{fmt.Sprintf("do: safe-stop, %s, for: %ds", on, seconds)}
}

// killDisk lets one OSD die permanently. It is the only event that no guard has allowed, so it must come first,
// when every PG can afford it.
func (p *plan) killDisk() []string {
	id := p.anyOSD()
	if p.dead >= 0 || len(p.steps) > 0 || !p.mayLose(id) {
		return nil
	}
	p.dead = id
	return []string{fmt.Sprint("do: kill, osd: ", id)}
}

// purge empties an OSD, and then reuses its id for an empty disk.
func (p *plan) purge() []string {
	id := p.anyOSD()
	if id == p.dead || !p.mayLose(id) {
		return nil
	}
	verb := []string{"out", "drain"}[p.rand.IntN(2)]
	return []string{fmt.Sprintf("do: %s, osd: %d", verb, id), fmt.Sprint("do: purge, osd: ", id)}
}

// returnWhileDown empties an OSD, stops it for a repair, and takes it back before it has started again.
func (p *plan) returnWhileDown() []string {
	id := p.anyOSD()
	if id == p.dead || !p.mayLose(id) {
		return nil
	}
	leave, comeBack := "do: out", "do: in"
	if p.rand.IntN(2) == 0 {
		leave, comeBack = "do: drain", "do: weight, to: 1"
	}
	steps := []string{fmt.Sprint(leave, ", osd: ", id)}
	if len(p.steps) == 0 { // later, the PGs may need health's advice to become clean
		steps = append(steps, "after: 2s, do: wait", // for the PGs to report that they are moving
			"when: balancer resting, within: 10m, do: wait", "when: all pgs clean, within: 10m, do: wait")
	}
	return append(steps, whileDown(id, comeBack)...)
}

func (p *plan) reweighWhileDown() []string {
	id := p.anyOSD()
	if id == p.dead || !p.mayChange(id) {
		return nil
	}
	return whileDown(id, "do: weight, to: 2")
}

// whileDown returns the steps that change an OSD while it is stopped, for less time than it takes to be marked out.
func whileDown(id int, step string) []string {
	return []string{fmt.Sprintf("do: safe-stop, osd: %d, for: 10s", id), fmt.Sprint(step, ", osd: ", id)}
}

func (p *plan) reweight() []string {
	id := p.anyOSD()
	if id == p.dead || !p.mayChange(id) {
		return nil
	}
	p.undos = append(p.undos, []string{fmt.Sprint("do: reweight, to: 1, osd: ", id)})
	return []string{fmt.Sprintf("do: reweight, to: 0.%d, osd: %d", 5+p.rand.IntN(4), id)}
}

func (p *plan) changeWeight() []string {
	id := p.anyOSD()
	if !p.mayChange(id) {
		return nil
	}
	p.undos = append(p.undos, []string{fmt.Sprint("do: weight, to: 1, osd: ", id)})
	return []string{fmt.Sprintf("do: weight, to: %s, osd: %d", []string{"0.5", "2", "3"}[p.rand.IntN(3)], id)}
}

func moveToRack(host int) string {
	return command("crush move", fmt.Sprint("name=h", host), fmt.Sprintf("location=rack=r%d root=default", host%racks))
}

func setRule(to *pool, rule string) string {
	return command("pool set", "name="+to.name, "key=rule", "value="+rule, "yes=true")
}

// useRacks first puts the hosts into racks, and later gives a pool the rule by rack.
func (p *plan) useRacks() (steps []string) {
	if !p.hasRacks {
		p.hasRacks = true
		for host := range firstHosts {
			steps = append(steps, moveToRack(host))
		}
		steps = append(steps, command("crush rule create-replicated", "name=racks", "type=rack"))
	}
	if to := p.anyPool(); !to.isErasure && to.size <= racks {
		to.isByRack = true
		steps = append(steps, setRule(to, "racks"))
	}
	return steps
}

// useClasses first gives one OSD of each host the class ssd, and later restricts a pool to those.
func (p *plan) useClasses() (steps []string) {
	if !p.hasClasses {
		p.hasClasses = true
		for host := range firstHosts {
			steps = append(steps, command("crush set-device-class", "class=ssd", fmt.Sprint("ids=", p.osdsOn(host)[0])))
		}
		steps = append(steps, command("crush rule create-replicated", "name=ssd", "type=host", "class=ssd"))
	}
	if to := p.anyPool(); !to.isErasure && !to.isByRack {
		p.undos = append(p.undos, []string{setRule(to, "replicated_rule")})
		steps = append(steps, setRule(to, "ssd"))
	}
	return steps
}

func (p *plan) resize() []string {
	to := p.anyPool()
	if to.isErasure || to.isByRack {
		return nil
	}
	to.size = 7 - to.size // 3 or 4
	return []string{fmt.Sprintf("do: pool, pool: %s, size: %d", to.name, to.size)}
}

func (p *plan) grow() []string {
	to := p.anyPool()
	if to.pgs >= 32 {
		return nil
	}
	to.pgs += 1 + p.rand.IntN(to.pgs)
	return []string{fmt.Sprintf("do: pool, pool: %s, pg_num: %d", to.name, to.pgs)}
}

// autoscale lets the autoscaler grow a pool of 16 PGs to 64.
func (p *plan) autoscale() []string {
	to := p.anyPool()
	if to.pgs != 16 {
		return nil
	}
	to.pgs = 64
	return []string{
		command("config set", "name=osd_pool_default_pg_num", "value=64"),
		command("pool set", "name="+to.name, "key=pg_autoscale_mode", "value=on", "yes=true"),
	}
}

func (p *plan) createPool() []string {
	return []string{fmt.Sprintf("do: create, pool: empty%d, pg_num: 8, size: 3", len(p.steps))}
}

func (p *plan) pause() []string {
	return []string{fmt.Sprintf("do: flag, flag: norebalance, for: %ds", 1+p.rand.IntN(10))}
}

func (p *plan) undo() []string {
	if len(p.undos) == 0 {
		return nil
	}
	i := p.rand.IntN(len(p.undos))
	steps := p.undos[i]
	p.undos = slices.Delete(p.undos, i, i+1)
	return steps
}

// undoDrainAtOnce undoes a drain before its first PG has arrived.
func (p *plan) undoDrainAtOnce() []string {
	id := p.anyOSD()
	return []string{fmt.Sprint("do: drain, osd: ", id), fmt.Sprint("do: weight, to: 1, osd: ", id)}
}

func (p *plan) moveIntoRack() []string { return []string{moveToRack(p.hosts[p.anyOSD()])} }

// outAndIn takes an OSD out of service for a moment, which drops its upmaps.
func (p *plan) outAndIn() []string {
	id := p.anyOSD()
	return []string{fmt.Sprintf("do: safe-stop, osd: %d, for: 1s", id), fmt.Sprintf("do: out, osd: %d, for: 2s", id)}
}
