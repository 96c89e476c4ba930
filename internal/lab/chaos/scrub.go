package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/cause"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/scenario"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// scrubTime is the timeout for deep-scrubbing all PGs.
const scrubTime = 2 * time.Minute

// deepScrub reads and compares all replicas of all objects.
func (r *run) deepScrub(ctx context.Context) error {
	r.announce("compare the replicas of those objects")
	ctx, cancel := cause.WithLimit(ctx, scrubTime)
	defer cancel()
	left := map[osdmap.PGID]bool{}
	for _, id := range r.watch.PGs() {
		left[id] = true
	}
	before := map[string]osdmap.UnixMilli{}
	list, err := targets.Query[status.PGList](ctx, r.operator, "pg ls", nil)
	if err != nil {
		r.journal.Fail("deep scrub: %v", err)
		return nil
	}
	for i := range list.PGs {
		before[list.PGs[i].PG] = list.PGs[i].DeepMS
	}
	var asked time.Time
	for len(left) > 0 {
		if time.Since(asked) > 10*time.Second {
			asked = time.Now()
			var ids []osdmap.PGID
			for id := range left {
				ids = append(ids, id)
			}
			_ = targets.InParallel(ids, func(id osdmap.PGID) error {
				_, err := r.operator.PGCommand(ctx, id, "pg deep-scrub", nil)
				return err
			})
		}
		if list, err := targets.Query[status.PGList](ctx, r.operator, "pg ls", nil); err == nil {
			for i := range list.PGs {
				pg := &list.PGs[i]
				isNew := pg.DeepMS != 0 && pg.DeepMS != before[pg.PG] // a date can go back with a clock
				if isNew && !scenario.HasWord(pg.State, "scrubbing") {
					id, _ := osdmap.ParsePGID(pg.PG)
					if left[id] {
						delete(left, id)
						r.facts.Scrubbed++
						r.recordInconsistent(ctx, id, pg)
					}
				}
			}
		}
		if err := lab.Sleep(ctx, 200*time.Millisecond); err != nil {
			r.journal.Fail("deep scrub: %v: %s not finished", err, units.CountText(len(left), "PG"))
			return nil
		}
	}
	slices.Sort(r.facts.Inconsistent)
	return nil
}

// recordInconsistent records the inconsistent objects that a scrub found in a PG.
func (r *run) recordInconsistent(ctx context.Context, id osdmap.PGID, pg *status.PG) {
	if pg.Damaged == 0 && !scenario.HasWord(pg.State, "inconsistent") {
		return
	}
	answer, err := r.operator.PGCommand(ctx, id, "pg list-inconsistent", nil)
	var found status.Inconsistent
	if err == nil {
		err = json.Unmarshal(answer.JSON, &found)
	}
	if err != nil || len(found.Objects) == 0 {
		r.facts.Inconsistent = append(r.facts.Inconsistent, fmt.Sprintf("pg %v: %s", id, units.CountText(int(pg.Damaged), "object")))
	}
	for _, o := range found.Objects {
		text := fmt.Sprintf("pg %v: %s", id, o.Name)
		for _, c := range o.Copies {
			if len(c.Errors) > 0 {
				text += fmt.Sprintf(", %v: %s", c.OSD, strings.Join(c.Errors, " "))
			}
		}
		r.facts.Inconsistent = append(r.facts.Inconsistent, text)
	}
}
