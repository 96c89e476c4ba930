package mon

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// A pool's autoscale mode is stored as a config setting of the pseudo-daemon "pool.ID" rather than in the osdmap, so
// that older clients are unaffected.
const (
	autoscaleKey = "pg_autoscale_mode"
	poolTarget   = "pool."

	autoscaleEvery = 5 * time.Second
)

func targetOf(id osdmap.PoolID) string { return fmt.Sprint(poolTarget, id) }

// autoscaleModes returns the pools whose mode is not off.
func (s *State) autoscaleModes() map[osdmap.PoolID]string {
	var modes map[osdmap.PoolID]string
	for _, e := range s.config {
		if text, ok := strings.CutPrefix(e.Who, poolTarget); ok && e.Name == autoscaleKey {
			if modes == nil {
				modes = make(map[osdmap.PoolID]string)
			}
			id, _ := strconv.Atoi(text)
			modes[osdmap.PoolID(id)] = e.Value
		}
	}
	return modes
}

// withAutoscaleModes adds each pool's autoscale mode to its description.
func (s *State) withAutoscaleModes(pools []status.Pool) *status.Pools {
	for i := range pools {
		pools[i].Autoscale = s.setFor(autoscaleKey, targetOf(pools[i].ID))
	}
	return &status.Pools{Pools: pools}
}

// setAutoscaleMode sets a pool's autoscale mode. Turning autoscaling on also enables the cluster's PG splitting feature
// immediately, because no operator will be present to confirm that when the autoscaler first splits a PG.
func setAutoscaleMode(v *view, d *draft, p *osdmap.Pool, mode string, a args) (outcome, error) {
	o := outcome{text: fmt.Sprintf("pool %s has %s %s", p.Name, autoscaleKey, mode)}
	switch mode {
	case "off":
		mode = ""
	case softstate.AutoscaleWarn:
	case softstate.AutoscaleOn:
		optIn, err := v.require(d, osdmap.FeatureSplit, a)
		if err != nil {
			return outcome{}, err
		}
		if optIn != "" {
			o.text += "; " + optIn
		}
	default:
		return outcome{}, fmt.Errorf("%s %q: expected off, warn or on", autoscaleKey, mode)
	}
	if o.unchanged = !d.store(targetOf(p.ID), autoscaleKey, mode); o.unchanged {
		o.text += " already"
	}
	return o, nil
}

// autoscaler is the intent (queued state change) that raises pg_num for pools with autoscaling enabled (protocol 22.5).
type autoscaler struct {
	next    time.Duration
	blocked map[osdmap.PoolID]bool // pools that cannot grow and have already been logged as such
}

func (l *leader) autoscale(v *softstate.View) {
	if s := &l.autoscaler; len(v.Autoscale) > 0 && v.Now.Mono >= s.next {
		s.next = v.Now.Mono + autoscaleEvery
		l.enqueue(s, urgent)
	}
}

func (s *autoscaler) absorb(_ *leader, other intent) bool { return other == s }
func (*autoscaler) cancel(*leader, *wire.Error)           {} // a later tick tries again

func (s *autoscaler) plan(l *leader, d *draft) verdict {
	if d.changed || len(d.config) > 0 {
		return later // retry in a later draft, because the view does not reflect this draft's pending changes
	}
	v := l.view()
	if !v.IsClean() {
		return done
	}
	blocked := make(map[osdmap.PoolID]bool)
	for _, advice := range v.TooFewPGs(softstate.AutoscaleOn) {
		p, _ := d.m.Pool(advice.Pool)
		if err := growTowards(d, &p, advice.Ideal); err != nil {
			blocked[p.ID] = true
			if !s.blocked[p.ID] {
				d.note("warn", l.c.entity.String(),
					fmt.Sprintf("autoscaler: pool %s should have %d PGs, but cannot grow: %v", p.Name, advice.Ideal, err))
			}
		} else if err := d.editPool(p); err != nil {
			l.c.log(core.Error, "a pool cannot be grown", "pool", p.Name, "err", err)
		} else {
			d.note("info", l.c.entity.String(), fmt.Sprintf("autoscaler: pool %s grows from %d to %d PGs: %s",
				p.Name, advice.PGNum, p.TargetPGNum(), advice.Reason))
		}
	}
	s.blocked = blocked
	return planned
}

// growTowards raises a pool's pg_num target as close to ideal as possible, subject to the same checks as an operator's
// command.
func growTowards(d *draft, p *osdmap.Pool, ideal uint32) (err error) {
	for n := ideal; n > p.TargetPGNum(); n /= 2 {
		grown := *p
		if err = cmp.Or(setPGTarget(&grown, "pg_num", n), checkPool(d, &grown)); err == nil {
			*p = grown
			break
		}
	}
	return err
}
