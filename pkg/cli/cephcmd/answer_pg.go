package cephcmd

import (
	"context"
	"encoding/json"
	"maps"
	"time"

	"zeph/pkg/cli/app"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// cephTime formats a time as Ceph's JSON does.
func cephTime(t osdmap.UnixMilli) string {
	return time.UnixMilli(int64(t)).UTC().Format("2006-01-02T15:04:05.000000-0700")
}

var cephPGStat = &cephAnswer{json: answerFrom("status", func(s *status.Status) any {
	states := []object{}
	for _, n := range s.PGs.States {
		states = append(states, object{"name": n.State, "num": n.Count})
	}
	return object{"pg_ready": s.Known, "pg_summary": object{
		"num_pg_by_state": states, "num_pgs": s.PGs.Total, "num_bytes": s.Data.StoredBytes, "total_bytes": s.Data.SizeBytes,
		"total_avail_bytes": s.Data.AvailBytes, "total_used_bytes": s.Data.UsedBytes, "total_used_raw_bytes": s.Data.UsedBytes,
	}}
})}

// briefPG returns the fields of a PG that appear in pgs_brief.
func briefPG(p *status.PG) object {
	upPrimary := osdmap.OSDID(-1)
	if len(p.Up) > 0 {
		upPrimary = p.Up[0]
	}
	return object{"pgid": p.PG, "state": p.State, "up": p.Up, "acting": p.Acting, "up_primary": upPrimary, "acting_primary": p.Primary}
}

func pgObject(p *status.PG) object {
	pg := briefPG(p)
	maps.Copy(pg, object{
		"version": p.Version, "reported_epoch": p.Epoch, "last_epoch_clean": p.Clean, "log_size": p.Log, "blocked_by": p.Blocked,
		"last_scrub_stamp": cephTime(p.ScrubMS), "last_deep_scrub_stamp": cephTime(p.DeepMS),
		"stat_sum": object{
			"num_bytes": p.Bytes, "num_objects": p.Objects, "num_objects_degraded": p.Degraded, "num_objects_misplaced": p.Misplaced,
			"num_objects_unfound": p.Unfound, "num_scrub_errors": p.Damaged,
		},
	})
	return pg
}

func pgObjects(l *status.PGList, form func(*status.PG) object) []object {
	pgs := []object{}
	for i := range l.PGs {
		pgs = append(pgs, form(&l.PGs[i]))
	}
	return pgs
}

var cephPGsBrief = &cephAnswer{json: answerFrom("pg dump", func(l *status.PGList) any {
	return object{"pg_ready": l.Known, "pg_stats": pgObjects(l, briefPG)}
})}

var cephPGs = &cephAnswer{json: answerFrom("pg dump", func(l *status.PGList) any {
	return object{"pg_ready": l.Known, "pg_stats": pgObjects(l, pgObject)}
})}

// cephPGDump returns the PGs, their totals, and the OSDs' utilization.
var cephPGDump = &cephAnswer{json: func(ctx context.Context, q cephQuestion) (any, error) {
	l, err := app.Ask[status.PGList](ctx, q, "pg dump", nil)
	if err != nil {
		return nil, err
	}
	d, err := app.Ask[status.OSDDF](ctx, q, "osd df", nil)
	if err != nil {
		return nil, err
	}
	s, err := app.Ask[status.Status](ctx, q, "status", nil)
	if err != nil {
		return nil, err
	}
	osds := []object{}
	for _, o := range d.OSDs {
		osds = append(osds, object{"osd": o.ID, "kb": o.SizeBytes >> 10, "kb_used": o.UsedBytes >> 10, "kb_avail": o.AvailBytes >> 10, "num_pgs": o.PGs})
	}
	return object{"pg_ready": l.Known, "pg_map": object{
		"version": s.Epoch, "stamp": cephTime(s.TimeMS), "last_osdmap_epoch": s.Epoch, "pg_stats": pgObjects(l, pgObject), "osd_stats": osds,
		"pg_stats_sum": object{"stat_sum": object{
			"num_bytes": s.Data.StoredBytes, "num_objects": s.Data.Objects, "num_object_copies": s.PGs.Copies, "num_objects_degraded": s.PGs.Degraded,
			"num_objects_misplaced": s.PGs.Misplaced, "num_objects_unfound": s.PGs.Unfound,
		}},
		"osd_stats_sum": object{"kb": d.All.SizeBytes >> 10, "kb_used": d.All.UsedBytes >> 10, "kb_avail": d.All.AvailBytes >> 10},
	}}, nil
}}

// cephPGQuery returns the subset of Ceph's fields that Zeph's own reply provides.
var cephPGQuery = &cephAnswer{plain: alwaysJSON, json: func(ctx context.Context, q cephQuestion) (any, error) {
	raw, _, err := q.PGCommand(ctx, q.given["PG"][0], "pg query", nil)
	if err != nil {
		return nil, err
	}
	var p status.Query
	if err := app.UnmarshalAnswer(raw, &p); err != nil {
		return nil, err
	}
	answer := object{}
	if len(p.Detail) > 0 {
		if err := json.Unmarshal(p.Detail, &answer); err != nil {
			return nil, err
		}
	}
	maps.Copy(answer, object{"pgid": p.PG, "state": p.State, "epoch": p.Epoch, "up": p.Up, "acting": p.Acting})
	return answer, nil
}}
