package objecter

import (
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// pgInterval identifies the interval in which an operation was sent (protocol 4.1). For a command addressed to a
// specific OSD, only Primary and gid are set.
type pgInterval struct {
	placement.Interval

	// gid identifies the primary's incarnation. It detects a primary that has restarted since the last attempt, which
	// may have been many epochs ago.
	gid uint64
}

func (iv *pgInterval) equal(other *pgInterval) bool {
	return iv.gid == other.gid && iv.Interval.Equal(other.Interval)
}

// route describes where an operation has to be sent. If the operation cannot be sent, either waitsFor or err is set.
type route struct {
	to       core.Dest
	interval pgInterval
	waitsFor string    // why the operation must wait
	code     wire.Code // error code for waitsFor, if there is one
	noOSD    bool      // the operation waits because no OSD of its PG is up
	err      error     // why the operation can never be sent
}

// waiting returns the route for an operation that has to wait.
func waiting(format string, args ...any) route { return route{waitsFor: fmt.Sprintf(format, args...)} }

// resolve fills in an operation's pool id and PG if they can be determined from the current map. A pool's name is
// resolved only once.
func (o *Objecter) resolve(op *op) {
	if op.pool == (Pool{}) || o.maps.m == nil || op.needEpoch > o.epoch() {
		return
	}
	if op.pool.ID == 0 {
		pool, ok := o.maps.m.PoolNamed(op.pool.Name)
		if !ok {
			return
		}
		op.pool = Pool{ID: pool.ID, Name: pool.Name}
	}
	switch pool, ok := o.maps.m.Pool(op.pool.ID); {
	case !ok:
	case op.kind == write || op.kind == read || op.kind.isAboutWatchers():
		op.pg = op.obj.PG(&pool)
	case op.byPosition:
		op.pg = pool.PGOf(op.body.(*wire.List).From.Hash)
	}
}

// route computes an operation's destination from the current map. The caller must have called resolve.
func (o *Objecter) route(op *op) route {
	m := o.maps.m
	switch {
	case m == nil:
		return waiting("no osdmap yet: %s", o.maps.describeSearch(o))
	case op.needEpoch > m.Epoch():
		return waiting("osdmap e%d is needed, the client has e%d: %s", op.needEpoch, m.Epoch(), o.maps.describeSearch(o))
	case op.kind == osdCommand && op.pg == (osdmap.PGID{}):
		return o.routeToOSD(op.osd)
	}
	pool, stop := o.findPool(op)
	if stop != nil {
		return *stop
	}
	if why, code := blockedBy(op, m, &pool); why != "" {
		if o.cfg.RefuseQuota && op.sends == 0 && code == wire.Full && !m.Has(osdmap.FlagFull) && pool.Flags&osdmap.PoolFullQuota != 0 {
			return route{err: wire.Full.Errorf("%s", why)}
		}
		return route{waitsFor: why, code: code}
	}
	if op.pg.Seed >= pool.PGNum {
		return route{err: wire.Denied.Errorf("pool '%s' has only %s, so %v does not exist",
			pool.Name, units.CountText(int(pool.PGNum), "PG"), op.pg)}
	}
	if op.shard != 0 {
		if !m.IsUp(op.osd) {
			return route{err: core.ErrDown}
		}
		return o.routeToOSD(op.osd)
	}
	at := o.maps.mapping(&pool, op.pg)
	if at.ActingPrimary == osdmap.NoOSD || !m.IsUp(at.ActingPrimary) {
		return route{waitsFor: fmt.Sprintf("pg %v of pool '%s' has no OSD that is up", op.pg, pool.Name), noOSD: true}
	}
	r := o.routeToOSD(at.ActingPrimary)
	r.interval.Interval = placement.IntervalOfPG(&pool, op.pg, &at)
	return r
}

func ptr[T any](v T) *T { return &v }

// routeToOSD returns the route to an OSD.
func (o *Objecter) routeToOSD(id osdmap.OSDID) route {
	osd, ok := o.maps.m.OSD(id)
	switch {
	case !ok:
		return route{err: wire.Denied.Errorf("%v is not in the map", id)}
	case !osd.Up:
		return waiting("%v is down", id)
	}
	return route{
		to:       core.Dest{Peer: core.Peer{Entity: wire.Numbered(wire.OSD, int32(id)), GID: wire.GID(osd.GID)}, Addrs: osd.Addrs},
		interval: pgInterval{Interval: placement.Interval{Primary: id}, gid: osd.GID},
	}
}

// findPool returns an operation's pool. The caller must have called resolve. If the pool is not in the map, findPool
// returns a route instead, which makes the operation wait if a newer map may contain the pool, and fail otherwise.
func (o *Objecter) findPool(op *op) (osdmap.Pool, *route) {
	if op.needEpoch > o.epoch() {
		return osdmap.Pool{}, ptr(waiting("osdmap e%d is needed, the client has e%d: %s", op.needEpoch, o.epoch(), o.maps.describeSearch(o)))
	}
	pool, ok := o.maps.m.Pool(op.pool.ID)
	if !ok && o.maps.doubt != "" { // protocol 14.22
		return osdmap.Pool{}, ptr(waiting("cannot tell whether pool %s exists: %s", op.pool.label(), o.maps.doubt))
	}
	if op.pool.ID == 0 {
		if o.maps.confirmedSince(op.begun) {
			return osdmap.Pool{}, &route{err: wire.NoPool.Errorf("'%s'", op.pool.Name)}
		}
		return osdmap.Pool{}, ptr(waiting("checking whether pool '%s' exists: %s", op.pool.Name, o.maps.describeSearch(o)))
	}
	switch {
	case ok:
		return pool, nil
	case op.pool.ID <= o.maps.m.PoolMax(): // pool ids are never reused
		return osdmap.Pool{}, &route{err: wire.NoPool.Errorf("pool %d%s was removed", op.pool.ID, named(op.pool.Name))}
	case o.maps.confirmedSince(op.begun):
		return osdmap.Pool{}, &route{err: wire.NoPool.Errorf("pool %d%s does not exist", op.pool.ID, named(op.pool.Name))}
	}
	return osdmap.Pool{}, ptr(waiting("checking whether pool %d exists: %s", op.pool.ID, o.maps.describeSearch(o)))
}

// label returns the pool's name if it is known, and otherwise its id.
func (p Pool) label() string {
	if p.Name == "" {
		return fmt.Sprint(p.ID)
	}
	return "'" + p.Name + "'"
}

func named(name string) string {
	if name == "" {
		return ""
	}
	return " ('" + name + "')"
}

// blockedBy returns why the map currently blocks an operation, or "" if it does not.
func blockedBy(op *op, m *osdmap.Map, pool *osdmap.Pool) (string, wire.Code) {
	switch {
	case op.kind == read && m.Has(osdmap.FlagPauseRead):
		return "the cluster is paused for reads (flag pauserd)", 0
	case op.kind != write:
		return "", 0
	case m.Has(osdmap.FlagPauseWrite):
		return "the cluster is paused for writes (flag pausewr)", 0
	case !wire.NeedsSpace(op.steps):
		return "", 0
	case m.Has(osdmap.FlagFull):
		return "the cluster is full" + m.SnapSpaceHint(pool.ID), wire.Full
	case pool.Flags&osdmap.PoolFullQuota != 0:
		return fmt.Sprintf("pool '%s' has reached its quota", pool.Name), wire.Full
	case pool.Flags&osdmap.PoolFull != 0:
		return fmt.Sprintf("pool '%s' is full%s", pool.Name, m.SnapSpaceHint(pool.ID)), wire.Full
	}
	return "", 0
}

// mapping returns the mapping of a PG under the current map.
func (ms *maps) mapping(pool *osdmap.Pool, pg osdmap.PGID) placement.Mapping {
	at, ok := ms.mappings[pg]
	if !ok {
		at = ms.mapper.Map(&ms.scratch, pool, pg)
		ms.mappings[pg] = at
	}
	return at
}

// confirmedSince reports whether a monitor has confirmed, at or after the given time, that the client's map is the
// newest one.
func (ms *maps) confirmedSince(at time.Duration) bool { return ms.m != nil && ms.confirmedAt >= at }
