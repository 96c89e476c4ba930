package guard

import (
	"fmt"
	"slices"
	"strings"

	"zeph/internal/core/caps"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// Arg is the boolean argument that asks the leader to reject a mutating command if Check fails.
const Arg = "guard"

// ConfirmAdvice ends the text of an error that an operator can override with --yes.
const ConfirmAdvice = "; confirm with --yes"

// State is the part of a cluster that Check examines. A field may be nil in both states if the change leaves it alone.
type State struct {
	Map      *osdmap.Map
	Entities []status.AuthEntity
}

// Check returns an error if a change takes the last redundancy from a pool or locks out the last administrator. The
// warning is about a change that removes no copy, but allows future writes to have only one.
func Check(before, after State) (warning string, err error) {
	if admins := administrators(before.Entities); len(admins) > 0 && len(administrators(after.Entities)) == 0 {
		return "", wire.Denied.Errorf("%s is the last administrator, so afterwards only a monitor's keyring could manage "+
			"keys; first create another one (zeph auth get-or-create NAME mon 'allow *' osd 'allow *'), or add --force",
			admins[0])
	}
	if before.Map == after.Map {
		return "", nil
	}
	was, is := newPlaces(before.Map), newPlaces(after.Map)
	for pool := range after.Map.Pools() {
		old, existed := before.Map.Pool(pool.ID)
		if !existed {
			continue // it holds no data yet, and pool create has its own warnings
		}
		if why := lostRedundancy(&old, &pool, was, is); why != "" {
			return "", NeedsYes("%s", why)
		}
		if pool.K == 0 && pool.MinSize == 1 && pool.Size > 1 && old.MinSize != 1 {
			warning = "; but while OSDs are down, a write may have only one copy, and is then lost with its OSD"
		}
	}
	return warning, nil
}

// NeedsYes returns an error for a change that the operator can confirm.
func NeedsYes(format string, args ...any) error {
	return &wire.Error{Code: wire.Denied, Confirm: true, Text: fmt.Sprintf(format, args...) + ConfirmAdvice}
}

// administrators returns the clients that can manage keys, and have a key or a login rule with which to authenticate.
func administrators(entities []status.AuthEntity) (names []string) {
	for _, e := range entities {
		canAuthenticate := e.HasKey || len(e.Trust) > 0
		if !strings.HasPrefix(e.Entity, "client.") || !canAuthenticate {
			continue
		}
		if c, err := caps.Parse(caps.Mon, e.Caps[string(caps.Mon)]); err == nil && c.AllowsMon(caps.Read|caps.Exec) {
			names = append(names, e.Entity)
		}
	}
	return names
}

// lostRedundancy explains how a change takes a pool's last redundancy, or returns "" if it does not. Giving up an OSD
// that is down takes nothing, because its replicas are unavailable already.
func lostRedundancy(old, pool *osdmap.Pool, was, is places) string {
	needed := max(1, int(pool.K)) // replicas or shards that a read needs
	if pool.Size == 1 && old.Size > 1 {
		return fmt.Sprintf("each object of pool %s would have only one copy, and would be lost with its OSD", pool.Name)
	}
	room := is.of(pool)
	if int(pool.Size) <= needed || room.in.Least > needed || room.up >= was.of(old).up {
		return ""
	}
	unit := "replicas"
	if pool.K > 0 {
		unit = "shards"
	}
	return fmt.Sprintf("pool %s would have room for only %d of its %d %s, so its redundancy could not be rebuilt: %s",
		pool.Name, room.in.Least, pool.Size, unit, room.in.Limit)
}

// places finds how many replicas of a PG the rules of a map can place. It caches the results, because many pools share
// a rule and the leader is blocked meanwhile.
type places struct {
	m     *osdmap.Map
	known map[shape]room
}

type shape struct {
	rule crush.RuleID
	size uint32
}

type room struct {
	in placement.Capacity // on the OSDs that are in
	up int                // on the OSDs that are also up, in the worst case
}

func newPlaces(m *osdmap.Map) places { return places{m, make(map[shape]room)} }

func (p places) of(pool *osdmap.Pool) room {
	r, ok := p.known[shape{pool.Rule, pool.Size}]
	if !ok {
		rule := placement.NewConstraints(p.m, pool)
		r.in = rule.Capacity(p.m.IsIn)
		r.up = rule.Capacity(func(id osdmap.OSDID) bool { return p.m.IsIn(id) && p.m.IsUp(id) }).Least
		p.known[shape{pool.Rule, pool.Size}] = r
	}
	return r
}

// Quorum explains why the voters would have no quorum while only the responding ones run, or returns "" if they would.
func Quorum(responding, voters int) string {
	if needed := voters/2 + 1; responding < needed {
		return fmt.Sprintf("the remaining monitors would have no quorum (%d of %d responding, %d needed)",
			responding, voters, needed)
	}
	return ""
}

// QuorumWithout is Quorum for the case that the named monitors stop, but remain members.
func QuorumWithout(l *status.MonList, stopping ...string) string {
	responding, voters := 0, 0
	for _, m := range l.Mons {
		if m.Voter || m.Leader {
			voters++
			if (m.Heard || m.Leader) && !slices.Contains(stopping, m.Name) {
				responding++
			}
		}
	}
	return Quorum(responding, voters)
}
