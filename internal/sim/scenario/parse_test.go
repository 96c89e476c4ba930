package scenario

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

const whole = `# everything once
name: all-of-it
about: |
  What it shows,
  in two lines.
cluster:
  mons: 3
  osds: 6
  hosts: 3
  racks: 3
  pools:
    - {name: a, pg_num: 4, size: 3, min_size: 2, failure_domain: rack}
    - name: b
      size: 2
settings: {osd_heartbeat_grace: 1s, mon_osd_down_out_interval: 1m30s}
workload:
  writers: 3
  rate: 100
  append: 12.5 %
seconds: 40
faults:
  - {kind: crash, every: 3s}
steps:
  - {at: 1s, do: kill, osd: 3, for: 1.5s}
  - {after: 2s, do: cut, on: primary of pg 1.0, from: others, way: in, until: health says OSD_DOWN}
  - when: pg 2.7 not active
    within: 10s
    do: pause
    on: [the leader, osd.2]
  - {at: 10s, do: fill, osd: [1, 2], to: 97 %}
  - {do: check, that: all pgs not clean}
end: lost
expect:
  - healthy within 30s
  - available at least 99.5 %
  - health says OSD_DOWN while osd.3 not up
`

func TestParse(t *testing.T) {
	t.Parallel()
	s, err := Parse("f.yaml", []byte(whole))
	if err != nil {
		t.Fatal(err)
	}
	if s.About != "What it shows,\nin two lines." || s.OSDs != 6 || s.PGs != 4 || s.Pools[1].PGs != 8 || s.DownOut != 90*time.Second || s.Lease != 400*time.Millisecond {
		t.Errorf("got %+v", s)
	}
	if w := s.Workload; w.Think != 2*time.Second*3/100 || w.Append != 12_50 || w.Readers != 0 {
		t.Errorf("workload %+v", w)
	}
	if s.Expect[1].Share != 99_50 || s.Faults[0].Every != 3*time.Second || s.End != Lost {
		t.Errorf("expect %v, faults %v, end %s", s.Expect, s.Faults, s.End)
	}
	for i, want := range []string{
		"kill osd.3 for 1.5s", "cut primary of pg 1.0 from others, in only until health OSD_DOWN", "pause the leader, osd.2",
		"fill osd.1, osd.2 to 97 %", "check that all pgs not clean",
	} {
		if got := s.Steps[i].String(); got != want {
			t.Errorf("step %d: %q, want %q", i, got, want)
		}
	}
	if s.Steps[2].Line != 26 || s.Steps[2].When.String() != "pg 2.7 not active" || s.Steps[2].Within != 10*time.Second {
		t.Errorf("step 2: %+v", s.Steps[2])
	}
}

// TestProblems checks that Parse reports all errors in a file together, with their positions and suggested fixes.
func TestProblems(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ text, want string }{
		{"", "1:1: the file is empty"},
		{"- a", "1:1: expected keys and values"},
		{"name: [a", "1:7: invalid YAML: "},
		{"name: a\nclutser: {}\n", `2:1: unknown key "clutser": did you mean cluster?`},
		{"cluster: {odss: 3, size: x}\n", `1:11: unknown key "odss" in cluster: did you mean osds?|1:26: size: "x": expected a number`},
		{"clutser: {}\nsteps:\n  - {do: kil}\n  - {do: kill, osd: one}", `1:1: unknown key "clutser"|3:6: verb "kil": did you mean kill?|4:16: osd "one": expected a number`},
		{"zzzzzz: 1", `1:1: unknown key "zzzzzz": expected one of: name, about, swarm, cluster`},
		{"seconds: -1", `1:10: seconds: "-1": expected a number`},
		{"cluster: {read_lease_interval: soon}", `1:32: read_lease_interval: "soon": expected a duration`},
		{"cluster: {read_lease_interval: 1.2.3s}", "expected a duration"},
		{"cluster: {read_lease_interval: 99ms}", "read_lease_interval 99ms: expected 100ms to 1m"},
		{"cluster: {mons: 2}\nend: well", "1:11: 2 monitors: expected an odd number up to 9|2:1: end \"well\": expected one of"},
		{"cluster:\n  pools: [{size: 9}]\n  size: 3", "2:3: pools: expected either pools, or pg_num"},
		{"cluster: {pools: [{failure_domain: rack}]}", "1:20: failure_domain rack: the cluster has no racks"},
		{"steps:\n  - {at: 5s, do: kil, osd: 1}", `2:14: verb "kil": did you mean kill?`},
		{"steps:\n  - {at: 5s, do: kill}", "2:14: kill: on is missing"},
		{"steps:\n  - {at: 5s, do: kill, osd: 7}\n  - {at: 4s, do: wait}", "2:5: osd.7: the cluster has 5 osds|3:6: at 4s: a previous step is at 5s"},
		{"steps: [{do: kill, osd: x}]", `osd "x": expected a number`},
		{"steps: [{do: kill, on: osd 3}]", `1:24: "osd 3": expected one of: osd.N, mon.X`},
		{"steps: [{do: wait, on: osd.3, to: x}]", `wait: this verb has no key on|wait: this verb has no key to`},
		{"steps: [{do: cut, mon: a, for: 1s, until: all pgs clean}]", "for and until: expected only one of them"},
		{"steps: [{do: out, mon: a, at: 1s, after: 1s}]", "out: this verb cannot act on mon.a|at, after and when: expected only one of them"},
		{"steps: [{do: check, that: pg 1.0 actve}]", `state "actve": did you mean active?`},
		{"steps: [{do: check, that: pg 1.9 active}]", "pg 1.9: the cluster has 1 pool, numbered from 1; pool 1 has the placement groups 1.0 to 1.7"},
		{"steps: [{do: check, that: moon full}]", `condition "moon full": expected one such as: pg 1.0 active`},
		{"steps: [{do: strike, random: quake}]", `fault "quake": expected one of: all, `},
		{"steps: [{do: fill, osd: 1, to: 3 pieces}]", `expected a share of the disk`},
		{"steps: [{do: scrub, on: pg x}]", `pg "x": expected an id such as 1.0`},
		{"cluster: {size: 9}", "1:11: size 9: expected 1 to 5, the number of hosts"},
		{"cluster: {rtt: 2ms, mon_zones: z0}", "1:11: rtt: requires the key cluster.zones|1:21: mon_zones: requires"},
		{"cluster: {zones: 6, rtt: 2s}", "1:11: zones 6: expected at least 2, and at most 5|1:21: rtt 2s: expected at most 1s"},
		{"cluster: {zones: 3, racks: 4}", "1:21: 4 racks: expected a multiple of 3"},
		{"cluster: {zones: 3, mon_zones: [z0, east]}", `1:21: zone "east": expected z0 to z2|one zone for each monitor`},
		{"cluster:\n  zones: 3\n  links:\n  - {between: [z0, z3]}", `4:6: zone "z3": expected z0 to z2|4:5: rtt 0s: expected`},
		{"cluster: {zones: 3, links: [{between: [z1, 1], rtt: 1ms}]}", "1:30: between: expected two different zones"},
		{"cluster: {zones: 3, links: [{between: [0, 1], rtt: 1ms},\n {between: [1, 0], rtt: 2ms}]}", "2:3: between: an earlier link"},
		{"cluster: {pools: [{failure_domain: zone}, {per_zone: 2}]}", "the cluster has no zones|1:44: per_zone: requires"},
		{"cluster: {zones: 2, pools: [{failure_domain: zone}]}", "size 3: expected 1 to 2, the number of zones"},
		{"cluster: {osds: 5, hosts: 3, pools: [{per_host: 2}]}", "per_host 2: expected 1 to 1"},
		{"cluster: {osds: 6, hosts: 3, pools: [{failure_domain: osd, per_host: 2}]}", "per_host: requires"},
		{"cluster: {zones: 3, pools: [{failure_domain: zone, per_zone: 2}]}", "1:52: per_zone 2: expected 1 to 1"},
		{"cluster: {zones: 3}\nsettings: {zone_graces: [1s, 2s]}", "2:12: zone_graces: expected one for each|expected at least 2s"},
		{"cluster: {zones: 3}\nsteps: [{do: cut, zone: 0, from: zone z3}]", "2:28: zone z3: the cluster has 3 zones"},
		{"swarm: true\ncluster: {zones: 9, client_zones: z9}\nsteps: [{do: cut, zone: 9}]", `2:21: zone "z9"|3:9: zone z9`},
		{"faults: [{kind: zone-outage}]", "1:11: fault zone-outage: requires a scenario with cluster.zones"},
		{"faults: [{kind: crahs}]", `fault "crahs": did you mean crash?`},
		{"expect: [all is well]", `claim "all is well": expected one of: healthy within …`},
		{"expect: [health says X]", "expected: health says CODE while CONDITION"},
		{"expect: [available at least 101 %]", "expected a share from 0 to 100 %"},
		{"workload: {writers: 0, readers: 0, objects: 1}\nname: A", `2:1: name "A": expected lowercase letters`},
		{"steps: [{do: kill, osd: 1, for: 0s}, {do: wait, when: all pgs clean, within: 0}]", "1:28: for: expected a value above zero|within: expected"},
		{"faults: [{kind: crash, every: 0s}]", "every: expected a value above zero"},
		{"cluster: {pools: [{min_size: 0}]}", "min_size: expected a value above zero"},
		{"steps: [{at: 5s, do: wait}, {at: 0s, do: wait}]", "at 0s: a previous step is at 5s"},
		{"workload: {think: 0s, rate: 5}", "think and rate: expected only one"},
		{"workload: {think: 1s, rate: 5}", "think and rate: expected only one"},
		{"seconds: 1.5s", "expected a number of whole seconds"},
		{"swarm: yes", "expected true or false"},
		{"steps: [{do: put, object: a, bytes: 5M}, {do: put, object: b, bytes: 5T}]", "expected less than 2 GiB"},
		{"settings: {osd_max_backfill: 2, NAME: 1}", "did you mean osd_max_backfills?|zeph config ls lists"},
		{"swarm: true\nsettings: {osd_max_backfills: 0}", `2:31: osd_max_backfills: "0": must be at least 1`},
		{"settings: {auth_service_required: cephx}", "requires auth_cluster_required: cephx"},
		{"cluster: {osds: 4, osd_hosts: [h0, h1, h3]}", "expected one host for each OSD|host h2 is empty"},
		{"cluster: {racks: 2, host_racks: [r0, r2]}", `expected one rack for each host|rack "r2": expected r0 to r1`},
		{"steps: [{do: create, pool: e, pg_num: 4, k: 4}]", "pool e needs 6 hosts, has 5"},
		{"steps: [{do: create, pool: e, pg_num: 4}]", "create: size is missing"},
		{"name: a\n---\nname: b", "a second document"},
		{"name: a\nname: b", "invalid YAML: "},
		{"name: *x", `1:7: alias *x: no such anchor`},
	} {
		_, err := Parse("f", []byte(tt.text))
		var p *Problems
		if !errors.As(err, &p) {
			t.Errorf("%q: %v", tt.text, err)
			continue
		}
		text := ""
		for _, one := range p.List {
			text += fmt.Sprintf("%d:%d: %s\n", one.Line, one.Column, one.Text)
		}
		for want := range strings.SplitSeq(tt.want, "|") {
			if !strings.Contains(text, want) {
				t.Errorf("%q:\n%s lacks %q", tt.text, text, want)
			}
		}
	}
}

func TestCaret(t *testing.T) {
	t.Parallel()
	_, err := Parse("f.yaml", []byte("cluster:\n  osds: 3\n  mosn: 1\n"))
	want := "f.yaml:3:3: unknown key \"mosn\" in cluster: did you mean mons?\n      mosn: 1\n      ^"
	if err == nil || err.Error() != want {
		t.Errorf("got\n%v\nwant\n%s", err, want)
	}
}

// FuzzParse checks that Parse rejects invalid input and never panics.
func FuzzParse(f *testing.F) {
	f.Add(whole)
	f.Add("a: [&x {b: *x}]\n? c\n: !!t |\n  d")
	f.Fuzz(func(t *testing.T, text string) {
		s, err := Parse("f", []byte(text))
		var p *Problems
		if (s == nil) == (err == nil) || err != nil && !errors.As(err, &p) {
			t.Fatalf("%v, %v", s, err)
		}
		_ = fmt.Sprint(err)
		if err == nil && !s.Swarm {
			if err := s.Validate(); err != nil {
				t.Error(err)
			}
		}
	})
}

func TestTables(t *testing.T) {
	t.Parallel()
	for i := range Verbs {
		if i > 0 && Verbs[i].Name <= Verbs[i-1].Name {
			t.Errorf("%s is out of order", Verbs[i].Name)
		}
	}
	for _, r := range SelectorKinds {
		text := strings.NewReplacer(".N", ".3", ".X", ".b", "rack N", "rack r1", "host N", "host h1", "zone N", "zone z1", "N of", "two of", "pg P", "pg 1.a").Replace(string(r))
		got, err := ParseSelector(text)
		if err != nil || got.Kind != r || got.String() != text {
			t.Errorf("%q: %v (%s), %v", text, got, got.Kind, err)
		}
	}
}

// TestParseAsSaved checks that Parse handles a byte-order mark, CRLF line endings and a YAML alias, and that it never
// silently ignores a YAML document.
func TestParseAsSaved(t *testing.T) {
	const text = "\xef\xbb\xbfname: a\r\ncluster: {mons: &n 3, osds: *n}\r\n"
	if s, err := Parse("f.yaml", []byte(text)); err != nil || s.OSDs != 3 {
		t.Errorf("%+v, %v", s, err)
	}
	if _, err := Parse("f.yaml", []byte(text+"---\n---\nname: b\n")); err == nil || !strings.Contains(err.Error(), "5:1: a second document") {
		t.Error(err)
	}
}
