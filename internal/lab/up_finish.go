package lab

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"zeph/internal/text/shell"
	"zeph/internal/text/units"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// finish configures the newly started cluster, creates the first pool and waits until the cluster is healthy, printing
// progress as it goes.
func (u *startup) finish(ctx context.Context, conn commander) error {
	if err := u.awaitQuorum(ctx, conn); err != nil {
		return err
	}
	if err := u.markOriginalDown(ctx, conn); err != nil {
		return err
	}
	if err := u.applyConfig(ctx, conn); err != nil {
		return err
	}
	if err := u.awaitOSDs(ctx); err != nil {
		return err
	}
	if err := u.createPool(ctx, conn); err != nil {
		return err
	}
	if err := u.createS3Pool(ctx, conn); err != nil {
		return err
	}
	if err := u.awaitHealthy(ctx, conn); err != nil {
		return err
	}
	return u.announce(ctx, conn)
}

// announce starts the web UI and the S3 gateway, and prints that the lab is ready.
func (u *startup) announce(ctx context.Context, conn commander) error {
	u.progress.advance()
	u.printPage(ctx, conn)
	if err := u.printS3(ctx, conn); err != nil {
		return err
	}
	stop := "zeph lab down"
	if u.opts.Foreground {
		stop = "Ctrl-C"
	} else if l, err := RunningLab(); err != nil || l.dir != u.l.dir { // other labs are running, or this one is not registered
		stop += " --dir " + shell.Quote(u.l.dir)
	}
	u.print("ready in %s   stop: %s", u.elapsed(), stop)
	return nil
}

func (u *startup) print(format string, args ...any) {
	u.printing.Lock()
	defer u.printing.Unlock()
	fmt.Fprintf(u.opts.Progress, format+"\n", args...)
	u.progress.notePrinted()
}

func (u *startup) elapsed() string { return seconds(time.Since(u.began)) }

func seconds(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }

// ids formats daemon ids, as in "a,b,c". Three or more OSDs with consecutive ids from 0 are abbreviated, as in "0..5".
func ids(daemons []*Daemon) string {
	var all []string
	for _, d := range daemons {
		all = append(all, d.ID())
	}
	if n := len(all); n > 2 && daemons[0].Kind == OSD && fmt.Sprint(n-1) == all[n-1] {
		return "0.." + all[n-1]
	}
	return strings.Join(all, ",")
}

func (u *startup) awaitQuorum(ctx context.Context, conn commander) error {
	if err := cmp.Or(u.pollAllReady(ctx, u.startableMons())...); err != nil {
		return err
	}
	_, err := u.awaitLeader(ctx, conn, u.startableMons())
	return err
}

// awaitLeader waits until the ready monitors have elected a leader.
func (u *startup) awaitLeader(ctx context.Context, conn commander, mons []*Daemon) (*status.Status, error) {
	st, err := u.waitStatus(ctx, conn, hasLeader)
	if err != nil {
		return nil, err
	}
	u.progress.advance()
	u.print("%-11s quorum in %s, leader %s (term %d)", "mon "+ids(mons), u.elapsed(), st.Mons.Leader, st.Mons.Term)
	return st, nil
}

// markOriginalDown marks the original lab's OSDs down if this lab is a copy. The copied osdmap still shows those OSDs
// as up, so the cloned cluster would otherwise wait for OSDs that will never respond to it.
func (u *startup) markOriginalDown(ctx context.Context, conn commander) error {
	if u.s.CopyID == "" {
		return nil
	}
	text, err := conn.MonCommand(ctx, "osd ls", nil)
	if err != nil {
		return fmt.Errorf("osd ls: %w", err)
	}
	var known status.OSDList
	if err := json.Unmarshal(text, &known); err != nil {
		return fmt.Errorf("osd ls: %w", err)
	}
	var others []string
	for _, o := range known.OSDs {
		if o.Up && !u.isOurs(o) {
			others = append(others, fmt.Sprint(int32(o.ID)))
		}
	}
	if len(others) == 0 {
		return nil
	}
	_, err = conn.MonCommand(ctx, "osd down", map[string]string{"ids": strings.Join(others, ","), "yes": "true"})
	return err
}

// isOurs reports whether an OSD in the osdmap has an address on which one of this lab's daemons listens.
func (u *startup) isOurs(o status.OSD) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, d := range u.s.daemonsOf(OSD) {
		for _, a := range d.Addresses {
			if a.Addr != "" && a.Addr == o.Addrs[a.Name] {
				return true
			}
		}
	}
	return false
}

func (u *startup) applyConfig(ctx context.Context, conn commander) error {
	for _, c := range u.s.Setup.Config {
		args := map[string]string{"who": c.Who, "name": c.Name, "value": c.Value}
		if _, err := conn.MonCommand(ctx, "config set", args); err != nil {
			return fmt.Errorf("config set %s %s %s: %w", c.Who, c.Name, c.Value, err)
		}
	}
	return nil
}

func (u *startup) awaitOSDs(ctx context.Context) error {
	osds := u.startableOSDs()
	if err := cmp.Or(u.pollAllReady(ctx, osds)...); err != nil {
		return err
	}
	u.printOSDs(osds)
	return nil
}

func (u *startup) printOSDs(osds []*Daemon) {
	if len(osds) == 0 {
		return
	}
	hosts, racks := locations(osds)
	u.print("%-11s up %d, in %d   hosts %s   racks %s", "osd "+ids(osds), len(osds), len(osds), strings.Join(hosts, " "), strings.Join(racks, " "))
}

// locations returns the OSDs' hosts and racks, in order of first appearance.
func locations(osds []*Daemon) (hosts, racks []string) {
	seen := make(map[string]bool)
	for _, d := range osds {
		for _, word := range strings.Fields(d.Location) {
			kind, name, _ := strings.Cut(word, "=")
			if seen[word] {
				continue
			}
			seen[word] = true
			if kind == "host" {
				hosts = append(hosts, name)
			} else {
				racks = append(racks, name)
			}
		}
	}
	return hosts, racks
}

// rule is the name of the CRUSH rule for a lab's pools, which places each replica on a different host.
const rule = "spread-host"

func (u *startup) createPool(ctx context.Context, conn commander) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if !u.opts.Temporary {
		u.isNew = false // from now on cleanUp must keep the data, because other clients can write to the pool
	}
	if u.s.Setup.Pool == nil {
		return nil
	}
	return u.makePool(ctx, conn, u.s.Setup.Pool)
}

// makePool creates a pool unless it exists, with a rule that places each replica on a different host.
func (u *startup) makePool(ctx context.Context, conn commander, p *Pool) error {
	_, err := conn.MonCommand(ctx, "crush rule create-replicated", map[string]string{"name": rule, "root": "default", "type": "host"})
	if err != nil && !errors.Is(err, client.ErrExists) {
		return fmt.Errorf("rule %s: %w", rule, err)
	}
	args := map[string]string{
		"name": p.Name, "size": fmt.Sprint(p.Size), "min_size": fmt.Sprint(p.MinSize), "pg_num": fmt.Sprint(p.PGs), "rule": rule,
	}
	if _, err = conn.MonCommand(ctx, "pool create", args); errors.Is(err, client.ErrExists) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("pool %s: %w", p.Name, err)
	}
	u.newPGs += p.PGs
	u.progress.advance()
	u.print("%-11s size %d, min_size %d, %s, rule %s", "pool "+p.Name, p.Size, p.MinSize, units.CountText(p.PGs, "PG"), rule)
	return nil
}

func (u *startup) awaitHealthy(ctx context.Context, conn commander) error {
	st, err := u.waitStatus(ctx, conn, func(st *status.Status) bool {
		return u.isHealthy(st.Health) && st.Known && st.PGs.Total >= u.newPGs
	})
	if err == nil {
		u.printHealth(st.Health)
	}
	return err
}

func (u *startup) printHealth(h status.Health) {
	if h.Status != status.OK {
		u.print("%s: %s", h.Status, u.explainHealth(h))
	}
}

// isHealthy reports whether the cluster is healthy, ignoring warnings that are expected given its size, any removed
// monitors, or the time for which it was stopped.
func (u *startup) isHealthy(h status.Health) bool {
	for _, c := range h.Checks {
		switch c.Code {
		case "TOO_FEW_OSDS", "POOL_NO_REDUNDANCY": // expected when the lab's options ask for a small cluster
		case "POOL_RESTORE_UNFINISHED": // waiting does not end it
		case "POOL_SHARED_HOST": // follows from a pool's rule, so waiting would not help
		case "OSD_CLOCK_SKEW", "PG_NOT_DEEP_SCRUBBED", "PG_NOT_SCRUBBED": // no reason to wait: the lab serves anyway
		case "MON_DOWN":
			if len(u.removed) == 0 {
				return false
			}
		default:
			return false
		}
	}
	return h.Status == status.OK || len(h.Checks) > 0
}

// summaries joins all health check summaries into one line.
func summaries(h status.Health) string {
	var why []string
	for _, c := range h.Checks {
		why = append(why, c.Summary)
	}
	return strings.Join(why, "; ")
}

// waitStatus polls the cluster's status until wanted returns true.
func (u *startup) waitStatus(ctx context.Context, conn commander, wanted func(*status.Status) bool) (*status.Status, error) {
	var last *status.Status
	for {
		text, err := conn.MonCommand(ctx, "status", nil)
		if err == nil {
			st := &status.Status{}
			if err := json.Unmarshal(text, st); err != nil {
				return nil, fmt.Errorf("status: %w", err)
			}
			last = st
			u.progress.observe(st)
			if wanted(st) {
				return st, nil
			}
			u.showWaiting(u.describeWait(st))
		}
		if ended := Sleep(ctx, 5*u.pollPause()); ended != nil {
			return last, u.timeoutError(ended, last, err)
		}
	}
}

// timeoutError returns an error that explains why the wait ended and includes the last status.
func (u *startup) timeoutError(ended error, last *status.Status, err error) error {
	if last == nil && err != nil {
		return fmt.Errorf("%w; last error: %w", ended, err)
	}
	if last == nil {
		return ended
	}
	return fmt.Errorf("%w; %s: %s", ended, last.Health.Status, u.explainHealth(last.Health))
}
