package chaos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/chaos/record"
	"zeph/pkg/chaos/targets"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/scenario"
)

// operate takes a step that an operator would take by commands. It returns a function that undoes the step, or nil.
func (b *breaker) operate(ctx context.Context, s *scenario.Step, l *scenario.Layout) (undoFunc, error) {
	daemons := l.Select(s.Selectors()...)
	switch s.Do {
	case "out":
		b.restoreLater("in", daemons)
	case "reweight":
		b.restoreLater("reweight", daemons)
	case "flag":
		b.restoreLater("flag", []string{s.Flag})
	}
	do, undo := s.Commands(l, daemons)
	if undo == nil {
		return nil, b.send(ctx, do...)
	}
	return func(ctx context.Context) error { return b.send(ctx, undo...) }, b.send(ctx, do...)
}

// send sends commands in parallel.
func (b *breaker) send(ctx context.Context, all ...scenario.Command) error {
	return targets.InParallel(all, func(c scenario.Command) error {
		if c.PG != "" {
			id, err := osdmap.ParsePGID(c.PG)
			if err == nil {
				_, err = b.operator.PGCommand(ctx, id, c.Name, nil)
			}
			return err
		}
		args := client.Args{}
		for pair := range slices.Chunk(c.Args, 2) {
			args[pair[0]] = pair[1]
		}
		return b.command(ctx, c.Name, args)
	})
}

// restoreLater notes a setting of some daemons, flags or pools that restoreSettings has to restore.
func (b *breaker) restoreLater(what string, daemons []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, name := range daemons {
		b.toRestore = append(b.toRestore, what+" "+strings.TrimPrefix(name, "osd."))
	}
}

// restoreOnce notes the original value of a setting, unless one is noted already.
func (b *breaker) restoreOnce(what, was string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !slices.ContainsFunc(b.toRestore, func(one string) bool { return strings.HasPrefix(one, what+" ") }) {
		b.toRestore = append(b.toRestore, what+" "+was)
	}
}

// command sends a command to the monitors. While no monitor leads it retries, for up to targets.OpTimeout.
func (b *breaker) command(ctx context.Context, name string, args client.Args) error {
	ctx, cancel := context.WithTimeout(ctx, targets.OpTimeout)
	defer cancel()
	_, err := b.operator.MonCommand(ctx, name, args)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// restoreSettings restores everything that steps and strikes changed by operators' commands.
func (b *breaker) restoreSettings(ctx context.Context) error {
	b.mu.Lock()
	owed := b.toRestore
	b.toRestore = nil
	b.active = map[string][]record.Mark{} // Mend has undone all faults; loseOSD chooses from daemons without one
	b.mu.Unlock()
	var err error
	for _, one := range owed {
		what, name, _ := strings.Cut(one, " ")
		switch what {
		case "flag":
			err = errors.Join(err, b.command(ctx, "flag unset", client.Args{"flag": name}))
		case "in":
			err = errors.Join(err, b.command(ctx, "osd in", client.Args{"id": name}))
		case "pool":
			for _, p := range b.scenario.AllPools() {
				if p.Name == name {
					err = errors.Join(err, b.send(ctx, scenario.SetPool(name, p.Size, p.MinSize, b.scenario.Lease)),
						b.command(ctx, "pool set", client.Args{"name": name, "rule": "spread-" + p.Domain, "yes": "true"}))
				}
			}
		case "reweight":
			err = errors.Join(err, b.command(ctx, "osd reweight", client.Args{"id": name, "weight": "1"}))
		case "affinity":
			err = errors.Join(err, b.command(ctx, "osd primary-affinity", client.Args{"id": name, "weight": "1"}))
		case "crush":
			name, standing, _ := strings.Cut(name, " ")
			err = errors.Join(err, b.restoreCrushPosition(ctx, name, standing))
		case "weight":
			if slices.Contains(b.daemonNames(), "osd."+name) { // otherwise it has been purged
				err = errors.Join(err, b.command(ctx, "crush weight", client.Args{"name": "osd." + name, "weight": "1"}))
			}
		case "crowd":
			err = errors.Join(err, b.removeCrowdObjects(ctx, name))
		case "remove":
			if e := b.removePool(ctx, name); !errors.Is(e, client.ErrNoPool) {
				err = errors.Join(err, e)
			}
		}
	}
	return err
}

func (b *breaker) removePool(ctx context.Context, name string) error {
	return b.command(ctx, "pool rm", client.Args{"name": name, "name2": name, "yes": "true"})
}
