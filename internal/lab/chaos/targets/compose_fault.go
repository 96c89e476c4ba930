package targets

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/engine"
)

// Do injects a fault, either through the container engine or by acting directly on the container's process, packets or
// volume from the host.
func (t *composeTarget) Do(ctx context.Context, f Fault) error {
	if _, err := t.recentContainers(ctx); err != nil {
		return err
	}
	c, err := t.containerOf(f.Daemon)
	if err != nil {
		return err
	}
	switch f.Verb {
	case "kill":
		if f.Power {
			if err := t.addCut(ctx, f.labCut()); err != nil {
				return err
			}
		}
		return t.endProcess(ctx, c, "kill", "-s", "KILL")
	case "stop":
		return t.endProcess(ctx, c, "stop", "-t", "10")
	case "pause":
		return t.control(ctx, c, "pause")
	case "cut", "refuse", "drop":
		return t.addCut(ctx, f.labCut())
	case "delay":
		return t.addDelay(ctx, f)
	case "stick", "slow":
		return t.holdDisk(ctx, c, f)
	case "fill":
		capacity, err := capacityFor(ctx, t, f)
		if err != nil {
			return err
		}
		return t.resize(ctx, c, capacity)
	case "rot":
		return f.rot(c.dataDir())
	}
	return fmt.Errorf("%v: %w", f, ErrCannot)
}

// Undo undoes a fault.
func (t *composeTarget) Undo(ctx context.Context, f Fault) error {
	if _, err := t.inspect(ctx); err != nil {
		return err
	}
	if f.Power {
		if err := t.removeCut(ctx, f.labCut()); err != nil {
			return err
		}
	}
	c, err := t.containerOf(f.Daemon)
	if err != nil {
		return err
	}
	switch {
	case f.Verb == "fill" && slices.Contains(t.current().Resized, f.Daemon):
		return t.resize(ctx, c, 0)
	case (f.Verb == "kill" || f.Verb == "stop") && c.state() == Gone:
		return t.startContainer(ctx, c)
	case f.Verb == "pause" && c.state() == Paused:
		return t.control(ctx, c, "unpause")
	case f.Verb == "cut" || f.Verb == "refuse" || f.Verb == "drop":
		return t.removeCut(ctx, f.labCut())
	case f.Verb == "delay":
		return t.delays.undo(f, func(c lab.Cut) error { return t.removeCut(ctx, c) })
	case f.Verb == "stick" || f.Verb == "slow":
		return t.releaseDisk(ctx, f.Daemon)
	}
	return nil
}

// control runs an engine command on a container and then inspects the resulting state.
func (t *composeTarget) control(ctx context.Context, c container, command ...string) error {
	if _, err := engine.Docker(ctx, append(command, c.ID)...); err != nil {
		return err
	}
	_, err := t.inspect(ctx)
	return err
}

// endProcess stops a container's process. It resumes a paused container first, as the engine refuses to stop it
// otherwise.
func (t *composeTarget) endProcess(ctx context.Context, c container, command ...string) error {
	if c.state() == Paused {
		if err := t.control(ctx, c, "unpause"); err != nil {
			return err
		}
	}
	return t.control(ctx, c, command...)
}

// resize replaces an OSD's container with one whose disk has the given capacity in bytes. A capacity of 0 restores the
// default.
func (t *composeTarget) resize(ctx context.Context, c container, capacity uint64) error {
	if err := t.recreate(ctx, c, capacity); err != nil {
		return err
	}
	if _, err := t.inspect(ctx); err != nil {
		return err
	}
	c, err := t.containerOf(c.daemon)
	if err != nil {
		return err
	}
	return t.awaitAnswer(ctx, c)
}

func (t *composeTarget) recreate(ctx context.Context, c container, capacity uint64) error {
	t.networkMu.Lock()
	defer t.networkMu.Unlock()
	others := slices.DeleteFunc(slices.Clone(t.current().Resized), func(name string) bool { return name == c.daemon })
	note := func(resized []string) error { return t.update(func(s *composeState) { s.Resized = resized }) }
	if err := note(append(slices.Clone(others), c.daemon)); err != nil {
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
	return t.applyCuts(ctx)
}

// startContainer starts a container and waits until its daemon responds. The container's addresses and pid may change.
func (t *composeTarget) startContainer(ctx context.Context, c container) error {
	started := t.noteStart()
	_, err := engine.Docker(ctx, "start", c.ID)
	started()
	if err != nil {
		return err
	}
	if err := t.updateAddresses(ctx); err != nil {
		return err
	}
	return t.awaitAnswer(ctx, c)
}

// awaitAnswer waits until the container's daemon responds.
func (t *composeTarget) awaitAnswer(ctx context.Context, c container) error {
	ctx, cancel := context.WithTimeout(ctx, ReadyTimeout)
	defer cancel()
	return engine.AwaitDaemon(ctx, c.ID, c.daemon)
}

// holdDisk hangs or slows down a container's disk. File paths are given as they appear inside the container.
func (t *composeTarget) holdDisk(ctx context.Context, c container, f Fault) error {
	if slices.ContainsFunc(t.current().Held, func(h heldDisk) bool { return h.Daemon == f.Daemon && h.Hold.Holds() }) {
		return fmt.Errorf("%s: its disk is already hung or slow", f.Daemon)
	}
	files, err := lab.DatabaseFiles(c.dataDir())
	if err != nil {
		return fmt.Errorf("%s: %w", f.Daemon, err)
	}
	for i := range files {
		files[i] = "/data" + strings.TrimPrefix(files[i], c.dataDir())
	}
	trace := t.path("strace." + f.Daemon)
	var h lab.Hold
	if f.Verb == "slow" {
		h, err = lab.SlowFiles(ctx, c.State.Pid, files, filepath.Clean(trace), f.By)
	} else {
		h, err = lab.HangFiles(ctx, c.State.Pid, files, filepath.Clean(trace))
	}
	if err != nil {
		return fmt.Errorf("%s: %w", f.Daemon, err)
	}
	return t.update(func(s *composeState) { s.Held = append(slices.Clone(s.Held), heldDisk{f.Daemon, h}) })
}

func (t *composeTarget) releaseDisk(ctx context.Context, daemon string) error {
	var err error
	for _, h := range t.current().Held {
		if h.Daemon == daemon {
			err = errors.Join(err, h.Hold.Release(ctx))
		}
	}
	return errors.Join(err, t.update(func(s *composeState) {
		s.Held = slices.DeleteFunc(slices.Clone(s.Held), func(h heldDisk) bool { return h.Daemon == daemon })
	}))
}
