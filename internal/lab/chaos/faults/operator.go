package faults

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/run/guarded"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// operator changes a cluster through admin commands, as a human operator would. It tracks the changes that must be
// reverted at the end of a run.
type operator struct {
	client  *client.Client
	shared  sharedCluster // nil if the run created the cluster
	journal *Journal      // nil outside a run

	mu       sync.Mutex
	restores []restore
}

// sharedCluster is a target that belongs to the user. It vets each command, and records what it has to undo.
type sharedCluster interface {
	Command(ctx context.Context, name string, args client.Args) error
}

// restore undoes a change that was made with commands.
type restore struct {
	key  string // the key passed to restoreOnce, if any
	undo undoFunc
}

// takeStep executes a step that consists of admin commands. It returns a function that undoes the step, or nil if the
// step cannot be undone.
func (o *operator) takeStep(ctx context.Context, s *scenario.Step, l *scenario.Layout) (undoFunc, error) {
	do, back := s.Commands(l, l.Select(s.Selectors()...))
	if s.Do == "create" { // an erasure pool needs its profile first
		for _, one := range do {
			if err := o.send(ctx, one); err != nil {
				return nil, err
			}
		}
		return nil, nil
	}
	if guarded.IsWanted(ctx) {
		do = joinOSDs(do)
	}
	if back == nil {
		return nil, o.send(ctx, do...)
	}
	undo := func(ctx context.Context) error { return o.send(ctx, back...) }
	switch s.Do {
	case "in": // nothing to restore, because all OSDs should be marked in at the end of a run anyway
	case "balancer":
		if err := o.restoreBalancerLater(ctx); err != nil {
			return nil, err
		}
	default:
		o.restoreLater(undo)
	}
	return undo, o.send(ctx, do...)
}

// restoreBalancerLater makes restoreAll turn the balancer back on or off, as it was before the first step that set it.
func (o *operator) restoreBalancerLater(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, targets.OpTimeout)
	defer cancel()
	b, err := targets.Query[status.Balancer](ctx, o.client, "balancer status", nil)
	if err != nil {
		return err
	}
	name := "balancer off"
	if b.Active {
		name = "balancer on"
	}
	o.restoreOnce("balancer", func(ctx context.Context) error { return o.command(ctx, name, nil) })
	return nil
}

// joinOSDs replaces a step's commands for single OSDs with one for all of them, so that the guard rejects the whole
// step instead of its last command.
func joinOSDs(all []scenario.Command) []scenario.Command {
	if len(all) < 2 || !strings.HasPrefix(all[0].Name, "osd ") {
		return all
	}
	one := scenario.Command{Name: all[0].Name, Args: slices.Clone(all[0].Args)}
	for _, c := range all[1:] {
		one.Args[1] += "," + c.Args[1] // the value of "id"
	}
	return []scenario.Command{one}
}

// send sends commands in parallel.
func (o *operator) send(ctx context.Context, all ...scenario.Command) error {
	return targets.InParallel(all, func(c scenario.Command) error {
		if c.PG != "" {
			id, err := osdmap.ParsePGID(c.PG)
			if err != nil {
				return err
			}
			return o.scrub(ctx, id, c.Name)
		}
		args := client.Args{}
		for pair := range slices.Chunk(c.Args, 2) {
			args[pair[0]] = pair[1]
		}
		return o.command(ctx, c.Name, args)
	})
}

// scrub starts a scrub or repair. A PG rejects that while an earlier scrub is running, so it retries for up to
// targets.OpTimeout.
func (o *operator) scrub(ctx context.Context, id osdmap.PGID, command string) error {
	ctx, cancel := context.WithTimeout(ctx, targets.OpTimeout)
	defer cancel()
	for {
		_, err := o.client.PGCommand(ctx, id, command, nil)
		if !errors.Is(err, client.ErrDenied) || lab.Sleep(ctx, 100*time.Millisecond) != nil {
			return err
		}
	}
}

// command sends a command to the monitors. While there is no leader it retries, for up to targets.OpTimeout.
func (o *operator) command(ctx context.Context, name string, args client.Args) error {
	ctx, cancel := context.WithTimeout(ctx, targets.OpTimeout)
	defer cancel()
	if name == "osd down" && o.journal != nil {
		for id := range strings.SplitSeq(args["id"], ",") {
			o.journal.mark(record.Mark{What: "say", Text: "osd down " + id, Down: "osd." + id})
		}
	}
	var err error
	switch {
	case o.shared != nil:
		err = o.shared.Command(ctx, name, args)
	case guarded.IsWanted(ctx):
		_, err = guarded.Command(ctx, o.client, name, args)
	default:
		_, err = o.client.MonCommand(ctx, name, args)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

func (o *operator) removePool(ctx context.Context, name string) error {
	return o.command(ctx, "pool rm", client.Args{"name": name, "name2": name, "yes": "true"})
}

// purgeTimeout limits how long purging an OSD may take. The monitors reject the purge until they have noticed that the
// OSD is down and that no PG needs it.
const purgeTimeout = 15 * time.Second

// purge removes an OSD from the cluster. The OSD's process must have exited, and its data must have moved to other
// OSDs. Cancelling ctx does not interrupt a command in flight, because the caller needs the outcome to decide whether
// the OSD may be restarted.
func (o *operator) purge(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, purgeTimeout)
	defer cancel()
	for {
		err := o.command(context.WithoutCancel(ctx), "osd purge", client.Args{"id": strings.TrimPrefix(name, "osd."), "yes": "true"})
		if err == nil || lab.Sleep(ctx, 100*time.Millisecond) != nil {
			return err
		}
	}
}

// restoreLater registers undo to be called by restoreAll. The change may have been undone by then, so undo must be
// idempotent.
func (o *operator) restoreLater(undo undoFunc) { o.restoreOnce("", undo) }

// restoreOnce is like restoreLater, but ignores undo if a function is already registered under key, because only the
// first one restores the setting's original value.
func (o *operator) restoreOnce(key string, undo undoFunc) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if key == "" || !slices.ContainsFunc(o.restores, func(r restore) bool { return r.key == key }) {
		o.restores = append(o.restores, restore{key, undo})
	}
}

// restoreAll restores everything that steps and random faults have changed with commands, in the order of the changes.
func (o *operator) restoreAll(ctx context.Context) error {
	o.mu.Lock()
	all := o.restores
	o.restores = nil
	o.mu.Unlock()
	var err error
	for _, r := range all {
		err = errors.Join(err, r.undo(ctx))
	}
	return err
}
