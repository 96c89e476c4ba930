package pg

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// When a version that a snapshot contains is given up, the snapshot must not look as if the object had never existed:
// a rollback would remove it, and a backup would omit it. A loss marker takes the place of the version's clone (25.10).
// It is an empty clone whose modification time, which no client can set, holds the last epoch that it serves.

// lossMarkers is the modification time of a loss marker for epoch 0.
const lossMarkers osdmap.UnixMilli = 1 << 56

// isLossMarker reports whether a clone with the given modification time is a loss marker.
func isLossMarker(modified osdmap.UnixMilli) bool { return modified >= lossMarkers }

// errLostInSnapshot is the result of reading a loss marker.
var errLostInSnapshot = errors.New("the snapshot has lost this version, because it was unfound and was given up")

// servesUntil returns the version that decides which snapshots a stored object serves.
func servesUntil(info *store.Info) store.Version {
	if isLossMarker(info.Modified) {
		return store.Version{Epoch: osdmap.Epoch(info.Modified - lossMarkers)}
	}
	return info.Version
}

// loss describes what the snapshots lose when an unfound version is given up.
type loss struct {
	clone store.Key    // the clone that preserves the version, or would preserve it
	until osdmap.Epoch // the snapshots up to this epoch lose the version; 0 if no snapshot loses anything
	kept  bool         // the clone is complete, and has to serve the newest snapshots in place of its head
}

// lossOf returns what the snapshots lose if an object gets its first fallback. stored has the records of its family.
func (v *reverter) lossOf(r *revert, stored map[store.Key]localSource) loss {
	l, f := loss{clone: cloneKey(r.key, r.need), until: v.Epoch()}, r.fallbacks[0]
	switch {
	case r.key.IsClone():
		l.clone, l.until = r.key, r.need.Epoch
		head := r.key.Head()
		if stored[head].Info.Version == r.key.Clone && !v.own.missing.has(head) {
			return loss{} // the head still has the same content
		}
	case f.Safe && f.Version.Compare(r.need) > 0:
		l.until = f.Version.Epoch // later snapshots get the adopted version
	case f.Safe:
		return loss{} // the write was never acknowledged, so the snapshots get the version before it
	}
	if !v.host.isInSnapshot(l.clone, wire.PGVersion{Epoch: l.until}) {
		return loss{}
	}
	// Only a clone that is made in one step is known to be complete. Any other may have been interrupted (25.3).
	if c, ok := stored[l.clone]; ok && !v.own.missing.has(l.clone) && c.omap.extraSlices() == 0 && !c.isMarked() {
		return loss{clone: l.clone, kept: !f.Safe && !isLossMarker(c.Info.Modified)}
	}
	return l
}

// snapsLosing returns the snapshots that a loss affects.
func (v *reverter) snapsLosing(l loss) []osdmap.Snap {
	isSpared := func(s osdmap.Snap) bool { return !serves(l.clone, store.Version{Epoch: l.until}, s.ID) }
	return slices.DeleteFunc(slices.Clone(v.host.snaps()), isSpared)
}

// snapshotCost describes what an operator's revert would take from the snapshots.
type snapshotCost struct {
	objects int
	first   []string // the first few objects, each with its snapshots
}

// mostNamedInCost limits the objects that a snapshotCost names, and the snapshots of each.
const mostNamedInCost = 3

func (c *snapshotCost) add(k store.Key, snaps []osdmap.Snap) {
	c.objects++
	if len(c.first) == mostNamedInCost {
		return
	}
	var names []string
	for _, s := range snaps[:min(len(snaps), mostNamedInCost)] {
		names = append(names, strconv.Quote(s.Name))
	}
	text := fmt.Sprintf("%q in snapshot %s", clipText(k.Name), strings.Join(names, ", "))
	if more := len(snaps) - len(names); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	c.first = append(c.first, text)
}

func (c *snapshotCost) String() string {
	list := strings.Join(c.first, "; ")
	if c.objects > len(c.first) {
		list += "; and others"
	}
	return fmt.Sprintf("reverting the rest would make snapshots lose %s (%s)", units.CountText(c.objects, "object"), list)
}

// updateSnapshots logs the changes to an object's clones that must precede giving up its unfound version.
func (v *reverter) updateSnapshots(r *revert, l loss, stored map[store.Key]localSource) {
	switch {
	case l.until != 0:
		v.host.sometimes("pg records that a snapshot has lost an object")
		v.host.logWarn("pg records that snapshots have lost an object", "object", l.clone.String())
		v.relabel(l.clone, v.versionOf(l.clone, stored), lossMarkers+osdmap.UnixMilli(l.until))
	case l.kept:
		v.relabel(l.clone, v.versionOf(l.clone, stored), stored[l.clone].Info.Modified)
	case !l.clone.IsClone() && !r.key.IsClone(): // no snapshot may show a clone of the version that is given up
		if k := cloneKey(r.key, r.need); !v.versionOf(k, stored).IsZero() {
			v.remove(k, v.versionOf(k, stored))
		}
	}
	f := r.fallbacks[0]
	if !f.Safe || f.Absent {
		return
	}
	// To the snapshots, the fallback has been the object's version all along, so it is cloned as before any write.
	k, head := cloneKey(r.key, f.Version), stored[r.key]
	from, attrs := head, head.attrs
	if source, ok := stored[r.source]; ok && !v.own.missing.has(r.source) && !isLossMarker(source.Info.Modified) {
		mark, _ := markIn(head.attrs)
		from, attrs = source, restoredAttrs(source.attrs, head.attrs, mark.Keep)
	}
	c, exists := stored[k]
	complete := exists && !c.corrupt && !v.own.missing.has(k) && c.omap == from.omap &&
		!isLossMarker(c.Info.Modified) && !c.isMarked()
	isUnserved := func(s osdmap.Snap) bool {
		isServed := complete && s.ID <= c.Info.Version.Epoch
		return s.ID > f.Version.Epoch && !isServed
	}
	if !slices.ContainsFunc(v.host.snaps(), isUnserved) {
		return
	}
	if !complete {
		t := v.own.copyLocally(v.cfg.Txns.get(), from, k, wire.PGVersion{})
		steps, bulk := attrSteps(from.attrs, attrs)
		addSteps(t, k, steps, bulk)
		v.host.submit(t, nil)
	}
	v.relabel(k, v.versionOf(k, stored), head.Info.Modified)
}

// versionOf returns an object's version in the PG's history, or zero if it does not exist.
func (v *reverter) versionOf(k store.Key, stored map[store.Key]localSource) wire.PGVersion {
	if m, ok := v.own.missing.need[k]; ok {
		return m.Need
	}
	return wire.PGVersion(stored[k].Info.Version)
}
