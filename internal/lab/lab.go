package lab

import (
	"context"
	"errors"
	"path/filepath"
	"slices"

	"zeph/internal/fault"
)

// Lab is a cluster of processes on this machine, with all of its data under one directory.
type Lab struct {
	dir  string
	fsid string // of a temporary lab; if it is empty, the Lab stands for whichever cluster the directory holds
}

// OfClusterFile returns the lab that owns a cluster file, or nil if no lab does.
func OfClusterFile(clusterFile string) *Lab {
	if real, err := filepath.EvalSymlinks(clusterFile); err == nil {
		clusterFile = real
	}
	l, err := Open(filepath.Dir(clusterFile))
	if err != nil || filepath.Base(l.ClusterFile()) != filepath.Base(clusterFile) {
		return nil
	}
	return l
}

// Open opens the lab in a directory, whether or not it is running.
func Open(dir string) (*Lab, error) {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	l := &Lab{dir: abs}
	if _, err := l.load(); err != nil {
		return nil, err
	}
	return l, nil
}

// Dir returns the lab's directory.
func (l *Lab) Dir() string { return l.dir }

// List returns the lab's daemons with their current state: monitors, then OSDs.
func (l *Lab) List() ([]Daemon, error) {
	s, err := l.load()
	if err != nil {
		return nil, err
	}
	listed, _ := l.FaultList().List() // if the list is unreadable, the daemons apply none of it either
	list := []Daemon{}
	for _, d := range s.Daemons {
		d.State = d.currentState()
		if d.hasExited() {
			d.setExited(d.State)
		}
		d.Faults = d.faults()
		for _, f := range listed {
			if f.IsNetwork() && !f.Hidden && slices.Contains(f.Side, d.Name) {
				d.Faults = append(d.Faults, f.Effect())
			}
		}
		list = append(list, *d)
	}
	return list, nil
}

// Down stops all daemons with SIGTERM, falling back to SIGKILL after a timeout. The data is kept. It returns an
// error if a daemon may still be running.
func (l *Lab) Down(ctx context.Context) error {
	return l.update(ctx, func(s *state) error {
		err := errors.Join(l.removeFilter(s), l.FaultList().Clear())
		for _, d := range s.Daemons {
			err = errors.Join(err, d.endTwin(), d.checkUnlocked())
		}
		for _, d := range s.running() {
			if d.isDiskHeld() {
				err = errors.Join(err, d.releaseDisk(ctx))
			}
		}
		// Stop the S3 gateway before the OSDs, because the gateway may still be writing. Stop the OSDs before the
		// monitors, so that the OSDs can report their shutdown.
		var osds, mons []*Daemon
		for _, d := range s.running() {
			if d.Kind == OSD {
				osds = append(osds, d)
			} else {
				mons = append(mons, d)
			}
		}
		return errors.Join(err, terminate(ctx, withProcess(s.s3()), exitTimeout), terminate(ctx, append(osds, withProcess(s.page())...), exitTimeout), terminate(ctx, mons, exitTimeout), l.removeNetwork())
	})
}

// Mend undoes all faults on running daemons: partitions, hung disks, pauses and duplicate OSD instances (see Twin).
func (l *Lab) Mend(ctx context.Context) error {
	return l.update(ctx, func(s *state) error {
		s.clearRules()
		err := errors.Join(l.endFaults((*fault.Fault).IsNetwork), l.setUpNetwork(s))
		for _, d := range s.Daemons {
			err = errors.Join(err, d.endTwin())
		}
		for _, d := range s.running() {
			if d.isDiskHeld() {
				err = errors.Join(err, d.releaseDisk(ctx))
			}
			if d.currentState() == Paused {
				err = errors.Join(err, l.resume(ctx, d))
			}
		}
		return err
	})
}
