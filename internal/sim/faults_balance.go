package sim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/pkg/wire"
)

// balancerSettings makes the balancer fast enough to act several times in a run, even while data is still moving.
func (s *settings) balancerSettings() []wire.Setting {
	r := core.RandFor(s.Seed, "draw/balance")
	return []wire.Setting{
		{Name: "balancer_interval", Value: pick(r, "200ms", "200ms", "1s")},
		{Name: "balancer_max_moves", Value: pick(r, "2", "4", "32")},
		{Name: "target_max_misplaced_ratio", Value: pick(r, "0.05", "1", "1")},
	}
}

// disturbBalancer turns the balancer on and has an operator make a random change to the cluster, to test that upmap
// entries remain valid.
func disturbBalancer(f *fault) {
	c := f.c
	f.operator.command(nil, "balancer on")
	switch f.rand.IntN(8) {
	case 0:
		f.after(0, 2*time.Second, func() { f.commandsInTurn([]string{"balancer off"}) })
	case 1:
		f.operator.command(nil, "balancer mode", "mode", pick(f.rand, "upmap", "upmap-read"))
	case 2:
		id := f.rand.IntN(len(c.osds))
		f.operator.command(nil, "osd drain", "id", strconv.Itoa(id))
		f.after(time.Second, 3*time.Second, func() {
			f.commandsInTurn([]string{"crush weight", "name", fmt.Sprint("osd.", id), "weight", "1"})
		})
	case 3:
		f.restrictToClass()
	default:
		for range 4 {
			f.after(0, time.Second, f.upmapAtRandom)
		}
	}
}

// upmapAtRandom requests that a replica be moved to a random OSD. The monitors must reject the request if the CRUSH
// rule forbids that placement.
func (f *fault) upmapAtRandom() {
	pg := pick(f.rand, f.c.allPGs()...)
	if raw := f.c.mapping(pg).Raw; len(raw) > 0 {
		entry := fmt.Sprintf("%v %d %d", pg, pick(f.rand, raw...), f.rand.IntN(len(f.c.osds)))
		f.commandsInTurn([]string{"osd upmap", "items", entry})
	}
}

// restrictToClass switches the first pool to a CRUSH rule that is limited to one device class, which contains every OSD
// except osd.0.
func (f *fault) restrictToClass() {
	c := f.c
	if pool, ok := c.state().Map().Pool(c.pools[0].id); ok && f.ruleBefore == "" {
		f.ruleBefore = fmt.Sprintf("%d", pool.Rule)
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
	f.commandsInTurn(slices.Concat(
		[][]string{{"crush set-device-class", "class", "ssd", "ids", strings.Join(ids, ",")}},
		rule,
		[][]string{{"pool set", "name", c.pools[0].Name, "rule", "ssd_only"}},
	)...)
}

// commandsInTurn sends the commands one after another, waiting for each to complete. It stops when the fault phase
// ends, because a later change would never be undone.
func (f *fault) commandsInTurn(all ...[]string) {
	if len(all) > 0 && !f.c.faultsEnded {
		f.operator.command(func(objecter.Done) { f.commandsInTurn(all[1:]...) }, all[0][0], all[0][1:]...)
	}
}

// endBalance reverts the operator's changes but leaves the balancer on.
func (inj *injector) endBalance() {
	for id := range inj.c.osds {
		inj.operator.commandUntilDone("crush weight", "name", fmt.Sprint("osd.", id), "weight", "1")
	}
	if rule := inj.ruleBefore; rule != "" {
		inj.operator.commandUntilDone("pool set", "name", inj.c.pools[0].Name, "rule", rule)
	}
	inj.operator.commandUntilDone("balancer on")
}
