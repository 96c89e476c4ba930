package sim

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// After a disk fault, the simulated operator reads "zeph health" and runs the commands that it advises. Apart from
// knowing which disk has failed, the operator has no insight into the cluster, so advice that is missing, rejected or
// harmful shows up as a violation. It is no more careful than the commands are: it does not wait for OSDs that are down,
// and tries the next command if one is of no use.

// operator administers the cluster: it creates the pools, sends commands, restarts daemons and replaces disks.
type operator struct {
	*client
	reporter
	budget *budget
	story  *story
	needs  *needChecker

	setback      string                  // why the latest step had no effect; see Live.Try
	declaredLost map[*Node]time.Duration // when each OSD's old disk was last declared lost; never iterated
	onCall       onCall
	copies       map[string]string // the data of the objects that the operator could write again, by name
}

// onCall is the operator's state while it follows health's advice.
type onCall struct {
	isActive bool
	epoch    osdmap.Epoch // the map epoch at the previous poll
	seen     []string     // the commands advised at the previous poll
	useless  string       // the last command that succeeded without changing anything
}

// adviceEvery is how often the operator reads health.
const adviceEvery = time.Second

// advisedCommand matches the commands that the operator knows, and their argument. The operator leaves the workload's
// objects to their clients, whose history has to include every write.
var advisedCommand = regexp.MustCompile(
	`zeph (osd lost|osd dismiss|pg repair|pg unfound revert|pg unfound delete|put|rm) ([\w-]+/ruin\.\d+|ID|[0-9][0-9a-f.]*(?: [0-9]+)*)`)

// alert makes the operator follow health's advice until no disk is faulty. Scenario steps do not alert the operator,
// because in a scenario the later steps play that role.
func (op *operator) alert() {
	if !op.onCall.isActive {
		op.onCall = onCall{isActive: true}
		op.c.w.After(adviceEvery, op.readHealth)
	}
}

func (op *operator) readHealth() {
	if op.onCall.isActive = op.budget.hasFaultyDisk(); !op.onCall.isActive {
		return
	}
	op.consultHealth(func() { op.c.w.After(adviceEvery, op.readHealth) })
}

// consultHealth reads health once, and follows its advice.
func (op *operator) consultHealth(then func()) {
	op.command(func(d objecter.Done) {
		var health status.Health
		if d.Err == nil && json.Unmarshal(d.Bulk, &health) == nil {
			op.followAdvice(health.Checks)
		}
		then()
	}, "health")
}

// followAdvice runs the first applicable command of each check. It ignores advice until it has been given twice for the
// same map, as a person would not react to a state that passes in a moment.
func (op *operator) followAdvice(checks []status.Check) {
	k := &op.onCall
	before := k.seen
	if k.epoch != op.c.state().Epoch() {
		before, k.useless = nil, ""
	}
	k.epoch, k.seen = op.c.state().Epoch(), nil
	var running []string // several checks may give the same advice
	for _, check := range checks {
		commands := advisedCommand.FindAllStringSubmatch(strings.Join(check.Next, "\n"), -1)
		for _, command := range commands {
			k.seen = append(k.seen, command[0])
		}
		for _, command := range commands {
			text := command[0]
			if text == k.useless {
				continue
			}
			if !slices.Contains(before, text) || slices.Contains(running, text) {
				break
			}
			if op.runAdvised(text, command[1], command[2]) {
				running = append(running, text)
				break
			}
		}
	}
}

// runAdvised runs an advised command, given as its full text, name and argument. It returns false if the command does
// not apply, so that the operator moves on to the next one.
func (op *operator) runAdvised(text, name, arg string) bool {
	if name == "osd lost" {
		return slices.ContainsFunc(strings.Fields(arg), op.markLost)
	}
	if _, object, isObject := strings.Cut(arg, "/"); isObject {
		return op.replace(text, name, object)
	}
	if name == "osd dismiss" {
		op.dismiss(arg)
	} else if id, err := osdmap.ParsePGID(arg); err == nil {
		op.repairPG(id, text, name)
	}
	return true
}

// dismiss follows the advice to clear OSD_SPLIT_BRAIN.
func (op *operator) dismiss(osd string) {
	op.budget.noteDismissed(osd)
	op.c.countRareState("operator runs osd dismiss")
	op.story.narrate("sim", "as health advises, the operator runs zeph osd dismiss "+osd)
	op.command(nil, "osd dismiss", "id", osd, "yes", "true")
}

// repairPG runs an advised command on a PG. If it is rejected, the operator does what the error advises first.
func (op *operator) repairPG(id osdmap.PGID, text, name string, args ...wire.Setting) {
	if name == "pg unfound delete" || args != nil { // these may take a version from a snapshot
		op.budget.noteRevert(id)
	}
	op.commandPGThen(id, name, func(d objecter.Done) {
		var objects []string
		switch {
		case d.Err != nil && strings.Contains(d.Err.Error(), "run zeph pg unfound revert"):
			op.onCall.useless = ""
		case d.Err != nil && strings.HasSuffix(d.Err.Error(), "add --force") && args == nil:
			op.repairPG(id, text, name, wire.Setting{Name: "force", Value: "true"})
		case d.Err != nil, strings.HasSuffix(d.Body.(*wire.CommandReply).Text, "has no unfound objects"): // the report was stale
		case name != "pg repair" && json.Unmarshal(d.Bulk, &objects) == nil && len(objects) == 0:
			op.onCall.useless = text
		default:
			op.c.countRareState("operator runs " + name)
			op.story.narrate("sim", "as health advises, the operator runs "+text)
		}
	}, args...)
}

// replace follows the advice to put a corrupt object again, if the operator has a copy, or to remove it.
func (op *operator) replace(text, name, object string) bool {
	data, hasCopy := op.copies[object]
	step := wire.Step{Op: wire.StepRemove}
	if hasCopy != (name == "put") {
		return false
	}
	if hasCopy {
		step = wire.Step{Op: wire.StepWriteFull, Length: uint64(len(data))}
	}
	op.submit(op.writeEvent(object, data, step), func(d objecter.Done) {
		if d.Err == nil {
			op.c.countRareState("operator runs " + name)
			op.story.narrate("sim", "as health advises, the operator runs "+text)
		}
	})
	return true
}

// writeEvent returns an argument for submit that writes an object.
func (op *operator) writeEvent(object, bulk string, steps ...wire.Step) func(core.Token) core.Event {
	return func(t core.Token) core.Event {
		return objecter.Write{Token: t, Object: op.c.objectNamed(object), Steps: steps, Bulk: []byte(bulk), Timeout: 5 * time.Second}
	}
}

// markLost follows the advice to mark an OSD lost, if that OSD's disk has really failed.
func (op *operator) markLost(arg string) bool {
	id, err := strconv.Atoi(arg)
	if err != nil { // the advice leaves it to the operator to know which OSD is gone
		id = op.c.lost
	}
	o, exists := op.c.state().Map().OSD(osdmap.OSDID(id))
	isCorrupt := func(f diskFault) bool { return f.disk == op.c.stores[id] && f.object == "" }
	switch {
	case !exists || o.LostAt > o.UpFrom:
		return false
	case id == op.c.lost:
		op.needs.checkWaitsFor(osdmap.OSDID(id))
		op.command(nil, "osd lost", "id", strconv.Itoa(id), "yes", "true")
	case o.Up && !op.c.gone[id] && slices.ContainsFunc(op.budget.faults, isCorrupt):
		op.loseDisk(op.c.osds[id])
	default:
		return false
	}
	op.c.countRareState("operator runs osd lost")
	op.story.narrate("sim", fmt.Sprint("as health advises, the operator runs zeph osd lost ", id))
	return true
}
