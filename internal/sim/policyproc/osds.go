package policyproc

import (
	"cmp"
	"encoding/json"

	"zeph/internal/sim/policy"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// osdView is an OSD in the reply to the effect osds.
type osdView struct {
	status.OSDUse
	In       bool           `json:"in"`
	Affinity status.Decimal `json:"primary_affinity"`
	CommitUS int64          `json:"commit_us"`
	status.DiskLoad
	// The load on the PGs of which the OSD is the primary.
	status.TopLoad
}

// osdSources holds the parts of the monitors' replies from which the views are made.
type osdSources struct {
	df   status.OSDDF
	list struct {
		OSDs []struct {
			ID       osdmap.OSDID
			In       bool
			Affinity status.Decimal `json:"primary_affinity"`
			CommitUS int64          `json:"commit_us"`
		}
	}
	top struct {
		PGs   []status.TopPG
		Disks []status.TopDisk
	}
}

// primaries remembers the primary of each PG in one epoch, because listing the PGs costs more than the other queries.
type primaries struct {
	epoch osdmap.Epoch
	ofPG  map[string]osdmap.OSDID
}

// queryOSDs asks the monitors for each OSD's state, fill, load and latency.
func (p *primaries) queryOSDs(c policy.Cluster, then func([]osdView, error)) {
	var from osdSources
	queries := []struct {
		policy.Command
		into any
	}{
		{policy.Command{Name: "osd df"}, &from.df},
		{policy.Command{Name: "osd ls"}, &from.list},
		{policy.Command{Name: "top", Args: []wire.Setting{{Name: "limit", Value: "1000"}}}, &from.top},
	}
	var failure error
	var epoch osdmap.Epoch
	left := len(queries)
	for _, q := range queries {
		c.Command(&q.Command, func(a policy.Answer, err error) {
			if err == nil {
				err = json.Unmarshal(a.JSON, q.into)
			}
			failure, epoch = cmp.Or(failure, err), max(epoch, a.Epoch)
			left--
			switch {
			case left > 0:
			case failure != nil || epoch == p.epoch:
				then(from.join(p.ofPG), failure)
			default:
				p.refresh(c, func(err error) { then(from.join(p.ofPG), err) })
			}
		})
	}
}

func (p *primaries) refresh(c policy.Cluster, then func(error)) {
	c.Command(&policy.Command{Name: "pg ls"}, func(a policy.Answer, err error) {
		var list status.PGList
		if err == nil {
			err = json.Unmarshal(a.JSON, &list)
		}
		if err == nil {
			p.epoch, p.ofPG = a.Epoch, make(map[string]osdmap.OSDID)
			for i := range list.PGs {
				p.ofPG[list.PGs[i].PG] = list.PGs[i].Primary
			}
		}
		then(err)
	})
}

func (from *osdSources) join(primaryOf map[string]osdmap.OSDID) []osdView {
	views := make([]osdView, len(from.df.OSDs))
	byID := make(map[osdmap.OSDID]*osdView)
	for i, use := range from.df.OSDs {
		views[i].OSDUse, byID[use.ID] = use, &views[i]
	}
	for _, o := range from.list.OSDs {
		if v := byID[o.ID]; v != nil {
			v.In, v.Affinity, v.CommitUS = o.In, o.Affinity, o.CommitUS
		}
	}
	for _, disk := range from.top.Disks {
		if v := byID[disk.OSD]; v != nil {
			v.DiskLoad = disk.DiskLoad
		}
	}
	for _, pg := range from.top.PGs {
		id, isKnown := primaryOf[pg.PG]
		if v := byID[id]; v != nil && isKnown {
			v.Ops, v.ReadOps, v.WriteOps = v.Ops+pg.Ops, v.ReadOps+pg.ReadOps, v.WriteOps+pg.WriteOps
			v.ReadBytes, v.WriteBytes = v.ReadBytes+pg.ReadBytes, v.WriteBytes+pg.WriteBytes
			v.LatencyUS += pg.LatencyUS * pg.Ops
		}
	}
	for i := range views {
		views[i].LatencyUS /= max(1, views[i].Ops)
	}
	return views
}
