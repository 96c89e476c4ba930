package mon

import (
	"fmt"
	"strings"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
)

// This file builds the errors for an OSD id that is already in use. The usual cause is a command line copied from
// another OSD, so the messages must never advise discarding the data or the key of an OSD that is up.

// runsAt describes where an OSD is running: its CRUSH location and its public address.
func (d *draft) runsAt(id osdmap.OSDID) string {
	where := new(softstate.Tree).Of(d.m.Crush()).Location(id)
	o, _ := d.m.OSD(id)
	if addr, ok := o.Addr("public.control"); ok {
		where = append(where, "("+addr+")")
	}
	return fmt.Sprintf("%v is already up at %s", id, strings.Join(where, " "))
}

// freeID returns the lowest OSD id that is in neither the osdmap nor the auth database.
func (d *draft) freeID() osdmap.OSDID {
	free := osdmap.OSDID(0)
	for d.m.Exists(free) || (d.st.auth != nil && d.st.auth.entity(free.String()) != nil) {
		free++
	}
	return free
}

// adviseFreeID returns a hint that suggests a free id.
func (d *draft) adviseFreeID() string {
	return fmt.Sprintf("the next free id is %d: to add an OSD, start it with --id %[1]d and an empty data directory", int32(d.freeID()))
}

// adviseReplace returns advice on obtaining a usable OSD id. It is shown when an operator starts an OSD on an empty
// store with the id of an existing OSD that is down.
func (d *draft) adviseReplace(id osdmap.OSDID) string {
	if !d.m.Exists(id) {
		return "otherwise, " + d.adviseFreeID()
	}
	return fmt.Sprintf("to replace the old disk: zeph osd replace %d --yes; otherwise, %s", int32(id), d.adviseFreeID())
}

// idInUse explains why another store cannot take the id of an OSD that is up.
func (d *draft) idInUse(id osdmap.OSDID) string { return d.runsAt(id) + "; " + d.adviseFreeID() }
