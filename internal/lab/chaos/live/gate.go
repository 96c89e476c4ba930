package live

import (
	"fmt"
	"slices"
	"sync"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/gate"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/net/cutgate"
)

// gates injects a run's partitions and delays through the daemons' gates. These faults are not in the journal, because
// they expire unless the run renews them.
type gates struct {
	rules gate.Rules
	check func() error // returns nil if all members obey the rules
	lease gate.Lease
}

// openGates prepares the gates of the given daemons. It starts nothing yet.
func openGates(d deployment, daemons []string) *gates {
	g, advice := &gates{}, gate.UpdateCompose
	switch d := d.(type) {
	case *composeDeployment:
		g.rules = d.faultList()
	case *labDeployment:
		l, err := lab.Open(d.Dir)
		if err != nil {
			return &gates{check: func() error { return err }}
		}
		g.rules, advice = l.FaultList(), gate.UpdateLab
	}
	g.check = sync.OnceValue(func() error { return gate.CheckObeyed(g.rules, daemons, advice) })
	return g
}

// handles reports whether a verb's faults go through the lease.
func (g *gates) handles(verb string) bool { return g != nil && gate.Makes(verb) }

// checkNoFaults rejects a cluster in which the user has injected faults, which a run could not tell from its own.
func (g *gates) checkNoFaults() error {
	if g.rules == nil {
		return nil
	}
	faults, _ := g.rules.List() // a cluster without gates can still run other faults, and Can explains the error
	// A daemon that has exited is either marked out, and then takes no part, or fails the checks of the cluster's health.
	faults = slices.DeleteFunc(faults, func(f cutgate.Fault) bool { return !f.IsNetwork() })
	if len(faults) > 0 {
		return fmt.Errorf("the cluster already has a fault (%v): end it first with %s", faults[0], cutgate.HealCommand)
	}
	return nil
}

// clear ends the run's faults.
func (g *gates) clear() error {
	if g == nil {
		return nil
	}
	return g.lease.Clear()
}

// endAbandoned ends the faults of a run that was killed, without waiting for them to expire. In a Compose project, that
// run's helper has already done so.
func endAbandoned(l *labDeployment) {
	if opened, err := lab.Open(l.Dir); err == nil {
		_ = opened.FaultList().Renew(nil, 0) // they expire anyway
	}
}

func (g *gates) close() {
	if g == nil {
		return
	}
	if remote, ok := g.rules.(*gate.Remote); ok {
		remote.Close()
	}
}

// UsesGate implements targets.Gated.
func (c *Cluster) UsesGate(verb string) bool { return c.gates.handles(verb) }

func (c *Cluster) doAtGate(f targets.Fault) error {
	if err := c.gates.lease.Add(c.gates.rules, f.String(), gate.FaultOf(f.Daemon, f.From, f.Way, f.By)); err != nil {
		return err
	}
	c.touched.Store(f.Daemon, true)
	return nil
}
