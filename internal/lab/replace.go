package lab

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"zeph/internal/fault"
)

// Replace gives a stopped OSD an empty disk. The monitors let the OSD rejoin only after "zeph osd replace" has declared
// its old disk lost.
func (l *Lab) Replace(ctx context.Context, name string) error {
	return l.update(ctx, func(s *state) error {
		d, err := s.find(name)
		if err != nil {
			return err
		}
		if d.Kind != OSD || !d.hasExited() {
			return fmt.Errorf("%s is %s: only the disk of a stopped OSD can be replaced", name, d.currentState())
		}
		if err := s.checkErasable(d); err != nil {
			return err
		}
		entries, err := os.ReadDir(d.Folder)
		if err != nil {
			return err
		}
		for _, e := range entries {
			if path := filepath.Join(d.Folder, e.Name()); path != d.Log() {
				if err := os.RemoveAll(path); err != nil {
					return err
				}
			}
		}
		return l.mkfs(ctx, s, d)
	})
}

// RemoveOSD deletes a stopped OSD and its data directory from the lab. It does not change the cluster's map.
func (l *Lab) RemoveOSD(ctx context.Context, name string) error {
	return l.update(ctx, func(s *state) error {
		d, err := s.find(name)
		listed, _ := l.FaultList().List() // if the list is unreadable, none of it applies
		outlastsIt := func(f fault.Fault) bool {
			return f.IsNetwork() && f.Until.IsZero() && slices.Contains(slices.Concat(f.Side, f.From), name)
		}
		switch {
		case err != nil:
			return err
		case d.Kind != OSD || !d.hasExited():
			return fmt.Errorf("%s is %s: only a stopped OSD can be removed", name, d.currentState())
		case slices.ContainsFunc(listed, outlastsIt):
			return fmt.Errorf("%s is part of a network partition: undo it first with zeph chaos heal", name)
		}
		if err := s.checkErasable(d); err != nil {
			return err
		}
		if err := os.RemoveAll(d.Folder); err != nil {
			return err
		}
		s.Daemons = slices.DeleteFunc(s.Daemons, func(other *Daemon) bool { return other == d })
		return nil
	})
}
