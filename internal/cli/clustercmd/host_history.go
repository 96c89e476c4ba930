package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
)

// searchedEpochs is how far the host commands look back in the monitors' history of maps.
const searchedEpochs = 2000

var errNoHistory = errors.New("no recent osdmap shows the cluster before the change")

// eachRecentMap visits the recent maps, oldest first.
func eachRecentMap(ctx context.Context, c app.Commander, visit func(*osdmap.Map)) error {
	now, err := c.Map(ctx)
	if err != nil {
		return err
	}
	for m, err := range c.Maps(ctx, now.Epoch()-min(searchedEpochs, now.Epoch()-1), now.Epoch()) {
		if err != nil {
			return err
		}
		visit(m)
	}
	return nil
}

// lastMap returns the most recent map that matches.
func lastMap(ctx context.Context, c app.Commander, matches func(*osdmap.Map) bool) (last *osdmap.Map, err error) {
	err = eachRecentMap(ctx, c, func(m *osdmap.Map) {
		if matches(m) {
			last = m
		}
	})
	if err == nil && last == nil {
		err = errNoHistory
	}
	return last, err
}

// hasWeight reports whether an OSD has a CRUSH weight, which a drain takes away.
func hasWeight(m *osdmap.Map, id osdmap.OSDID) bool {
	if m.Crush() == nil {
		return false
	}
	w, _ := softstate.CrushWeight(m.Crush(), id)
	return w > 0
}

// dataTakers returns those of the OSDs that are in, and have a CRUSH weight.
func dataTakers(m *osdmap.Map, osds []osdmap.OSDID) []osdmap.OSDID {
	return slices.DeleteFunc(slices.Clone(osds), func(id osdmap.OSDID) bool { return !m.IsIn(id) || !hasWeight(m, id) })
}

func takesData(m *osdmap.Map, osds []osdmap.OSDID) bool { return len(dataTakers(m, osds)) > 0 }

// weightCommands returns the commands that give the OSDs the CRUSH weights that they have in m, unless those are zero.
func weightCommands(m *osdmap.Map, osds []osdmap.OSDID) (commands []string) {
	for _, id := range osds {
		if hasWeight(m, id) {
			w, _ := softstate.CrushWeight(m.Crush(), id)
			commands = append(commands, fmt.Sprintf("zeph crush weight %v %v", id, w))
		}
	}
	return commands
}

// undoDrain returns the commands that undo the last drain of OSDs that have no CRUSH weight.
func undoDrain(ctx context.Context, c app.Commander, osds []osdmap.OSDID) string {
	before, err := lastMap(ctx, c, func(m *osdmap.Map) bool { return len(weightCommands(m, osds)) > 0 })
	if err != nil {
		return "zeph crush weight OSD WEIGHT, with the weight that zeph osd df shows for a disk of the same size"
	}
	return strings.Join(weightCommands(before, osds), "; ")
}

// lastJoin finds the map from before a host's newest OSDs joined. OSDs count as joining together unless the cluster
// came to rest or got a new pool between them.
type lastJoin struct {
	osds     []osdmap.OSDID
	before   *osdmap.Map // nil if no join has been seen
	previous *osdmap.Map
	isOver   bool // a further OSD would start another join
}

// visit examines the next map.
func (j *lastJoin) visit(m *osdmap.Map) {
	was := j.previous
	j.previous = m
	if was == nil {
		return
	}
	lasted := time.Duration(m.Modified()-was.Modified()) * time.Millisecond
	for pool := range m.Pools() {
		_, existed := was.Pool(pool.ID)
		j.isOver = j.isOver || !existed || (lasted >= settleTime && !isMoving(was))
	}
	had, has := len(dataTakers(was, j.osds)), len(dataTakers(m, j.osds))
	for _, id := range j.osds {
		if o, _ := was.OSD(id); o.OldWeight != 0 && hasWeight(was, id) && isSameDisk(was, m, id) && m.IsIn(id) {
			had++ // it is only back from a reboot
		}
	}
	if has > had && (j.before == nil || j.isOver || had == 0) {
		j.before, j.isOver = was, false
	}
}

func isMoving(m *osdmap.Map) bool {
	for range m.AllPGTemps() {
		return true
	}
	return false
}
