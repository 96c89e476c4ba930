package sim

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/pkg/objecter"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// After a disk fault, the simulated operator reads "zeph health" and runs the commands that it advises. Apart from
// knowing which disk has failed, the operator has no insight into the cluster, so advice that is missing, rejected or
// harmful shows up as a violation.

// onCall is the state of the operator who follows health's advice.
type onCall struct {
	isActive bool
	epoch    osdmap.Epoch // the map epoch at the previous look
	seen     []string     // the commands advised at the previous look
	useless  string       // the last command that succeeded without changing anything
}

// adviceEvery is how often the operator reads health.
const adviceEvery = time.Second

// advisedCommand matches the commands that the operator knows, and their argument.
var advisedCommand = regexp.MustCompile(`zeph (osd lost|pg repair|pg unfound revert|pg unfound delete) (ID|[0-9][0-9a-f.]*(?: [0-9]+)*)`)

// callOperator makes the operator follow health's advice until no disk is faulty. Scenario steps do not call the
// operator, because in a scenario the later steps play that role.
func (c *Cluster) callOperator() {
	if !c.onCall.isActive {
		c.onCall = onCall{isActive: true}
		c.w.After(adviceEvery, c.readHealth)
	}
}

func (c *Cluster) readHealth() {
	if c.onCall.isActive = c.hasFaultyDisk(); !c.onCall.isActive {
		return
	}
	c.operator.command(func(d objecter.Done) {
		var health status.Health
		if d.Err == nil && json.Unmarshal(d.Bulk, &health) == nil {
			c.followAdvice(health.Checks)
		}
		c.w.After(adviceEvery, c.readHealth)
	}, "health")
}

// followAdvice runs the first applicable command of each check. It ignores advice until it has been given twice for the
// same map, as a person would not react to a state that passes in a moment.
func (c *Cluster) followAdvice(checks []status.Check) {
	k := &c.onCall
	before := k.seen
	if k.epoch != c.state().Epoch() {
		before, k.useless = nil, ""
	}
	k.epoch, k.seen = c.state().Epoch(), nil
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
			if c.runAdvised(text, command[1], command[2]) {
				running = append(running, text)
				break
			}
		}
	}
}

// runAdvised runs an advised command, given as its full text, name and argument. It returns false if the command does
// not apply, so that the operator moves on to the next one.
func (c *Cluster) runAdvised(text, name, arg string) bool {
	if name == "osd lost" {
		return slices.ContainsFunc(strings.Fields(arg), c.markLost)
	}
	// Before it suggests giving up objects, health advises starting the OSDs that are down.
	id, err := osdmap.ParsePGID(arg)
	if err != nil || name != "pg repair" && !c.allSurvivorsAreUp() {
		return true
	}
	if name == "pg unfound revert" {
		c.noteServedAlone(id)
	}
	c.operator.commandPGThen(id, name, func(d objecter.Done) {
		var objects []string
		switch {
		case d.Err != nil:
		case name != "pg repair" && json.Unmarshal(d.Bulk, &objects) == nil && len(objects) == 0:
			c.onCall.useless = text
		default:
			c.countRareState("operator runs " + name)
			c.narrate("sim", "as health advises, the operator runs "+text)
		}
	})
	return true
}

// markLost follows the advice to mark an OSD lost, if that OSD's disk has really failed.
func (c *Cluster) markLost(arg string) bool {
	id, err := strconv.Atoi(arg)
	if err != nil { // the advice leaves it to the operator to know which OSD is gone
		id = c.lost
	}
	o, exists := c.state().Map().OSD(osdmap.OSDID(id))
	isCorrupt := func(f diskFault) bool { return f.disk == c.stores[id] && f.object == "" }
	switch {
	case !exists || o.LostAt > o.UpFrom:
		return false
	case id == c.lost:
		c.judgeWaitsFor(osdmap.OSDID(id))
		c.operator.command(nil, "osd lost", "id", strconv.Itoa(id), "yes", "true")
	case o.Up && !c.gone[id] && slices.ContainsFunc(c.budget.faults, isCorrupt):
		c.loseDisk(c.osds[id])
	default:
		return false
	}
	c.countRareState("operator runs osd lost")
	c.narrate("sim", fmt.Sprint("as health advises, the operator runs zeph osd lost ", id))
	return true
}

// allSurvivorsAreUp reports whether every OSD is up, except for the one that was removed permanently.
func (c *Cluster) allSurvivorsAreUp() bool {
	for id, o := range c.osds {
		if id != c.lost && !(o.Up() && c.state().Map().IsUp(osdmap.OSDID(id))) {
			return false
		}
	}
	return true
}
