package lab

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"zeph/internal/disk/durable"
	"zeph/pkg/status"
)

const (
	fullBelow     = 1 << 20         // a disk with fewer free bytes counts as full
	healthTimeout = 2 * time.Second // how long the monitors have to explain why a sidecar is not ready
)

// errStillStarting means that the gateway of a lab in the foreground is waiting for the cluster, and was left running.
var errStillStarting = errors.New("still starting")

// awaitBeside waits until a sidecar has printed its address. If it does not, awaitBeside stops it and names the cause,
// or returns errStillStarting. A full disk or cluster does not clear by itself, so it ends the wait after stuckWait.
func (u *startup) awaitBeside(ctx context.Context, conn commander, d *Daemon) error {
	patient, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	mayStay := u.opts.Foreground && d.Kind == s3Kind
	needsOperator := mayStay && u.warned // the lab's commands wait for Up, so it must return soon
	check := time.AfterFunc(stuckWait, func() {
		if _, isFull := u.findObstacle(patient, conn); isFull || needsOperator {
			giveUp(fmt.Errorf("gave up after %v", stuckWait))
		}
	})
	defer check.Stop()
	err := d.pollAddress(patient)
	if err == nil {
		return nil
	}
	stopping := context.WithoutCancel(ctx)
	if !errors.Is(err, context.Canceled) {
		// A sidecar that has exited gives its own reason, if it can, and the cluster's health may be unrelated.
		obstacle, isFull := u.findObstacle(stopping, conn)
		if mayStay && !isFull && !d.hasExited() {
			return errStillStarting
		}
		if isFull || (obstacle != "" && !d.hasExited()) {
			err = fmt.Errorf("%s; %w", obstacle, err)
		}
	}
	err = errors.Join(err, terminate(stopping, withProcess([]*Daemon{d}), time.Second))
	d.setExited(Dead)
	return err
}

// pollAddress waits until a sidecar has written its URL to its stdout.
func (d *Daemon) pollAddress(ctx context.Context) error {
	for {
		if out, _ := os.ReadFile(d.stdout()); bytes.Contains(out, []byte("://")) {
			return nil
		}
		if d.hasExited() {
			return fmt.Errorf("it exited before it was ready: %s", d.logTail())
		}
		if Sleep(ctx, pollInterval) != nil {
			return fmt.Errorf("it is not ready: %w: %s", context.Cause(ctx), d.logTail())
		}
	}
}

// findObstacle describes what may keep a sidecar from starting, or returns "" if the disk and the cluster are in order.
// The sidecar's log cannot be relied on for that, because it stays empty on a full disk.
func (u *startup) findObstacle(ctx context.Context, conn commander) (text string, isFull bool) {
	if free, err := durable.FreeSpace(u.l.dir); err == nil && free < fullBelow {
		return "the disk of " + u.l.dir + " is full, so free some space", true
	}
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	var st status.Status
	reply, err := conn.MonCommand(ctx, "status", nil)
	if err != nil || json.Unmarshal(reply, &st) != nil {
		return "the monitors do not respond", false
	}
	if st.Health.Status == status.OK {
		return "", false
	}
	isFull = slices.ContainsFunc(st.Health.Checks, func(c status.Check) bool { return c.Code == "OSD_FULL" })
	return fmt.Sprintf("%s: %s", st.Health.Status, summaries(st.Health)), isFull
}

// reviveBeside starts the sidecars of a running lab that did not start or have exited since.
func (l *Lab) reviveBeside(ctx context.Context, s *state, opts Options) error {
	needsPage := opts.Page && s.Page != nil && s.Page.currentState() == Dead
	needsS3 := s.S3 != nil && s.S3.hasExited()
	if !needsPage && !needsS3 {
		return nil
	}
	u := &startup{l: l, opts: opts, s: s}
	conn, err := opts.dial()(ctx, l)
	if err != nil {
		return err
	}
	defer conn.Close()
	var errs []error
	report := func(name Kind, err error) {
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: not started, although the daemons are running: %w", name, err))
			return
		}
		u.print("%-11s was not running, and has been started", name)
	}
	if needsPage {
		report(pageKind, u.runPage(ctx, conn))
	}
	if needsS3 {
		u.opts.S3ACLs = opts.S3ACLs || s.S3.ACLs
		_, err := u.runS3(ctx, conn)
		report(s3Kind, err)
	}
	return errors.Join(append(errs, l.save(s))...)
}
