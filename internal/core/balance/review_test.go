package balance

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"zeph/pkg/osdmap"
)

// onePG returns a cluster with a single PG and five hosts of two OSDs each. It also returns the OSDs that CRUSH chooses
// for the PG (raw), and one OSD from each of the two unused hosts (free). The ids of the two OSDs on a host differ only
// in the lowest bit, so id^1 is the neighbor of id.
func onePG(rule string) (in Input, pg osdmap.PGID, raw, free []osdmap.OSDID) {
	in, pg = layout{repeat(5, host{1, 1}), []poolSpec{{rule, 3, 1, gib}}}.build(1), osdmap.PGID{Pool: 1}
	raw = in.Table.Pool(1)[0].Raw
	for id := osdmap.OSDID(0); id < 10; id += 2 {
		if !slices.Contains(raw, id) && !slices.Contains(raw, id^1) {
			free = append(free, id)
		}
	}
	return in, pg, raw, free
}

func items(ids ...osdmap.OSDID) (all []osdmap.UpmapItem) {
	for pair := range slices.Chunk(ids, 2) {
		all = append(all, osdmap.UpmapItem{From: pair[0], To: pair[1]})
	}
	return all
}

func TestReviewAndCheckItems(t *testing.T) {
	t.Parallel()
	base, pg, raw, free := onePG("hosts")
	for _, c := range []struct {
		edit        string
		items, kept []osdmap.UpmapItem
		reason      string
	}{
		{"", items(raw[0], free[0], raw[1], raw[1]^1), nil, ""},
		{fmt.Sprint("osd down ", free[0]), items(raw[0], free[0]), nil, ""},
		{"", items(raw[0], raw[1]^1), nil, "are both in host"},
		{"", items(raw[0], raw[1]^1, raw[2], free[0]), items(raw[2], free[0]), "are both in host"},
		{"", items(free[1], free[0], raw[1], raw[1]^1), items(raw[1], raw[1]^1), "CRUSH does not map the PG to"},
		{"", items(raw[0], raw[1]), nil, "already has a replica"},
		{fmt.Sprint("osd out ", free[0]), items(raw[0], free[0]), nil, "is out"},
		{fmt.Sprint("osd drain ", free[0]), items(raw[0], free[0]), nil, "has no CRUSH weight"},
		{fmt.Sprint("osd remove ", free[0]), items(raw[0], free[0]), nil, "does not exist"},
		{fmt.Sprint("crush move ", free[0], " root=spare"), items(raw[0], free[0]), nil, "cannot reach"},
	} {
		in := base.edit(func(change *osdmap.Change) { change.UpmapItems[pg] = c.items })
		if c.edit != "" {
			in = in.imagine(c.edit)
		}
		moves, err := Review(in.Table), NewChecker(in.Table).Items(pg, c.items)
		if c.reason == "" {
			if len(moves) > 0 || err != nil {
				t.Errorf("%v after %q: %+v, %v; want no objection", c.items, c.edit, moves, err)
			}
		} else if len(moves) != 1 || !slices.Equal(moves[0].Items, c.kept) || !strings.Contains(moves[0].Reason, c.reason) ||
			err == nil || err.Error() != moves[0].Reason {
			t.Errorf("%v after %q: %+v, %v; want %v because of %q", c.items, c.edit, moves, err, c.kept, c.reason)
		}
	}
	if err := NewChecker(base.Table).Items(osdmap.PGID{Pool: 1, Seed: 1}, nil); !errors.Is(err, osdmap.ErrUnknownPG) {
		t.Errorf("an unknown PG: %v", err)
	}
}

func TestReviewOtherTables(t *testing.T) {
	t.Parallel()
	base, pg, raw, free := onePG("hosts")
	for _, c := range []struct {
		whole   []osdmap.OSDID
		primary osdmap.OSDID
		want    []Kind
	}{
		{[]osdmap.OSDID{free[0], free[1], raw[2]}, free[1], nil},
		{[]osdmap.OSDID{free[0], free[0] ^ 1, raw[2]}, free[0] ^ 1, []Kind{RemoveUpmap, SetPrimary}},
		{raw, raw[1], []Kind{RemoveUpmap}},
		{free, osdmap.NoOSD, []Kind{RemoveUpmap}},
		{nil, raw[0], []Kind{SetPrimary}},
	} {
		in := base.edit(func(change *osdmap.Change) { change.Upmap[pg], change.UpmapPrimary[pg] = c.whole, c.primary })
		var got []Kind
		for _, m := range Review(in.Table) {
			got = append(got, m.Kind)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("pg_upmap %v, primary %v: removes %v, want %v", c.whole, c.primary, got, c.want)
		}
	}
}

func TestPlanRemovesItemsThatAnIgnoredUpmapMasks(t *testing.T) {
	t.Parallel()
	in, pg, raw, free := onePG("hosts")
	in = in.edit(func(c *osdmap.Change) {
		c.Upmap[pg], c.UpmapItems[pg] = []osdmap.OSDID{free[0], raw[1], raw[2]}, items(raw[0], raw[1]^1)
	}).imagine(fmt.Sprint("osd out ", free[0]))
	if left := Review(in.apply(Optimize(in, Options{}).Moves).Table); len(left) > 0 {
		t.Errorf("the plan leaves %+v", left)
	}
}

func TestHoldShards(t *testing.T) {
	t.Parallel()
	base, pg, raw, free := onePG("ec")
	for _, c := range []struct {
		name     string
		acting   []osdmap.OSDID
		want     []osdmap.UpmapItem
		obstacle string
	}{
		{"a chain", []osdmap.OSDID{raw[1], free[0], raw[2]}, items(raw[1], free[0], raw[0], raw[1]), ""},
		{"hosts trade places", []osdmap.OSDID{raw[1] ^ 1, raw[0] ^ 1, raw[2]}, items(raw[0], raw[1]^1, raw[1], raw[0]^1), ""},
		{"a missing shard", []osdmap.OSDID{osdmap.NoOSD, free[0], raw[2]}, items(raw[1], free[0]), ""},
		{"OSDs trade places", []osdmap.OSDID{raw[1], raw[0], free[0]}, items(raw[2], free[0]), "trade places"},
		{"one host twice", []osdmap.OSDID{raw[0], raw[0] ^ 1, free[0]}, items(raw[2], free[0]), "are both in host"},
	} {
		plan := Hold(base.edit(func(change *osdmap.Change) { change.PGTemp[pg] = c.acting }), Options{})
		if len(plan.Moves) != 1 || !slices.Equal(plan.Moves[0].Items, c.want) ||
			(c.obstacle == "") != (plan.Stop == Done) || !strings.Contains(fmt.Sprint(plan.Obstacles), c.obstacle) {
			t.Errorf("%s: moves %+v, obstacles %v; want %v, %q", c.name, plan.Moves, plan.Obstacles, c.want, c.obstacle)
		}
	}
}

func TestHoldDoesNotUndoADrain(t *testing.T) {
	t.Parallel()
	in, _, raw, _ := onePG("hosts")
	plan := Hold(in.beforeBackfill(fmt.Sprint("osd out ", raw[0])), Options{})
	if len(plan.Moves) > 0 || plan.Stop != Blocked || !strings.HasSuffix(plan.Obstacles[0].Reason, raw[0].String()+" is out") {
		t.Errorf("moves %+v, obstacles %v", plan.Moves, plan.Obstacles)
	}
}
