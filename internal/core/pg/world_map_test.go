package pg

import (
	"fmt"
	"slices"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// This file has the world's monitor, and the maps that it makes.

func scriptCrush(n int) *crush.Map {
	m := &crush.Map{
		Tunables: crush.DefaultTunables(),
		Types:    []crush.Type{{ID: 0, Name: "osd"}, {ID: 1, Name: "root"}},
		Buckets:  []crush.Bucket{{ID: -1, Name: "default", Type: 1, Alg: crush.Straw2}},
		Rules: []crush.Rule{{ID: 0, Name: "replicated", Type: crush.Replicated, MinSize: 1, MaxSize: 10, Steps: []crush.Step{
			{Op: crush.OpTake, Arg1: -1}, {Op: crush.OpChooseleafFirstn, Arg2: 0}, {Op: crush.OpEmit}}}},
	}
	indep := []crush.Step{{Op: crush.OpTake, Arg1: -1}, {Op: crush.OpChooseleafIndep}, {Op: crush.OpEmit}}
	m.Rules = append(m.Rules, crush.Rule{ID: 1, Name: "erasure", Type: crush.Erasure, MaxSize: 10, Steps: indep})
	for i := range n {
		m.Devices = append(m.Devices, crush.Device{ID: crush.ItemID(i), Name: fmt.Sprintf("osd.%d", i)})
		m.Buckets[0].Items = append(m.Buckets[0].Items, crush.Item{ID: crush.ItemID(i), Weight: crush.One})
	}
	return m
}

// withHosts returns a CRUSH map with one host for each list of OSDs, and rules that choose hosts.
func (w *world) withHosts(m *crush.Map, lists []string) *crush.Map {
	const hostType = 2
	m = m.Clone()
	m.Types = append(m.Types, crush.Type{ID: hostType, Name: "host"})
	m.Buckets[0].Items = nil
	for i, list := range lists {
		host := crush.Bucket{ID: crush.ItemID(-2 - i), Name: fmt.Sprint("h", i), Type: hostType, Alg: crush.Straw2}
		for _, id := range w.ids(list) {
			host.Items = append(host.Items, crush.Item{ID: crush.ItemID(id), Weight: crush.One})
		}
		weight := crush.One * crush.Weight(len(host.Items))
		m.Buckets[0].Items = append(m.Buckets[0].Items, crush.Item{ID: host.ID, Weight: weight})
		m.Buckets = append(m.Buckets, host)
	}
	for i := range m.Rules {
		m.Rules[i].Steps[1].Arg2 = hostType
	}
	return m
}

func (w *world) newest() *osdmap.Map { return w.maps[len(w.maps)-1] }

// commit applies a change to the map, and passes the new epoch to the OSDs.
func (w *world) commit(c *osdmap.Change) {
	m, err := w.newest().Apply(c)
	if err != nil {
		w.t.Fatalf("map: %v", err)
	}
	w.maps = append(w.maps, m)
	w.raws[m.Epoch()] = w.raw
	pg := New(Config{PG: thePG})
	if last := w.maps[len(w.maps)-2]; m.HasPG(thePG) {
		a, b := pg.intervalOf(w.view(m.Epoch())), wire.PGInterval{}
		if last.HasPG(thePG) {
			b = pg.intervalOf(w.view(last.Epoch()))
		}
		if !sameInterval(&a, &b) || m.HasPG(theChild) != last.HasPG(theChild) {
			w.first = m.Epoch()
		}
	}
	for _, o := range w.osds {
		w.giveMaps(o)
	}
}

// view returns the PG's mapping in an epoch. The script determines the raw mapping, and the map determines the rest.
func (w *world) view(e osdmap.Epoch) View {
	m := w.maps[e]
	v := View{Map: m, Mapping: placement.Mapping{Raw: w.raws[e], UpPrimary: osdmap.NoOSD, ActingPrimary: osdmap.NoOSD}}
	if !m.HasPG(thePG) {
		return View{Map: m}
	}
	pool, _ := m.Pool(1)
	live := func(ids []osdmap.OSDID) []osdmap.OSDID {
		var up []osdmap.OSDID
		for _, id := range ids {
			if m.IsUp(id) && len(up) < int(pool.Size) {
				up = append(up, id)
			}
		}
		return up
	}
	v.Mapping.Up = live(w.raws[e])
	v.Mapping.Acting = v.Mapping.Up
	if temp, ok := m.PGTemp(thePG); ok && len(live(temp)) > 0 {
		v.Mapping.Acting = live(temp)
	}
	if len(v.Mapping.Up) > 0 {
		v.Mapping.UpPrimary = v.Mapping.Up[0]
	}
	if len(v.Mapping.Acting) > 0 {
		v.Mapping.ActingPrimary = v.Mapping.Acting[0]
	}
	return v
}

// giveMaps passes new maps to an OSD, and creates the PG there at the first epoch that maps the PG to that OSD.
func (w *world) giveMaps(o *testOSD) {
	if !o.running || o.noMaps {
		return
	}
	for o.epoch < w.newest().Epoch() {
		o.epoch++
		v := w.view(o.epoch)
		if o.pg != nil {
			// When the PG splits, the script tracks only the parent, which keeps the PG's id.
			if before, _ := w.maps[o.epoch-1].Pool(1); before.PGNum == 1 && v.Map.HasPG(theChild) {
				o.queue = append(o.queue, Split{Child: New(Config{PG: theChild})})
			}
			o.queue = append(o.queue, NewMap{v})
			continue
		}
		if slices.Contains(v.Mapping.Up, o.id) || slices.Contains(v.Mapping.Acting, o.id) {
			pool, _ := v.Map.Pool(1)
			var views []View
			for e := pool.Created; e <= o.epoch; e++ {
				views = append(views, w.view(e))
			}
			w.makePG(o)
			o.queue = append(o.queue, Create{Views: views})
		}
	}
}

type askOf struct {
	by  *testOSD
	ask any
}

// monitor executes the primaries' requests, as the monitor leader would.
func (w *world) monitor() bool {
	asks := w.asks
	w.asks = nil
	for _, a := range asks {
		me, _ := w.newest().OSD(a.by.id)
		if !me.Up || wire.GID(me.GID) != a.by.gid {
			continue
		}
		c := w.newest().Next(0)
		switch ask := a.ask.(type) {
		case WantUpThru:
			if w.noUpThru || me.UpThru >= ask.Epoch {
				continue
			}
			c.OSDs[a.by.id] = osdmap.OSDChange{UpThru: ask.Epoch}
			w.printf("epoch %d: osd.%d has up_thru %d", c.Epoch(), a.by.id, ask.Epoch)
		case WantTemp:
			had, _ := w.newest().PGTemp(thePG)
			if w.noTemp || ask.Interval != w.first || slices.Equal(had, ask.OSDs) {
				continue
			}
			c.PGTemp[thePG] = ask.OSDs
			w.printf("epoch %d: pg_temp %v, requested by osd.%d", c.Epoch(), ask.OSDs, a.by.id)
		}
		w.commit(c)
		return true
	}
	return len(asks) > 0
}
