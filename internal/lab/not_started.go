package lab

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"zeph/internal/core"
)

// removed returns the monitors that must not start because "zeph-mon recover" excluded them from the cluster. If two of
// them started, they could form a quorum and thus a second cluster. The result maps each excluded monitor's name to the
// name of the monitor on which the recovery ran. The information comes from a file that the recovery leaves in that
// monitor's directory, which lists each former member as "name/store id".
func (s *state) removed() map[string]string {
	// maps a former member's "name/store id" to the monitor on which the recovery ran
	without := make(map[string]string)
	for _, m := range s.daemonsOf(Mon) {
		text, err := os.ReadFile(filepath.Join(m.Folder, "removed"))
		if err != nil {
			continue
		}
		for _, id := range strings.Fields(string(text)) {
			without[id] = m.Name
		}
	}
	found := make(map[string]string)
	for _, m := range s.daemonsOf(Mon) {
		if by := without[m.ID()+"/"+m.store()]; by != "" {
			found[m.Name] = by
		}
	}
	return found
}

// store returns the id of a monitor's store, which may have been recreated since the lab was set up.
func (d *Daemon) store() string {
	text, _ := os.ReadFile(filepath.Join(d.Folder, "monitor"))
	for line := range strings.Lines(string(text)) {
		if id, ok := strings.CutPrefix(strings.TrimSpace(line), "store "); ok {
			return id
		}
	}
	return d.Store
}

// NotMemberError means that monitor Mon was dropped from the cluster when "zeph-mon recover" ran on monitor Recovered.
// Mon must not start from its old directory.
type NotMemberError struct{ Mon, Recovered string }

func (e *NotMemberError) Error() string {
	return fmt.Sprintf("%s is no longer a member: %s was recovered without it (zeph-mon recover); with other old monitors it could form a second cluster", e.Mon, e.Recovered)
}

// startableMons returns the monitors that may start.
func (u *startup) startableMons() []*Daemon {
	return slices.DeleteFunc(u.s.daemonsOf(Mon), func(m *Daemon) bool { return u.removed[m.Name] != "" || u.lost[m.Name] })
}

// startableOSDs returns the OSDs whose data directories exist.
func (u *startup) startableOSDs() []*Daemon {
	return slices.DeleteFunc(u.s.daemonsOf(OSD), func(d *Daemon) bool { return u.lost[d.Name] })
}

// findMissingDirs records which daemons have lost their data directories. It applies only to a lab that has
// completed its setup. Up skips those daemons and starts the rest.
func (u *startup) findMissingDirs() {
	u.lost = make(map[string]bool)
	removed := u.s.removed()
	for _, d := range u.s.Daemons {
		if !u.s.Complete || d.Unmade || !d.isDirMissing() {
			continue
		}
		u.lost[d.Name] = true
		if removed[d.Name] == "" { // for a removed monitor, findRemovedMons prints its own message
			u.print("%-11s not started: %v", string(d.Kind)+" "+d.ID(), d.missingDirError())
		}
	}
}

// isDirMissing reports whether the daemon's directory was removed or renamed.
func (d *Daemon) isDirMissing() bool {
	_, err := os.Stat(d.Folder)
	return errors.Is(err, fs.ErrNotExist)
}

// missingDirError returns the error for a daemon whose directory is missing.
func (d *Daemon) missingDirError() error {
	if d.Kind == Mon {
		return fmt.Errorf("its directory %s does not exist: put it back, or remove the monitor: zeph mon rm %s --yes; %s", d.Folder, d.ID(), core.LostMonitorsAdvice)
	}
	return fmt.Errorf("its directory %s does not exist: put it back, or replace the OSD: zeph osd out %s; zeph lab osd add", d.Folder, d.ID())
}

// findRemovedMons finds the monitors that must not start. It returns an error if that leaves none to start.
func (u *startup) findRemovedMons() error {
	u.removed = u.s.removed()
	if len(u.startableMons()) == 0 {
		for _, m := range u.s.daemonsOf(Mon) {
			if u.removed[m.Name] == "" {
				return fmt.Errorf("%s: no monitor can start: %w", m.Name, m.missingDirError())
			}
		}
		m := u.s.daemonsOf(Mon)[0]
		return &NotMemberError{m.Name, u.removed[m.Name]}
	}
	for _, m := range u.s.daemonsOf(Mon) {
		if by := u.removed[m.Name]; by != "" {
			u.print("%-11s not started: no longer a member since %s was recovered; if zeph mon ls still lists it: zeph mon rm %s --yes", "mon "+m.ID(), by, m.ID())
		}
	}
	return nil
}
