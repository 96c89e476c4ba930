package sim

import (
	"errors"
	"time"

	"zeph/internal/core/mon"
	"zeph/internal/sim/preview"
	"zeph/internal/sim/scenario"
	"zeph/internal/view"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// Preview returns the data movement that a step would cause now. It does not affect the run.
func (l *Live) Preview(s scenario.Step) (*view.Preview, error) {
	if err := l.checkStep(s); err != nil {
		return nil, err
	}
	c := l.run.c
	leader := c.log.servingLeader()
	if leader == nil {
		return nil, errNoLeader
	}
	pgs, err := leader.Core().(*mon.Core).Look("pg ls")
	if err != nil {
		return nil, errNoLeader
	}
	f := l.run.injector.newFault("preview", nil)
	return preview.Of(&s, f.layout().Targets(&s), preview.Cluster{
		Map: c.state().Map(), PGs: pgs.(*status.PGList).PGs, NextID: len(c.osds), Joining: c.joining(),
		Locate: c.cfg.HostLocation, Balancer: look[*status.Balancer](leader.Core().(*mon.Core), "balancer status"),
	})
}

// joining returns the CRUSH locations of the OSDs that have been added, but are not in the map yet.
func (c *Cluster) joining() (locations []string) {
	for id := range c.osds {
		if !c.state().Map().Exists(osdmap.OSDID(id)) && !c.isAbsent(id) {
			locations = append(locations, c.location(id))
		}
	}
	return locations
}

var errNoLeader = errors.New("the monitors have no leader, so the map cannot change")

// replyTime is how long Try waits for the replies to a step's commands, in virtual time.
const replyTime = 200 * time.Millisecond

// Try is like Do, but also reports the outcome. If the step's preview shows that it cannot succeed, Try returns an
// error without executing it. If the step was executed but has had no effect so far, the setback result explains why.
func (l *Live) Try(s scenario.Step) (setback string, err error) {
	if preview.Supports(s.Do) {
		p, err := l.Preview(s)
		if err != nil {
			return "", err
		}
		if p.Obstacle != "" {
			return "", errors.New(p.Obstacle)
		}
	}
	c := l.run.c
	l.run.operator.setback = ""
	if err := l.Do(s); err != nil {
		return "", err
	}
	for end := c.w.now + replyTime; scenario.VerbNamed(s.Do).ByCommand && len(l.run.operator.open) > 0 && c.w.now < end; {
		c.w.Run(c.w.now + time.Millisecond)
	}
	return l.run.operator.setback, nil
}
