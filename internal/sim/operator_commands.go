package sim

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strconv"
	"time"

	"zeph/internal/core/objecter"
	"zeph/internal/sim/scenario"
	"zeph/pkg/crush"
)

// runCommand sends a command to the monitors and advances the simulation until the reply arrives. It leaves the
// error, if any, in op.setback.
func (op *operator) runCommand(name string, args ...string) {
	over := false
	op.command(func(d objecter.Done) { over, op.setback = true, errorText(d.Err) }, name, args...)
	op.c.runUntil(20*time.Second, func() bool { return over })
}

// onReply receives the result of a command, and says whether to send it again if it has failed.
type onReply func(err error) (retry bool)

func alwaysRetry(error) bool { return true }

// sendCommands sends a scenario step's commands. One for a PG is sent only once.
func (op *operator) sendCommands(all []scenario.Command, then onReply) {
	for _, one := range all {
		if one.PG == "" {
			op.repeatCommand(then, one.Name, one.Args...)
		} else if id, ok := op.c.parsePG(one.PG); ok {
			op.commandPGThen(id, one.Name, func(d objecter.Done) { then(d.Err) })
		}
	}
}

// repeatCommand sends a command and retries until it succeeds or the fault phase ends.
func (op *operator) repeatCommand(then onReply, name string, args ...string) {
	op.command(func(d objecter.Done) {
		retry := then(d.Err)
		if d.Err == nil || op.c.faultsEnded {
			return
		}
		op.narrateRejection(name, d.Err)
		if retry {
			op.c.w.After(time.Second, func() { op.repeatCommand(then, name, args...) })
		}
	}, name, args...)
}

// narrateRejection records in the run's event narrative that a command was rejected. The caller keeps retrying the
// command, because it may be accepted later, but the rejection is recorded only once.
func (op *operator) narrateRejection(name string, err error) {
	text := name + " is refused: " + err.Error()
	op.setback = text
	if !slices.ContainsFunc(op.story.lines, func(t StoryLine) bool { return t.Text == text }) {
		op.story.narrate("sim", text)
	}
}

// commandUntilDone sends a command and retries until it succeeds.
func (op *operator) commandUntilDone(name string, args ...string) {
	op.command(func(d objecter.Done) {
		if d.Err != nil {
			op.c.w.After(time.Second, func() { op.commandUntilDone(name, args...) })
		}
	}, name, args...)
}

// awaitCommands waits for the operator commands sent during the fault phase to complete. A command that was applied
// later could undo the cleanup that endFaults performs.
func (op *operator) awaitCommands() {
	if len(op.open) == 0 {
		return
	}
	for _, m := range op.c.mons {
		m.StickLog(false)
		m.Resume()
		m.Start()
	}
	op.c.runUntil(6*time.Second, func() bool { return len(op.open) == 0 })
}

// makePools creates the pools, each with a rule for its failure domain.
func (op *operator) makePools() bool {
	if op.c.real != nil {
		return op.installMap()
	}
	for i := range op.c.pools {
		p := &op.c.pools[i]
		op.makePool(&p.Pool)
		m := op.c.state().Map()
		made, ok := m.PoolNamed(p.Name)
		p.id = made.ID
		if !ok {
			op.violation("the cluster does not start", "pool "+p.Name+" was not created: "+op.setback)
			return false
		}
	}
	return true
}

func (op *operator) makePool(p *scenario.Pool) {
	args := []string{"read_lease_interval", scenario.Millis(op.c.cfg.Lease)}
	if p.PerZone > 1 {
		args = append(args, "rule", op.addNestedRule(p, p.PerZone, "host"))
	}
	if p.PerHost > 1 {
		args = append(args, "rule", op.addNestedRule(p, p.PerHost, "osd"))
	}
	if p.K > 0 {
		// The leader rejects an erasure pool until every monitor has reported support for erasure coding. A monitor may
		// still be joining, so retry.
		exists := func() bool { _, ok := op.c.state().Map().PoolNamed(p.Name); return ok }
		for try := 0; try < 10 && !exists(); try++ {
			for _, do := range p.ErasureCommands(args...) {
				op.runCommand(do.Name, do.Args...)
			}
			op.c.runUntil(time.Second, exists)
		}
		return
	}
	args = slices.Concat([]string{"name", p.Name, "size", strconv.Itoa(p.Size), "min_size", strconv.Itoa(p.MinSize),
		"pg_num", strconv.Itoa(p.PGs)}, args, []string{"yes", "true"}) // "yes" confirms a long lease
	if p.Domain != "host" && p.PerZone <= 1 {
		op.runCommand("crush rule create-replicated", "name", "by-"+p.Domain, "type", p.Domain)
		args = append(args, "rule", "by-"+p.Domain)
	}
	op.runCommand("pool create", args...)
}

// addNestedRule adds a CRUSH rule that picks the pool's failure domains, and then n items of the inner type in each. It
// returns the rule's name. No command creates such a rule, so it replaces the CRUSH map, as an operator would.
func (op *operator) addNestedRule(p *scenario.Pool, n int, inner string) string {
	old := op.c.state().Map().Crush()
	root, _ := old.ItemNamed("default")
	outerType, _ := old.TypeNamed(p.Domain)
	innerType, _ := old.TypeNamed(inner)
	rule := crush.Rule{Name: p.Domain + "s-" + strconv.Itoa(len(old.Rules)), Type: crush.Replicated, MinSize: 1, MaxSize: 255}
	choose, chooseLeaf := crush.OpChooseFirstn, crush.OpChooseleafFirstn
	if p.K > 0 {
		rule.Type, choose, chooseLeaf = crush.Erasure, crush.OpChooseIndep, crush.OpChooseleafIndep
	}
	rule.Steps = []crush.Step{
		{Op: crush.OpSetChooseTries, Arg1: 100},
		{Op: crush.OpTake, Arg1: int32(root)},
		{Op: choose, Arg1: int32((p.Size + n - 1) / n), Arg2: int32(outerType)},
		{Op: chooseLeaf, Arg1: int32(n), Arg2: int32(innerType)},
		{Op: crush.OpEmit},
	}
	for _, r := range old.Rules {
		rule.ID = max(rule.ID, r.ID+1)
	}
	next := old.Clone()
	next.Rules = append(next.Rules, rule)
	encoded, err := next.MarshalBinary()
	if err != nil {
		panic("sim: " + err.Error())
	}
	op.commandUntilDone("crush set", "map", base64.StdEncoding.EncodeToString(encoded), "base", old.Fingerprint())
	return rule.Name
}

// endBacklog lets recovery continue.
func (op *operator) endBacklog() { op.commandUntilDone("flag unset", "flag", "norecover") }

// restoreCrushItem restores the host and weight of an OSD.
func (op *operator) restoreCrushItem(id int) {
	name := fmt.Sprint("osd.", id)
	op.commandUntilDone("crush move", "name", name, "location", fmt.Sprint("host=h", op.c.hostOf(id)))
	op.commandUntilDone("crush weight", "name", name, "weight", "1")
}
