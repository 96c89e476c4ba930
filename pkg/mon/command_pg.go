package mon

import (
	"zeph/pkg/mon/query"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

var pgCommands = map[string]command{
	"pg ls":   {args: "pool osd state", query: pgList},
	"pg dump": {query: pgList},
	"pg map":  {args: "pool object namespace key", query: pgMap},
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
	return query.PGMap(v.View, &pool, placement.Object{Name: object, Namespace: a.text("namespace"), Key: a.text("key")})
}
