package placement

import (
	"fmt"
	"strings"
	"testing"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// withRule returns a map of three racks with three hosts each, and a pool of size 4 with the given steps. Host hN has
// the HDDs 3N and 3N+1 and the SSD 3N+2.
func withRule(t *testing.T, steps string) (*osdmap.Map, *osdmap.Pool) {
	t.Helper()
	var devices, buckets string
	for h := range 9 {
		devices += fmt.Sprintf("device %d osd.%[1]d class hdd device %d osd.%[2]d class hdd device %d osd.%[3]d class ssd\n", 3*h, 3*h+1, 3*h+2)
		buckets += fmt.Sprintf("host h%d { alg straw2 hash 0 item osd.%d weight 1 item osd.%d weight 1 item osd.%d weight 1 }\n", h, 3*h, 3*h+1, 3*h+2)
	}
	for r := range 3 {
		buckets += fmt.Sprintf("rack r%d { alg straw2 hash 0 item h%d item h%d item h%d }\n", r, 3*r, 3*r+1, 3*r+2)
	}
	c, _, err := crush.ParseText([]byte("tunable choose_local_tries 0 tunable choose_local_fallback_tries 0\n" +
		devices + "type 0 osd type 1 host type 2 rack type 3 root\n" + buckets +
		"root default { alg straw2 hash 0 item r0 item r1 item r2 }\n" +
		"rule x { id 0 type replicated step " + strings.ReplaceAll(steps, ";", " step") + " }\n"))
	if err != nil {
		t.Fatal(err)
	}
	pool := osdmap.Pool{ID: 1, Name: "p", Type: osdmap.Replicated, Size: 4, MinSize: 1, PGNum: 32, PGPNum: 32, ObjectHash: osdmap.HashRJenkins}
	m, err := AllUpIn(changed(t, osdmap.New(osdmap.UUID{1}, 0), func(change *osdmap.Change) {
		change.Crush, change.MaxOSD, change.Pools = c, new(int32(27)), []osdmap.Pool{pool}
	}))
	if err == nil {
		m, err = Imagine(m, "osd out 24; osd drain 25; osd down 21")
	}
	if err != nil {
		t.Fatal(err)
	}
	return m, &pool
}

func TestConstraints(t *testing.T) {
	t.Parallel()
	for steps, cases := range map[string]map[[4]osdmap.OSDID]string{
		"take default; chooseleaf firstn 0 type host; emit": {
			{0, 3, 8, 21}:           "",
			{0, osdmap.NoOSD, 3, 6}: "",
			{0, 3, 6, 2}:            "osd.0 and osd.2 are both in host h0, and rule x allows one replica there",
			{0, 3, 6, 3}:            "osd.3 would hold two replicas",
			{0, 3, 6, 24}:           "osd.24 is out",
			{0, 3, 6, 25}:           "osd.25 has no CRUSH weight",
			{0, 3, 6, 99}:           "osd.99 does not exist",
		},
		"take r0 class hdd; choose firstn 0 type osd; emit": {
			{0, 1, 3, 4}: "",
			{0, 1, 3, 5}: "osd.5 does not have device class hdd, which rule x requires",
			{0, 1, 3, 9}: "rule x takes r0~hdd, and cannot reach osd.9 from there",
		},
		"take default; choose firstn 2 type rack; chooseleaf firstn 2 type host; emit": {
			{0, 9, 3, 12}: "",
			{0, 3, 9, 18}: "with osd.18, the PG would use 3 items of type rack in root default, and rule x chooses 2",
			{0, 3, 6, 9}:  "with osd.6, the PG would use 3 items of type host in rack r0, and rule x chooses 2",
		},
		"take default; choose firstn 0 type host; choose firstn 2 type osd; emit": {
			{0, 1, 3, 6}: "",
			{0, 1, 2, 3}: "with osd.2, the PG would use 3 items of type osd in host h0, and rule x chooses 2",
		},
		"take default class ssd; chooseleaf firstn 1 type host; emit; take default class hdd; chooseleaf firstn -2 type rack; emit": {
			{2, 0, 9, osdmap.NoOSD}: "",
			{0, 2, 9, osdmap.NoOSD}: "osd.0 does not have device class ssd, which rule x requires",
			{2, 0, 3, osdmap.NoOSD}: "osd.0 and osd.3 are both in rack r0, and rule x allows one replica there",
			{2, 0, 9, 18}:           "rule x chooses no OSD for the position of osd.18",
		},
		"take osd.5; emit; take r1; chooseleaf firstn 0 type host; emit": {
			{5, 9, 12, 15}: "",
			{4, 9, 12, 15}: "rule x takes osd.5, and cannot reach osd.4 from there",
		},
	} {
		m, pool := withRule(t, steps)
		c := NewConstraints(m, pool)
		for mapping, want := range cases {
			got := ""
			if err := c.Check(mapping[:]); err != nil {
				got = err.Error()
			}
			if got != want || c.Allows(mapping[:]) != (want == "") {
				t.Errorf("%s: %d: %q, want %q", steps, mapping, got, want)
			}
		}
		table, err := NewTable(m)
		if err != nil {
			t.Fatal(err)
		}
		for _, pg := range table.Pool(pool.ID) {
			if err := c.Check(pg.Raw); err != nil {
				t.Errorf("%s: CRUSH's own choice %d: %v", steps, pg.Raw, err)
			}
		}
	}
}

func TestDomainsAcrossTakes(t *testing.T) {
	t.Parallel()
	c := NewConstraints(withRule(t, "take default class ssd; chooseleaf firstn 1 type host; emit; "+
		"take default class hdd; chooseleaf firstn 0 type host; emit"))
	if shared, apart := c.Domains([]osdmap.OSDID{2, 0, 3, 6}), c.Domains([]osdmap.OSDID{2, 9, 3, 6}); shared != 3 || apart != 4 {
		t.Errorf("%d and %d domains, want 3 and 4", shared, apart)
	}
}
