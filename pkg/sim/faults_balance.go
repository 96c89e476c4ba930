package sim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/objecter"
	"zeph/pkg/wire"
)

// balancerSettings makes the balancer fast enough to act several times in a run, even while data is still moving.
func (c *Cluster) balancerSettings() []wire.Setting {
	r := core.RandFor(c.cfg.Seed, "draw/balance")
	return []wire.Setting{
		{Name: "balancer_interval", Value: pick(r, "200ms", "200ms", "1s")},
		{Name: "balancer_max_moves", Value: pick(r, "2", "4", "32")},
		{Name: "target_max_misplaced_ratio", Value: pick(r, "0.05", "1", "1")},
	}
}

// balance turns the balancer on and has an operator make a random change to the cluster, to test that upmap entries
// remain valid.
func (st *striker) balance() {
	c := st.c
	c.operator.command(nil, "balancer on")
	switch st.rand.IntN(8) {
	case 0:
		st.after(0, 2*time.Second, func() { st.commandsInTurn([]string{"balancer off"}) })
	case 1:
		c.operator.command(nil, "balancer mode", "mode", pick(st.rand, "upmap", "upmap-read"))
	case 2:
		id := st.rand.IntN(len(c.osds))
		c.operator.command(nil, "osd drain", "id", strconv.Itoa(id))
		st.after(time.Second, 3*time.Second, func() {
			st.commandsInTurn([]string{"crush weight", "name", fmt.Sprint("osd.", id), "weight", "1"})
		})
	case 3:
		st.restrictToClass()
	default:
		for range 4 {
			st.after(0, time.Second, st.upmapAtRandom)
		}
	}
}

// upmapAtRandom requests that a replica be moved to a random OSD. The monitors must reject the request if the CRUSH
// rule forbids that placement.
func (st *striker) upmapAtRandom() {
	pg := pick(st.rand, st.c.allPGs()...)
	if raw := st.c.mapping(pg).Raw; len(raw) > 0 {
		entry := fmt.Sprintf("%v %d %d", pg, pick(st.rand, raw...), st.rand.IntN(len(st.c.osds)))
		st.commandsInTurn([]string{"osd upmap", "items", entry})
	}
}

// restrictToClass switches the first pool to a CRUSH rule that is limited to one device class, which contains every OSD
// except osd.0.
func (st *striker) restrictToClass() {
	c := st.c
	if pool, ok := c.state().Map().Pool(c.pool); ok && c.upmaps.ruleBefore == "" {
		c.upmaps.ruleBefore = fmt.Sprintf("%d", pool.Rule)
	}
	var ids []string
	for id := 1; id < c.cfg.OSDs; id++ {
		ids = append(ids, strconv.Itoa(id))
	}
	rule := [][]string{{"crush rule create-replicated", "name", "ssd_only", "class", "ssd"}}
	if c.cfg.K > 0 {
		rule = [][]string{
			{"osd erasure-code-profile set", "name", "ssd_only", "profile", "crush-device-class=ssd"},
			{"crush rule create-erasure", "name", "ssd_only", "profile", "ssd_only"},
		}
	}
	st.commandsInTurn(slices.Concat(
		[][]string{{"crush set-device-class", "class", "ssd", "ids", strings.Join(ids, ",")}},
		rule,
		[][]string{{"pool set", "name", c.pools[0].Name, "rule", "ssd_only"}},
	)...)
}

// commandsInTurn sends the commands one after another, waiting for each to complete. It stops when the fault phase
// ends, because a later change would never be undone.
func (st *striker) commandsInTurn(all ...[]string) {
	if len(all) > 0 && !st.faultsEnded {
		st.c.operator.command(func(objecter.Done) { st.commandsInTurn(all[1:]...) }, all[0][0], all[0][1:]...)
	}
}

// endBalance reverts the operator's changes but leaves the balancer on.
func (c *Cluster) endBalance() {
	for id := range c.osds {
		c.commandUntilDone("crush weight", "name", fmt.Sprint("osd.", id), "weight", "1")
	}
	if rule := c.upmaps.ruleBefore; rule != "" {
		c.commandUntilDone("pool set", "name", c.pools[0].Name, "rule", rule)
	}
	c.commandUntilDone("balancer on")
}
