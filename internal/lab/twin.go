package lab

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
)

// Twin starts a second instance of an OSD from a copy of its directory, as happens when someone moves the directory to
// another machine and forgets to stop the original. The OSD is paused during the copy. EndTwin stops the twin.
func (l *Lab) Twin(ctx context.Context, name string) error {
	return l.update(ctx, func(s *state) error {
		d, err := s.find(name)
		if err != nil {
			return err
		}
		if d.Kind != OSD || d.currentState() != Running || d.Twin != nil {
			return fmt.Errorf("%s is %s: only a running OSD without a twin can get one", name, d.currentState())
		}
		t := &Daemon{Name: d.Name, Kind: d.Kind, Folder: twinDir(d), Location: d.Location, Capacity: d.Capacity, Addresses: noAddresses(OSD)}
		err = d.signalAndWait(ctx, syscall.SIGSTOP, Paused)
		if err == nil {
			err = errors.Join(os.RemoveAll(t.Folder), os.CopyFS(t.Folder, os.DirFS(d.Folder)))
		}
		if err = errors.Join(err, d.signalAndWait(context.WithoutCancel(ctx), syscall.SIGCONT, Running), os.RemoveAll(t.Log())); err == nil {
			err = l.launch(s, t)
		}
		if err != nil {
			return errors.Join(err, os.RemoveAll(t.Folder))
		}
		d.Twin = t
		return nil
	})
}

func twinDir(d *Daemon) string { return d.Folder + ".twin" }

// EndTwin stops the second instance of an OSD that Twin started, if any, and removes the copied directory. It returns
// an error if that instance ever started serving, because it should have detected that it is a copy and exited.
func (l *Lab) EndTwin(ctx context.Context, name string) error {
	return l.update(ctx, func(s *state) error {
		d, err := s.find(name)
		if err != nil {
			return err
		}
		return d.endTwin()
	})
}

func (d *Daemon) endTwin() error {
	t := d.Twin
	if t == nil {
		return nil
	}
	out, _ := os.ReadFile(t.stdout())
	log, _ := os.ReadFile(t.Log())
	if err := kill(t); err != nil {
		return err
	}
	d.Twin = nil
	if err := os.RemoveAll(t.Folder); err != nil {
		return err
	}
	if bytes.Contains(out, []byte("ready")) {
		return fmt.Errorf("%s: a second daemon has served from a copy of its directory: %s", d.Name, lastLines(log))
	}
	return nil
}
