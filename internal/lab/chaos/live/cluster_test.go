package live

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/deployment"
	"zeph/internal/sim/scenario"
	_ "zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/zephtest"
)

func parse(t *testing.T, text string) *scenario.Scenario {
	t.Helper()
	s, err := scenario.ParseForAnyCluster("test", []byte(text))
	must(t, err)
	return s
}

// attach returns a Cluster without a deployment for an in-process cluster, which gets the pool demo.
func attach(t *testing.T, z *zephtest.Cluster) (*Cluster, *snapshot) {
	z.Pool("demo")
	c := &Cluster{scenario: parse(t, "name: test"), journal: newJournal(t), admin: z.Client()}
	m, err := c.admin.Map(t.Context(), client.MapOptions{})
	must(t, err)
	c.journal.FSID, c.journal.Created = m.FSID().String(), m.Created()
	s, err := c.preflight(t.Context())
	must(t, err)
	c.members = s.members()
	return c, s
}

func newest(t *testing.T, c *Cluster) *osdmap.Map {
	m, err := c.freshMap(t.Context())
	must(t, err)
	return m
}

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

func TestUnsupported(t *testing.T) {
	for text, want := range map[string]string{
		"steps: [{do: kill, host: h7, power: true}, {do: flag, flag: noout}]": "",
		"faults: [{kind: crash}, {kind: mon}]":                                "",
		"end: lost":                                                           "end: lost (gives up OSDs)",
		"steps: [{do: rot, osd: 1}, {do: rot, osd: 2}]":                       "rot (corrupts a disk)",
		"steps: [{do: fill, osd: 1, to: 90 %}]":                               "fill (fills a disk)",
		"steps: [{do: lose, osd: 1}]":                                         "lose (destroys a disk)",
		"faults: [{kind: crash}, {kind: purge}]":                              "purge (tries to purge an OSD)",
		"faults: [{kind: clock-jump}]":                                        "(needs a cluster that the run creates)",
		"steps: [{do: stick, mon: a}]":                                        "",
		"steps: [{do: stick, osd: 1}]":                                        "",
		"steps: [{do: pool, pg_num: 64}]":                                     "pool with pg_num",
	} {
		got := strings.Join(Unsupported(parse(t, text)), ", ")
		if !strings.Contains(got, want) || (want == "") != (got == "") {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestRestoresOnlyItsOwnChanges(t *testing.T) {
	z := zephtest.Start(t, 1, 5)
	c, _ := attach(t, z)
	flag := func(name string) client.Args { return client.Args{"flag": name} }
	weight := func(id, to string) client.Args { return client.Args{"id": id, "weight": to} }
	z.Command(nil, "flag set", flag("noout"))
	z.Command(nil, reweight, weight("0", "0.7"))

	for _, name := range []string{"noout", "noscrub", "norebalance"} {
		must(t, c.Command(t.Context(), "flag set", flag(name)))
	}
	must(t, c.Command(t.Context(), "flag unset", flag("noout")))
	must(t, c.Command(t.Context(), "osd out", client.Args{"id": "0"}))
	must(t, c.Command(t.Context(), reweight, weight("1", "0.5")))
	expectError(t, c.Command(t.Context(), "pool set", client.Args{"name": "demo", "size": "2"}), "does not belong")
	expectError(t, c.Command(t.Context(), "osd purge", client.Args{"id": "0"}), targets.ErrCannot.Error())
	if m := newest(t, c); m.IsIn(0) || m.Flags().String() != "noout,noscrub,norebalance" {
		t.Errorf("during the run: flags %v, weight %v", m.Flags(), m.Weight(0))
	}

	// The run crashes, and the user takes over a flag and a weight.
	z.Command(nil, "flag unset", flag("norebalance"))
	z.Command(nil, "flag set", flag("norebalance"))
	z.Command(nil, reweight, weight("1", "0.25"))
	c.journal.changes = readJournal(t, c.journal.path)
	must(t, c.Mend(t.Context()))
	m := newest(t, c)
	if got := fmt.Sprint(m.Flags(), m.Weight(0), m.Weight(1)); got != "noout,norebalance 0.700 0.250" {
		t.Error(got)
	}
}

func TestRemovesItsPoolByID(t *testing.T) {
	z := zephtest.Start(t, 1, 3)
	c, s := attach(t, z)
	must(t, c.createPools(t.Context(), s.m))
	name := c.journal.Pools[0].Name
	must(t, checkOnlyRun(newest(t, c), c.PoolIDs()))
	expectError(t, checkOnlyRun(newest(t, c), nil), "belongs to another chaos run")

	z.Command(nil, "pool rename", client.Args{"name": name, "to": "renamed", "yes": "true"})
	z.Command(nil, "pool create", client.Args{"name": name, "pg_num": "1"})
	stale := client.Args{"name": name, "name2": name, "yes": "true", "pool_id": fmt.Sprint(c.PoolIDs()[0])}
	expectError(t, c.send(t.Context(), "pool rm", stale), "was renamed or removed")
	must(t, c.removePools(t.Context()))
	var left []string
	for p := range newest(t, c).Pools() {
		left = append(left, p.Name)
	}
	if got := strings.Join(left, " "); got != "demo "+name {
		t.Error(got)
	}
}

func TestCheckRestored(t *testing.T) {
	c, s := attach(t, zephtest.Start(t, 3, 3))
	must(t, s.checkRestored(c.members))
	c.members["osd.7"] = member{}
	s.mons.Mons[2].Leader, s.mons.Mons[2].Heard = false, false
	s.pgs.PGs[0].Damaged = 1
	for _, want := range []string{"osd.7 is down", "mon.c is not in the quorum", "of pool demo has corrupt"} {
		expectError(t, s.checkRestored(c.members), want)
	}
	c.members, c.Deployment = members{"mon.a": {}}, &oneDaemon{others: deployment.Gone}
	expectError(t, c.checkProcesses(t.Context()), "mon.a is not running")
}

func TestPreflight(t *testing.T) {
	z := zephtest.Start(t, 3, 4)
	c, _ := attach(t, z)
	gib := uint64(1 << 30)
	for want, spoil := range map[string]func(*snapshot){
		"mon.c is not in the quorum": func(s *snapshot) { s.mons.Mons[2].Leader, s.mons.Mons[2].Heard = false, false },
		"is active+degraded":         func(s *snapshot) { s.pgs.PGs[0].State = "active+degraded" },
		"clean+inconsistent":         func(s *snapshot) { s.pgs.PGs[0].State = "active+clean+inconsistent" },
		"osd.0 is nearly full":       func(s *snapshot) { s.use.OSDs[0].UsedBytes = s.use.OSDs[0].SizeBytes / 100 * 86 },
		"no room for recovery: without": func(s *snapshot) {
			for i := range s.use.OSDs {
				s.use.OSDs[i].SizeBytes, s.use.OSDs[i].UsedBytes = 10*gib, 15*gib/2
			}
			for i := range s.pgs.PGs {
				s.pgs.PGs[i].Bytes = 10 * gib / uint64(len(s.pgs.PGs))
			}
		},
	} {
		s, err := c.preflight(t.Context())
		must(t, err)
		spoil(s)
		expectError(t, errors.Join(s.checkHealth(), s.checkRoom(0)), want)
	}

	z.Command(nil, "pool create", client.Args{"name": "single", "size": "1", "pg_num": "1", "yes": "true"})
	s, err := c.preflight(t.Context())
	must(t, err)
	if got := fmt.Sprint(s.warnings()); !strings.Contains(got, "single") || strings.Contains(got, "demo") {
		t.Errorf("warnings: %s", got)
	}
	for i := range s.pgs.PGs {
		s.pgs.PGs[i].Objects = 1
	}
	expectError(t, s.checkRedundancy(nil), "pool single has no redundancy")

	for text, want := range map[string]string{
		"steps: [{do: kill, osd: 4}]":                                                  "no running osd.4",
		"steps: [{when: osd.9 up, do: wait}]":                                          "no running osd.9",
		"steps: [{do: kill, rack: 7}]":                                                 "no running rack r7",
		"steps: [{do: pool, size: 4}]":                                                 "has size 3",
		"{cluster: {pools: [{name: demo}]}, steps: [{do: pool, pool: demo, size: 2}]}": "does not change your pools",
	} {
		c.scenario = parse(t, text)
		expectError(t, c.checkSteps(s), want)
	}

	z.Command(nil, "flag set", client.Args{"flag": "noup"})
	_, err = c.preflight(t.Context())
	expectError(t, err, "flag noup")
}
