package whatif

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"zeph/internal/cli/app"
	"zeph/internal/core/mon/query"
	"zeph/internal/core/mon/softstate/softtest"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// answers is a fake cluster with a fixed reply to each command.
type answers struct {
	app.Commander
	to map[string]any
}

func (c answers) MonCommand(_ context.Context, name string, _ map[string]string) ([]byte, string, error) {
	reply, err := json.Marshal(c.to[name])
	return reply, "", err
}

// One PG has data, and the OSD that would receive it is half full.
func TestDrainNeedsRoom(t *testing.T) {
	t.Parallel()
	const MiB = softtest.MiB
	v := softtest.New().View()
	at, _ := v.Mappings.Table.PG(osdmap.PGID{Pool: 1})
	df := query.OSDDF(v)
	for i := range df.OSDs {
		df.OSDs[i].SizeBytes, df.OSDs[i].UsedBytes = 100*MiB, 50*MiB
	}
	for _, c := range []struct {
		name string
		pg   status.PG
		want string // the end of the reason
	}{
		{"shared clones", status.PG{Bytes: 110 * MiB, Footprint: 10 * MiB}, ""},
		{"small objects", status.PG{Bytes: 10 * MiB, Footprint: 45 * MiB}, "95.0 % full, which is too full for backfill"},
		{"a small OSD stops early", status.PG{Footprint: 30 * MiB}, "80.0 % full, which is too full for backfill"},
		{"omaps on an older OSD", status.PG{OmapBytes: 45 * MiB}, unmeasuredText},
	} {
		c.pg.PG, c.pg.Objects = "1.0", 1
		cluster := answers{to: map[string]any{"osd df": df, "pg dump": status.PGList{PGs: []status.PG{c.pg}}}}
		why, _, err := DrainObstacle(t.Context(), cluster, v.Map, at.Up[:1])
		if err != nil || !strings.HasSuffix(why, c.want) || (why == "") != (c.want == "") {
			t.Errorf("%s: %q, %v; want %q", c.name, why, err, c.want)
		}
	}
}

func TestPendingGains(t *testing.T) {
	t.Parallel()
	c, pg := softtest.New(), osdmap.PGID{Pool: 1}
	at, _ := c.View().Mappings.Table.PG(pg)
	c.Edit(func(ch *osdmap.Change) { ch.PGTemp[pg] = at.Up[:2] })
	size := func(osdmap.PGID) uint64 { return 7 }
	if got := pendingGains(c.View().Mappings.Table, size); got[at.Up[0]] != 0 || got[at.Up[2]] != 7 {
		t.Errorf("%v, with up set %v", got, at.Up)
	}
}
