package lab

import (
	"math/rand/v2"
	"os"
	"syscall"
)

// Each daemon that can be partitioned runs with its own Unix group id. The daemons all share one IP address and one
// user, so the group id is the only way for the packet filter to tell them apart. The ids are chosen from a range that
// system groups do not normally use.

const (
	firstGroup = 20_000 // all ids are below 65536, the limit in containers
	perLab     = 256    // group ids per lab
	forMons    = 32     // portion of perLab reserved for monitors
)

// newGroups picks a random range of group ids for a lab and returns the first id in it.
func newGroups() int { return firstGroup + perLab*rand.IntN(170) }

// group returns a daemon's group id.
func (s *state) group(d *Daemon) int {
	if d.Kind == OSD {
		return s.Groups + forMons + number(d.ID())%(perLab-forMons)
	}
	for i, m := range s.daemonsOf(Mon) {
		if m.Name == d.Name {
			return s.Groups + i%forMons
		}
	}
	return s.Groups
}

// credential returns the user and group ids to run a daemon with, or nil if it inherits them from this process.
func (s *state) credential(d *Daemon) *syscall.Credential {
	if s.Groups == 0 {
		return nil
	}
	return &syscall.Credential{Uid: uint32(os.Getuid()), Gid: uint32(s.group(d)), NoSetGroups: true}
}
