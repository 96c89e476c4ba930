package cephreply

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// PGStates lists the components of PG states in the order in which Ceph prints them. It includes Ceph-only ones that
// scripts query.
const PGStates = "stale creating active activating clean recovery_wait recovery_toofull recovering forced_recovery down " +
	"recovery_unfound backfill_unfound undersized degraded remapped premerge scrubbing deep inconsistent peering repair backfill_wait " +
	"backfilling forced_backfill backfill_toofull incomplete peered snaptrim snaptrim_wait snaptrim_error failed_repair laggy wait unknown"

// cephState returns a PG's state with its components in Ceph's order.
func cephState(state string) string {
	words := strings.Split(state, "+")
	// Unknown components sort last, because -1 converts to the largest uint.
	position := func(word string) uint { return uint(strings.Index(" "+PGStates+" ", " "+word+" ")) }
	slices.SortStableFunc(words, func(x, y string) int { return cmp.Compare(position(x), position(y)) })
	return strings.Join(words, "+")
}

// hasState reports whether a PG's state includes the given component. The pseudo-states "inactive" and "unclean" match
// if "active" or "clean", respectively, is absent.
func hasState(state, word string) bool {
	if opposite := map[string]string{"inactive": "active", "unclean": "clean"}[word]; opposite != "" {
		return !hasState(state, opposite)
	}
	return strings.Contains("+"+state+"+", "+"+word+"+")
}

func hasAnyState(p *status.PG, words []string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return hasState(p.State, word) })
}

// statSum holds the object counts of one or more PGs.
type statSum struct {
	Bytes     uint64 `json:"num_bytes"`
	Objects   uint64 `json:"num_objects"`
	Clones    uint64 `json:"num_object_clones"`
	Copies    uint64 `json:"num_object_copies"`
	Degraded  uint64 `json:"num_objects_degraded"`
	Misplaced uint64 `json:"num_objects_misplaced"`
	Unfound   uint64 `json:"num_objects_unfound"`
	Errors    uint64 `json:"num_scrub_errors"`
}

// briefPG holds the fields of pgs_brief. It is a struct rather than a map because a reply may contain many thousands of
// PGs.
type briefPG struct {
	ID        string         `json:"pgid,omitempty"`
	State     string         `json:"state"`
	Up        []osdmap.OSDID `json:"up"`
	Acting    []osdmap.OSDID `json:"acting"`
	UpPrimary osdmap.OSDID   `json:"up_primary"`
	Primary   osdmap.OSDID   `json:"acting_primary"`
}

type fullPG struct {
	briefPG
	Version   string         `json:"version"`
	Reported  osdmap.Epoch   `json:"reported_epoch"`
	Changed   string         `json:"last_change"`
	Mapped    osdmap.Epoch   `json:"mapping_epoch"`
	Clean     osdmap.Epoch   `json:"last_epoch_clean"`
	Scrubbed  string         `json:"last_scrub_stamp"`
	Deep      string         `json:"last_deep_scrub_stamp"`
	Log       uint64         `json:"log_size"`
	DiskLog   uint64         `json:"ondisk_log_size"`
	SnapTrims int            `json:"snaptrimq_len"` // always 0
	Sum       statSum        `json:"stat_sum"`
	Blocked   []osdmap.OSDID `json:"blocked_by"`
}

// pgSum holds the summed statistics of a set of PGs.
type pgSum struct {
	Pool    osdmap.PoolID `json:"poolid,omitempty"`
	PGs     uint32        `json:"num_pg,omitempty"`
	Sum     statSum       `json:"stat_sum"`
	Log     uint64        `json:"log_size"`
	DiskLog uint64        `json:"ondisk_log_size"`
	Up      int           `json:"up"`
	Acting  int           `json:"acting"`
}

// pgTable holds all PGs, along with the cluster status and pool details needed to describe them.
type pgTable struct {
	*status.PGList
	status *status.Status
	pools  []status.Pool
	sizes  map[string]uint32 // by pool name
}

func (q *request) pgs() *pgTable {
	t := &pgTable{ask[status.PGList](q, "pg dump", nil), ask[status.Status](q, "status", nil), q.pools(""), make(map[string]uint32)}
	for _, p := range t.pools {
		t.sizes[p.Name] = p.Size
	}
	return t
}

func brief(p status.PG) briefPG {
	upPrimary := osdmap.OSDID(-1)
	if slices.Equal(p.Up, p.Acting) {
		upPrimary = p.Primary
	} else if at := slices.IndexFunc(p.Up, func(id osdmap.OSDID) bool { return id >= 0 }); at >= 0 {
		upPrimary = p.Up[at]
	}
	return briefPG{p.PG, cephState(p.State), withHoles(p.Up), withHoles(p.Acting), upPrimary, p.Primary}
}

func (t *pgTable) full(p status.PG) fullPG {
	var sum statSum
	t.add(&sum, &p)
	return fullPG{
		briefPG: brief(p), Version: p.Version, Reported: p.Epoch, Mapped: p.Interval, Clean: p.Clean,
		Changed:  (t.status.TimeMS - osdmap.UnixMilli(1000*p.Seconds)).Timestamp(),
		Scrubbed: p.ScrubMS.Timestamp(), Deep: p.DeepMS.Timestamp(), Log: p.Log, DiskLog: p.Log, Sum: sum, Blocked: p.Blocked,
	}
}

func (t *pgTable) add(s *statSum, p *status.PG) {
	s.Bytes, s.Objects, s.Copies = s.Bytes+p.Bytes, s.Objects+p.Objects, s.Copies+p.Objects*uint64(t.sizes[p.Pool])
	s.Clones += p.Clones
	s.Degraded, s.Misplaced, s.Unfound, s.Errors = s.Degraded+p.Degraded, s.Misplaced+p.Misplaced, s.Unfound+p.Unfound, s.Errors+p.Damaged
}

// sum adds up the PGs of a pool, or of all pools if the name is empty.
func (t *pgTable) sum(pool string) *pgSum {
	s := new(pgSum)
	for i := range t.PGs {
		if p := &t.PGs[i]; pool == "" || p.Pool == pool {
			t.add(&s.Sum, p)
			s.Log, s.DiskLog, s.Up, s.Acting = s.Log+p.Log, s.Log+p.Log, s.Up+len(p.Up), s.Acting+len(p.Acting)
		}
	}
	return s
}

func pgStat(q *request) Reply {
	s := ask[status.Status](q, "status", nil)
	sum := object{
		"num_pg_by_state": each(s.PGs.States, func(n status.StateCount) object { return object{"name": cephState(n.State), "num": n.Count} }),
		"num_pgs":         s.PGs.Total, "num_bytes": s.Data.StoredBytes, "total_bytes": s.Data.SizeBytes,
		"total_avail_bytes": s.Data.AvailBytes, "total_used_bytes": s.Data.UsedBytes, "total_used_raw_bytes": s.Data.UsedBytes,
	}
	states := each(s.PGs.States, func(n status.StateCount) string { return fmt.Sprint(n.Count, " ", cephState(n.State)) })
	line := fmt.Sprintf("%d pgs: %s; %s data, %s used, %s / %s avail",
		s.PGs.Total, strings.Join(states, ", "), size(s.Data.StoredBytes), size(s.Data.UsedBytes), size(s.Data.AvailBytes), size(s.Data.SizeBytes))
	line = strings.Join(append([]string{line}, addActivity(sum, s)...), "; ")
	return Reply{JSON: object{"pg_ready": s.Known, "pg_summary": sum}, Text: sprintf("%s", line)}
}

func holds(p *status.PG, id osdmap.OSDID) bool {
	return slices.Contains(p.Up, id) || slices.Contains(p.Acting, id)
}

func leads(p *status.PG, id osdmap.OSDID) bool { return p.Primary == id }

// selected returns the PGs that match the request's arguments. If the "osd" argument is given, onOSD decides whether a
// PG counts as being on that OSD.
func (t *pgTable) selected(q *request, onOSD func(*status.PG, osdmap.OSDID) bool) []status.PG {
	pgs := t.PGs
	if name := cmp.Or(q.args["poolstr"], q.args["pool"]); name != "" {
		at := slices.IndexFunc(t.pools, func(p status.Pool) bool { return fmt.Sprint(p.ID) == q.args["pool"] })
		if at >= 0 {
			name = t.pools[at].Name
		} else if t.sizes[name] == 0 {
			q.fail(ENOENT, "pool %q does not exist; to list the pools: zeph pool ls", name)
		}
		pgs = only(pgs, func(p status.PG) bool { return p.Pool == name })
	}
	if q.args["osd"] != "" {
		// q.osd fails the request if an OSD does not exist.
		ids := each(q.osdIDs("osd"), func(id osdmap.OSDID) osdmap.OSDID { return q.osd(id.String()).ID })
		pgs = only(pgs, func(p status.PG) bool {
			return slices.ContainsFunc(ids, func(id osdmap.OSDID) bool { return onOSD(&p, id) })
		})
	}
	const choices = PGStates + " inactive unclean all"
	if states := slices.Concat(q.list("states", choices), q.list("state", choices)); len(states) > 0 && !slices.Contains(states, "all") {
		pgs = only(pgs, func(p status.PG) bool { return hasAnyState(&p, states) })
	}
	return pgs
}

func pgList(onOSD func(*status.PG, osdmap.OSDID) bool) func(*request) Reply {
	return func(q *request) Reply {
		t := q.pgs()
		pgs := t.selected(q, onOSD)
		if len(pgs) == 0 {
			return Reply{JSON: object{"pg_ready": t.Known}, Text: sprintf("")} // Ceph omits the empty list
		}
		return Reply{JSON: object{"pg_ready": t.Known, "pg_stats": each(pgs, t.full)}, Text: func() string {
			const headings = "PG<|OBJECTS|DEGRADED|MISPLACED|UNFOUND|BYTES|OMAP_BYTES*|OMAP_KEYS*|LOG|STATE|SINCE|VERSION|REPORTED|UP|ACTING|" +
				"SCRUB_STAMP|DEEP_SCRUB_STAMP"
			return table(headings, each(pgs, func(p status.PG) []any {
				f := t.full(p)
				return []any{
					p.PG, p.Objects, p.Degraded, p.Misplaced, p.Unfound, p.Bytes, unmeasured, unmeasured, p.Log, f.State, age(p.Seconds), p.Version, p.Epoch,
					fmt.Sprintf("%sp%d", osdSet(p.Up), f.UpPrimary), fmt.Sprintf("%sp%d", osdSet(p.Acting), p.Primary), f.Scrubbed, f.Deep,
				}
			}))
		}}
	}
}

func briefTable(pgs []status.PG) string {
	return table("PG_STAT<|STATE|UP|UP_PRIMARY|ACTING|ACTING_PRIMARY", each(pgs, func(p status.PG) []any {
		return []any{p.PG, cephState(p.State), osdSet(p.Up), int32(brief(p).UpPrimary), osdSet(p.Acting), int32(p.Primary)}
	}))
}

// pgsStuck lists the PGs that have been in a bad state for at least a threshold, in seconds. The threshold defaults to
// 0 because the monitors know only when a PG last changed state, so a higher threshold would miss a PG that alternates
// between bad states.
func pgsStuck(q *request) Reply {
	t, states, threshold := q.pgs(), q.list("stuckops", PGStates+" inactive unclean"), q.number("threshold", 0)
	if len(states) == 0 {
		states = []string{"unclean"}
	}
	// Unknown and stale PGs ignore the threshold, because no primary reports how long they have been in that state.
	pgs := only(t.PGs, func(p status.PG) bool {
		return hasAnyState(&p, states) && (p.Seconds >= int64(threshold) || hasAnyState(&p, []string{"unknown", "stale"}))
	})
	reply := Reply{JSON: object{"pg_ready": t.Known, "stuck_pg_stats": each(pgs, t.full)}, Text: sprintf("")}
	if len(pgs) > 0 {
		reply.Text = func() string { return briefTable(pgs) }
	}
	return reply
}

// pg returns the PG that the argument "pgid" names.
func (t *pgTable) pg(q *request) status.PG {
	id, err := osdmap.ParsePGID(q.args["pgid"])
	if err != nil {
		q.fail(EINVAL, "%v", err)
	} else if at := slices.IndexFunc(t.PGs, func(p status.PG) bool { return p.PG == id.String() }); at >= 0 {
		return t.PGs[at]
	}
	q.fail(ENOENT, "pg %v does not exist; to list the PGs: zeph pg ls", id)
	return status.PG{}
}

func pgMap(q *request) Reply {
	t := q.pgs()
	p := t.pg(q)
	return Reply{
		JSON: object{"epoch": t.status.Epoch, "raw_pgid": p.PG, "pgid": p.PG, "up": withHoles(p.Up), "acting": withHoles(p.Acting)},
		Text: sprintf("osdmap e%d pg %s (%[2]s) -> up %s acting %s", t.status.Epoch, p.PG, osdSet(p.Up), osdSet(p.Acting)),
	}
}
