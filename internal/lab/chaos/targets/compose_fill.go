package targets

import (
	"context"
	"slices"

	"zeph/internal/fault"
	"zeph/internal/lab/deployment"
	"zeph/internal/lab/deployment/engine"
)

// Inject adds the fault "fill", which replaces a container.
func (t *composeTarget) Inject(ctx context.Context, f fault.Fault) error {
	if f.Verb != "fill" {
		f.OfRun, f.InFilter = true, f.IsNetwork()
		return t.Compose.Inject(ctx, f)
	}
	capacity, err := capacityFor(ctx, t, f)
	if err != nil {
		return err
	}
	return t.resize(ctx, f.Daemon(), capacity)
}

func (t *composeTarget) Undo(ctx context.Context, f fault.Fault) error {
	switch {
	case f.Verb == "fill" && slices.Contains(t.current().Resized, f.Daemon()):
		return t.resize(ctx, f.Daemon(), 0)
	case f.Verb == "fill" || f.Verb == "rot":
		return nil
	}
	f.OfRun, f.InFilter = true, f.IsNetwork()
	return t.Compose.Undo(ctx, f)
}

// resize replaces an OSD's container with one whose disk has the given capacity in bytes. A capacity of 0 restores the
// default.
func (t *composeTarget) resize(ctx context.Context, osd string, capacity uint64) error {
	c, err := t.containerOf(osd)
	if err == nil {
		err = t.recreate(ctx, c, capacity)
	}
	if err == nil {
		c, err = t.containerOf(osd)
	}
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, deployment.ReadyTimeout)
	defer cancel()
	return engine.AwaitDaemon(ctx, c.ID, osd)
}

func (t *composeTarget) recreate(ctx context.Context, c deployment.Container, capacity uint64) error {
	t.servicesMu.Lock()
	defer t.servicesMu.Unlock()
	others := slices.DeleteFunc(slices.Clone(t.current().Resized), func(name string) bool { return name == c.Daemon })
	note := func(resized []string) error { return t.update(func(s *composeState) { s.Resized = resized }) }
	if err := note(append(slices.Clone(others), c.Daemon)); err != nil {
		return err
	}
	var file composeFile
	if err := t.readFile("docker-compose.json", &file); err != nil {
		return err
	}
	file.resize(c.Service(), capacity)
	if err := t.writeFile("docker-compose.json", file); err != nil {
		return err
	}
	if err := t.startService(ctx, c.Service()); err != nil {
		return err
	}
	if capacity == 0 {
		if err := note(others); err != nil {
			return err
		}
	}
	return t.RefreshFilter(ctx)
}
