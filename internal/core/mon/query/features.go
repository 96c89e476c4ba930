package query

import (
	"slices"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// Features lists this release's features and, for each, the daemons and clients that do not support it.
func Features(required osdmap.Features, daemons, clients []softstate.Peer) *status.Features {
	r := &status.Features{Daemons: []status.Supporter{}, OldClients: []status.Supporter{}}
	for _, name := range osdmap.SupportedFeatures().Names() {
		f, _ := osdmap.ParseFeature(name)
		one := status.Feature{Name: name, Level: "daemon", Required: required&f != 0, Lacking: []string{}}
		concerned := daemons
		if f.Client() != 0 {
			one.Level, concerned = "client", slices.Concat(daemons, clients)
		}
		for _, p := range concerned {
			if p.Known && p.Features&f == 0 {
				one.Lacking = append(one.Lacking, p.Name)
			}
		}
		one.Lacking = slices.Compact(one.Lacking)
		r.Features = append(r.Features, one)
	}
	for _, p := range daemons {
		r.Daemons = append(r.Daemons, describePeer(p, 0))
	}
	for _, p := range clients {
		r.OldClients = append(r.OldClients, describePeer(p, p.Age))
	}
	return r
}

func describePeer(p softstate.Peer, age time.Duration) status.Supporter {
	return status.Supporter{
		Name: p.Name, Software: p.Software, Known: p.Known, Features: p.Features.Names(),
		Seconds: int64(age / time.Second),
	}
}
