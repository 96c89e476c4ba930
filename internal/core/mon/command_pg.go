package mon

import (
	"zeph/internal/core/mon/query"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

var pgCommands = map[string]command{
	"pg ls":   {args: "pool osd state", query: pgList, isPolled: true},
	"pg dump": {query: pgList, isPolled: true},
	"pg map":  {args: "pool object namespace key neighbors", query: pgMap, isPolled: true},
}

func pgList(v *view, a args) (any, error) {
	m := v.Map
	var only []osdmap.OSDID
	if a.text("osd") != "" {
		ids, err := args{cmd: &wire.Command{Args: []wire.Setting{{Name: "id", Value: a.text("osd")}}}}.existingOSDs(m)
		if err != nil {
			return nil, err
		}
		only = ids
	}
	if name := a.text("pool"); name != "" {
		if _, ok := m.PoolNamed(name); !ok {
			return nil, wire.NoPool.Errorf("pool %q does not exist; zeph pool ls lists the pools", name)
		}
	}
	return query.PGList(v.View, query.PGFilter{Pool: a.text("pool"), OSDs: only, States: a.text("state")}), nil
}

// pgMap returns the location of an object, for clients that cannot compute placement themselves.
func pgMap(v *view, a args) (any, error) {
	m := v.Map
	name, err := a.required("pool")
	if err != nil {
		return nil, err
	}
	pool, ok := m.PoolNamed(name)
	if !ok {
		return nil, wire.NoPool.Errorf("pool %q does not exist; zeph pool ls lists the pools", name)
	}
	object, err := a.required("object")
	if err != nil {
		return nil, err
	}
	o := placement.Object{Name: object, Namespace: a.text("namespace"), Key: a.text("key")}
	at, err := query.PGMap(v.View, &pool, o)
	if err != nil || !a.isTrue("neighbors") {
		return at, err
	}
	return struct {
		*status.PGMap
		Neighbors []*ledPGs `json:"neighbors"`
	}{at, neighborsOf(v, &pool, at.Seed)}, nil
}

// neighborPGs is the number of consecutive PGs that one "pg map" locates on request. Every query waits for a barrier,
// which is a write to the monitors' disks, so a client should not need one for each PG.
const neighborPGs = 256

// ledPGs lists PGs that have the same primary. Its other keys are the ones that status.PGMap has for the primary.
type ledPGs struct {
	Seeds   []uint32          `json:"pg_seeds"`
	Primary osdmap.OSDID      `json:"primary"`
	GID     string            `json:"primary_gid"`
	Addrs   map[string]string `json:"primary_addrs"`
}

// neighborsOf returns the PGs in the same aligned range as a given one, by primary. It omits PGs without a primary.
func neighborsOf(v *view, pool *osdmap.Pool, seed uint32) []*ledPGs {
	all, byPrimary := []*ledPGs{}, map[osdmap.OSDID]*ledPGs{}
	first := seed - seed%neighborPGs
	for s := first; s < min(first+neighborPGs, pool.PGNum); s++ {
		mapping, isMapped := v.Mappings.Table.PG(osdmap.PGID{Pool: pool.ID, Seed: s})
		primary, exists := v.Map.OSD(mapping.ActingPrimary)
		if !isMapped || !exists {
			continue
		}
		led := byPrimary[mapping.ActingPrimary]
		if led == nil {
			gid := wire.GID(primary.GID).String()
			led = &ledPGs{Primary: mapping.ActingPrimary, GID: gid, Addrs: map[string]string{}}
			for _, ad := range primary.Addrs {
				led.Addrs[ad.Name] = ad.Addr
			}
			all, byPrimary[led.Primary] = append(all, led), led
		}
		led.Seeds = append(led.Seeds, s)
	}
	return all
}
