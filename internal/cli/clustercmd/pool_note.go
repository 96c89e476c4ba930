package clustercmd

import (
	"context"
	"fmt"
	"strings"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/cli/render"
	"zeph/internal/core/shortpool"
	"zeph/pkg/osdmap"
)

// noteTimeout limits how long the status waits for the map, which it needs only for notes.
const noteTimeout = 2 * time.Second

// poolNotes points out the pools whose replicas can share a host although there are enough hosts, and the pools that
// may serve with one replica. Both may be deliberate, and a rolling upgrade waits for HEALTH_OK, so they are not health
// checks.
func poolNotes(ctx context.Context, c app.Commander, epoch osdmap.Epoch) (notes []string) {
	ctx, cancel := context.WithTimeout(ctx, noteTimeout)
	defer cancel()
	m, err := c.MapAt(ctx, epoch)
	if err != nil {
		return nil
	}
	var lone []string
	for pool := range m.Pools() {
		if shortpool.SeparateCommand(m, &pool) != "" {
			notes = append(notes, sharedHostText(m, &pool))
		}
		if mayServeAlone(pool.Size, pool.MinSize) {
			lone = append(lone, pool.Name)
		}
	}
	return append(notes, loneReplicaNotes(lone)...)
}

// mayServeAlone reports whether a pool keeps several replicas, but acknowledges writes that only one of them has.
func mayServeAlone(size, minSize uint32) bool { return size > 1 && minSize == 1 }

// loneReplicaNotes returns one note about the named pools, for which mayServeAlone is true, or none if there are none.
func loneReplicaNotes(pools []string) []string {
	const maxNames = 5
	if len(pools) == 0 {
		return nil
	}
	subject, target := "pool "+pools[0]+" has", render.Quoted(pools[0])
	if len(pools) > 1 {
		names := strings.Join(pools[:min(len(pools), maxNames)], ", ")
		if len(pools) > maxNames {
			names += fmt.Sprintf(" and %d more", len(pools)-maxNames)
		}
		subject, target = "pools "+names+" have", "POOL"
	}
	return []string{render.OneLine(fmt.Sprintf("%s min_size 1, so a write may have only one copy, and is then lost with "+
		"its OSD; to require two: zeph pool set %s min_size 2", subject, target))}
}
