package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/scenario"
)

// operate takes a step that an operator would take by a command: it changes OSDs, a flag or a pool, or starts scrubs.
// It returns a function that undoes the step, or nil.
func (b *breaker) operate(ctx context.Context, s *scenario.Step, daemons []string) (func(context.Context) error, error) {
	each := func(ctx context.Context, command string, more client.Args) error {
		return inParallel(daemons, func(name string) error {
			args := client.Args{"id": strings.TrimPrefix(name, "osd.")}
			for k, v := range more {
				args[k] = v
			}
			return b.command(ctx, command, args)
		})
	}
	undo := func(command string, more client.Args) func(context.Context) error {
		return func(ctx context.Context) error { return each(ctx, command, more) }
	}
	switch s.Do {
	case "out":
		b.restoreLater("in", daemons)
		return undo("osd in", nil), each(ctx, "osd out", nil)
	case "in":
		return undo("osd out", nil), each(ctx, "osd in", nil)
	case "down":
		return nil, each(ctx, "osd down", nil)
	case "reweight":
		b.restoreLater("reweight", daemons)
		return undo("osd reweight", client.Args{"weight": "1"}), each(ctx, "osd reweight", client.Args{"weight": s.To})
	case "flag":
		b.restoreLater("flag", []string{s.Flag})
		return func(ctx context.Context) error { return b.command(ctx, "flag unset", client.Args{"flag": s.Flag}) },
			b.command(ctx, "flag set", client.Args{"flag": s.Flag})
	case "pool":
		return nil, b.setPool(ctx, cmp.Or(s.Pool, b.clients.pools[0]), s.Size, s.Min, s.Lease)
	case "scrub", "repair":
		command := "pg scrub"
		if s.Deep {
			command = "pg deep-scrub"
		}
		if s.Do == "repair" {
			command = "pg repair"
		}
		return nil, inParallel(b.resolvePGs(s.Selectors()), func(id osdmap.PGID) error {
			_, err := b.operator.PGCommand(ctx, id, command, nil)
			return err
		})
	}
	return nil, fmt.Errorf("%s: %w", s.Do, ErrCannot)
}

// setPool changes a pool's size, min_size and read_lease_interval. Those that are 0 stay as they are.
func (b *breaker) setPool(ctx context.Context, name string, size, least int, lease time.Duration) error {
	args := client.Args{"name": name, "yes": "true"}
	if size > 0 {
		args["size"] = fmt.Sprint(size)
	}
	if least > 0 {
		args["min_size"] = fmt.Sprint(least)
	}
	if lease > 0 {
		args["read_lease_interval"] = millis(lease)
	}
	return b.command(ctx, "pool set", args)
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

// command sends a command to the monitors. While no monitor leads it retries, for up to opTimeout.
func (b *breaker) command(ctx context.Context, name string, args client.Args) error {
	ctx, cancel := context.WithTimeout(ctx, opTimeout)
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
	b.active = map[string][]Mark{} // Mend has undone all faults; loseOSD chooses from daemons without one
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
					err = errors.Join(err, b.setPool(ctx, name, p.Size, p.MinSize, b.scenario.Lease),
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
