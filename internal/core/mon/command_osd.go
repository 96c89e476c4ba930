package mon

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/core/mon/query"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

var osdCommands = map[string]command{
	"osd out":              {args: "id ids yes force", change: osdOut},
	"osd in":               {args: "id ids yes force", change: osdIn},
	"osd down":             {args: "id ids yes force", change: osdDown, inDoubt: true},
	"osd drain":            {args: "id ids yes force", change: osdDrain},
	"osd reweight":         {args: "id weight", change: osdReweight},
	"osd primary-affinity": {args: "id weight", change: osdAffinity},
	"osd lost":             {args: "id ids yes force", change: reportingLoss(osdLost), inDoubt: true},
	"osd destroy":          {args: "id ids yes force", change: reportingLoss(osdDestroy), inDoubt: true},
	"osd purge":            {args: "id ids yes force", change: reportingLoss(osdPurge), inDoubt: true},
	"osd replace":          {args: "id ids yes force", change: reportingLoss(osdReplace), inDoubt: true},
	"osd retire":           {args: "id ids yes", change: reportingLoss(osdRetire)},
	"osd dismiss":          {args: "id ids yes", change: osdDismiss},
	"osd set-group":        {args: "flags who", change: osdSetGroup},
	"osd unset-group":      {args: "flags who", change: osdUnsetGroup},
	"osd new":              {args: "id store", change: osdNew},
	"osd ok-to-stop":       {args: "id ids", query: okToStop},
	"osd safe-to-destroy":  {args: "id ids", query: safeToDestroy, isPolled: true, approves: isSafeToDestroy},
}

func safeToDestroy(v *view, a args) (any, error) {
	ids, err := a.existingOSDs(v.Map)
	if err != nil {
		return nil, err
	}
	return query.SafeToDestroy(v.View, ids), nil
}

func isSafeToDestroy(answer any) bool { return answer.(*status.SafeToDestroy).Safe }

// eachOSD calls change for each OSD named in the command's arguments. The callback returns a description of what it
// did, or "" if the OSD is already in the desired state.
func eachOSD(d *draft, a args, already string, change func(id osdmap.OSDID, o *osdmap.OSD) (string, error)) (outcome, error) {
	ids, err := a.existingOSDs(d.m)
	if err != nil {
		return outcome{}, err
	}
	var did, were []string
	for _, id := range ids {
		o, _ := d.m.OSD(id)
		text, err := change(id, &o)
		if err != nil {
			return outcome{}, err
		}
		if text == "" {
			were = append(were, fmt.Sprintf("%v %s", id, already))
		} else {
			did = append(did, text)
		}
	}
	return outcome{text: strings.Join(append(did, were...), "; "), unchanged: len(did) == 0}, nil
}

func osdOut(_ *view, d *draft, a args) (outcome, error) {
	return eachOSD(d, a, "is already out", func(id osdmap.OSDID, o *osdmap.OSD) (string, error) {
		if o.Weight == 0 && o.OldWeight == 0 {
			return "", nil
		}
		zero := crush.Weight(0)
		return fmt.Sprintf("%v is out: its data will move elsewhere", id), d.editOSD(id, func(c *osdmap.OSDChange) { c.Weight, c.AutoOut = &zero, false })
	})
}

func osdIn(_ *view, d *draft, a args) (outcome, error) {
	return eachOSD(d, a, "is already in", func(id osdmap.OSDID, o *osdmap.OSD) (string, error) {
		if o.Weight != 0 {
			return "", nil
		}
		w := crush.One
		if o.OldWeight != 0 {
			w = o.OldWeight
		}
		return fmt.Sprintf("%v is in with weight %v", id, w), d.editOSD(id, func(c *osdmap.OSDChange) { c.Weight = &w })
	})
}

func osdDown(_ *view, d *draft, a args) (outcome, error) {
	return eachOSD(d, a, "is already down", func(id osdmap.OSDID, o *osdmap.OSD) (string, error) {
		if !o.Up {
			return "", nil
		}
		return fmt.Sprintf("%v is marked down; if it is running, it will boot again", id), d.editOSD(id, func(c *osdmap.OSDChange) { c.Down = true })
	})
}

// osdDrain sets the CRUSH weight of OSDs to 0. They stay up and in, and serve their PGs until the data has moved.
// Marking an OSD out instead would leave its host's weight unchanged, so data would move a second time when the OSD is
// removed.
func osdDrain(_ *view, d *draft, a args) (outcome, error) {
	return eachOSD(d, a, "is already being drained", func(id osdmap.OSDID, _ *osdmap.OSD) (string, error) {
		w, ok := softstate.CrushWeight(d.m.Crush(), id)
		if !ok {
			return "", fmt.Errorf("%v is not in the CRUSH map, so it has no data", id)
		}
		if w == 0 {
			return "", nil
		}
		next, err := d.m.Crush().Reweight(crush.ItemID(id), 0)
		if err != nil {
			return "", err
		}
		text := fmt.Sprintf("%v is being drained: its CRUSH weight was %v and is now 0 (undo: zeph crush weight %v %v); stop and purge it when zeph osd safe-to-destroy %d reports that it is safe",
			id, w, id, w, int32(id))
		return text, d.edit(func(c *osdmap.Change) { c.Crush = next })
	})
}

func osdReweight(_ *view, d *draft, a args) (outcome, error) {
	w, err := a.fraction("weight")
	if err != nil {
		return outcome{}, err
	}
	return eachOSD(d, a, "already has that weight", func(id osdmap.OSDID, o *osdmap.OSD) (string, error) {
		if o.Weight == w && o.OldWeight == 0 {
			return "", nil
		}
		return fmt.Sprintf("%v has weight %v", id, w), d.editOSD(id, func(c *osdmap.OSDChange) { c.Weight = &w })
	})
}

func osdAffinity(_ *view, d *draft, a args) (outcome, error) {
	w, err := a.fraction("weight")
	if err != nil {
		return outcome{}, err
	}
	return eachOSD(d, a, "already has that affinity", func(id osdmap.OSDID, o *osdmap.OSD) (string, error) {
		if o.PrimaryAffinity == w {
			return "", nil
		}
		return fmt.Sprintf("%v has primary affinity %v", id, w), d.editOSD(id, func(c *osdmap.OSDChange) { c.PrimaryAffinity = &w })
	})
}

// mustBeDown returns an error if the OSD is up. Every command that discards an OSD's data calls it.
func mustBeDown(id osdmap.OSDID, o *osdmap.OSD) error {
	if o.Up {
		return fmt.Errorf("%v is up: stop it first, then wait until it is down", id)
	}
	return nil
}

func osdLost(v *view, d *draft, a args) (outcome, error) {
	return eachOSD(d, a, "", func(id osdmap.OSDID, o *osdmap.OSD) (string, error) {
		// Before a recovery is confirmed, the map may show dead OSDs as up indefinitely.
		down := o.Up && v.IsMissingWitness(id)
		if err := mustBeDown(id, o); err != nil && !down {
			return "", err
		}
		if !a.isTrue("yes") {
			return "", fmt.Errorf("%v: any writes that only this OSD has would be permanently lost; if its disk is gone, add --yes", id)
		}
		return fmt.Sprintf("%v is marked lost: PGs no longer wait for its data", id), d.editOSD(id, func(c *osdmap.OSDChange) {
			c.Lost, c.Down = true, c.Down || down
		})
	})
}

// checkRemovable returns an error if the OSD may still hold the only replica of some data.
func checkRemovable(v *view, id osdmap.OSDID, o *osdmap.OSD, a args) error {
	if err := mustBeDown(id, o); err != nil {
		return err
	}
	if !a.isTrue("yes") {
		return fmt.Errorf("%v would be permanently removed; to confirm, add --yes", id)
	}
	if a.isTrue("force") {
		return nil
	}
	if err := checkNoOrphans(v, id); err != nil {
		return err
	}
	s := query.SafeToDestroy(v.View, []osdmap.OSDID{id})
	switch {
	case s.Unknown != "":
		return fmt.Errorf("%v: cannot tell yet whether its data is needed: %s; see zeph health detail, and try again", id, s.Unknown)
	case !s.Safe:
		return fmt.Errorf("%v is still needed: pg %s: %s; wait until all PGs are active+clean, or discard the data with --force", id, s.Bad[0].PG, s.Bad[0].Why)
	}
	return nil
}

func osdDestroy(v *view, d *draft, a args) (outcome, error) {
	return eachOSD(d, a, "is already destroyed", func(id osdmap.OSDID, o *osdmap.OSD) (string, error) {
		if o.Destroyed {
			return "", nil
		}
		if err := checkRemovable(v, id, o, a); err != nil {
			return "", err
		}
		return fmt.Sprintf("%v is destroyed: its id can be used for a new store", id), d.destroy(a, id)
	})
}

// destroy marks an OSD as destroyed and lost and removes its key, but keeps its id and its position in the CRUSH map.
func (d *draft) destroy(a args, id osdmap.OSDID) error {
	if err := d.forgetKey(a, id); err != nil {
		return err
	}
	return d.editOSD(id, func(c *osdmap.OSDChange) { c.Destroy, c.Lost = true, true })
}

func osdPurge(v *view, d *draft, a args) (outcome, error) {
	ids, err := a.osds(d.m)
	if err == nil && !slices.ContainsFunc(ids, d.m.Exists) {
		return outcome{text: "this OSD does not exist, or has already been purged", unchanged: true}, nil
	}
	return eachOSD(d, a, "", func(id osdmap.OSDID, o *osdmap.OSD) (string, error) {
		if err := checkRemovable(v, id, o, a); err != nil {
			return "", err
		}
		return fmt.Sprintf("%v is purged", id), errors.Join(d.purge(id), d.forgetKey(a, id))
	})
}

// purge removes an OSD from the map, from the CRUSH map and from the settings.
func (d *draft) purge(id osdmap.OSDID) error {
	next := d.m.Crush()
	smaller, err := next.Remove(crush.ItemID(id))
	if err == nil {
		next = smaller
	} else if !errors.Is(err, crush.ErrUnknownItem) {
		return err
	}
	old := d.m
	err = d.edit(func(c *osdmap.Change) {
		c.Crush, c.OSDs[id] = next, osdmap.OSDChange{Remove: true}
		for pg, osds := range old.AllUpmaps() {
			if slices.Contains(osds, id) {
				c.Upmap[pg] = nil
			}
		}
		for pg, items := range old.AllUpmapItems() {
			if slices.ContainsFunc(items, func(it osdmap.UpmapItem) bool { return it.From == id || it.To == id }) {
				c.UpmapItems[pg] = nil
			}
		}
	})
	d.setNoOut(id.String(), false)
	for _, e := range d.st.config {
		isItsRecord := (isOSDRecord(e) || e.Who == orphansTarget || e.Who == splitBrainTarget) && e.Name == id.String()
		if e.Who == id.String() || isItsRecord {
			d.config = append(d.config, configEdit{Who: e.Who, Name: e.Name, Remove: true})
		}
	}
	return err
}
