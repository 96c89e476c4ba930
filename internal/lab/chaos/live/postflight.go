package live

import (
	"context"
	"errors"
	"slices"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/cause"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/deployment"
	"zeph/pkg/status"
)

// CheckRestored returns an error unless every daemon that the run found is back, and no PG is known to be corrupt. It
// allows settleTime for that, because a monitor may still be catching up.
func (c *Cluster) CheckRestored(ctx context.Context) error {
	for end := time.Now().Add(settleTime); ; {
		s, err := c.snapshot(ctx)
		if err == nil {
			err = s.checkRestored(c.members)
		}
		if err == nil {
			err = c.checkProcesses(ctx)
		}
		if err == nil || time.Now().After(end) {
			return err
		}
		if err := lab.Sleep(ctx, settleInterval); err != nil {
			return err
		}
	}
}

func (s *snapshot) checkRestored(before members) error {
	var errs []error
	now := s.members()
	for _, name := range before.names() {
		isVoting := func(mon status.Mon) bool { return "mon."+mon.Name == name && isInQuorum(&mon) }
		if _, isUp := now[name]; deployment.IsOSD(name) && !isUp {
			errs = append(errs, cause.Errorf(record.NoReply, "%s is down", name))
		} else if !deployment.IsOSD(name) && !slices.ContainsFunc(s.mons.Mons, isVoting) {
			errs = append(errs, cause.Errorf(record.NoReply, "%s is not in the quorum", name))
		}
	}
	if i := slices.IndexFunc(s.pgs.PGs, func(pg status.PG) bool { return !isIntact(&pg) }); i >= 0 {
		pg := &s.pgs.PGs[i]
		errs = append(errs, cause.Errorf(record.Corrupt, "pg %s of pool %s has corrupt or missing objects", pg.PG, pg.Pool))
	}
	return errors.Join(errs...)
}

// checkProcesses finds a daemon that has exited too recently for the monitors to have noticed. If a process cannot be
// inspected, for example because the user has recreated its container, the monitors' view decides.
func (c *Cluster) checkProcesses(ctx context.Context) error {
	return targets.InParallel(c.members.names(), func(name string) error {
		if p, err := c.Inspect(ctx, name); err == nil && p.State != deployment.Running {
			return cause.Errorf(record.Exited, "%s is not running", name)
		}
		return nil
	})
}

// Untouched returns the OSDs that no fault or command of the run has been applied to.
func (c *Cluster) Untouched() []string {
	return slices.DeleteFunc(c.osds(), func(name string) bool {
		_, isTouched := c.touched.Load(name)
		return isTouched
	})
}
