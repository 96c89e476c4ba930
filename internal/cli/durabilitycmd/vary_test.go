package durabilitycmd

import (
	"encoding/csv"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

func TestEachPointIsLikeASingleRun(t *testing.T) {
	t.Parallel()
	const common = "--precision 50% --pg-num 32 --host-outages 2 "
	all := pools(t, common+"--topology osds=2 --vary hosts=6,8 --vary disk_size=4TB,8T --vary pool=2,2+1")
	if len(all) != 8 {
		t.Fatalf("%d rows", len(all))
	}
	for _, p := range []*poolResult{all[0], all[3], all[5]} {
		one := pools(t, common+"--topology osds=2,hosts="+p.Point["hosts"], "--disk-size", p.Point["disk-size"], "--pool", p.Point["pool"])[0]
		if *one.Loss != *p.Loss || *one.Blocked != *p.Blocked || one.Usable != p.Usable {
			t.Errorf("%v: got %+v, but alone %+v", p.Point, p, one)
		}
	}
	if size := all[0].Point["disk-size"]; size != "4TiB" {
		t.Errorf("4TB is shown as %s", size)
	}
}

func TestVariedReport(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	out, err := execute(t, "--topology hosts=3 --pg-num 8 --precision 50% --vary disk-size=1T,2T --vary host-outages=0,1 --outage 100% -o csv --out", dir)
	if err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(strings.NewReader(out)).ReadAll()
	if err != nil || len(rows) != 5 {
		t.Fatalf("%v:\n%s", err, out)
	}
	for head, want := range map[string]string{
		"vary.disk-size": "1TiB 1TiB 2TiB 2TiB",
		"downtime":       " 1h  1h",
		"usable_bytes":   "1044536046387 1044536046387 2089072092774 2089072092774", // 95 % of one disk
	} {
		var got []string
		for _, row := range rows[1:] {
			got = append(got, row[slices.Index(rows[0], head)])
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %q, want %q", head, got, want)
		}
	}
	for _, name := range []string{"loss", "unavailability", "capacity", "outage"} {
		svg, err := os.ReadFile(filepath.Join(dir, "figures", name+".svg"))
		if err != nil || !strings.Contains(string(svg), "2TiB") || !strings.Contains(string(svg), "host-outages=1") {
			t.Errorf("figure %s is missing its axis or legend: %v", name, err)
		}
	}
}

func TestPoolsWithTheSameRawSpaceArePlottedAtOneX(t *testing.T) {
	t.Parallel()
	var r run
	for _, name := range []string{"2+1", "4+2"} {
		p := &poolResult{Name: name, RawPerUsable: 1.5}
		p.raw.Loss.Value, p.raw.Loss.Low, p.raw.Loss.High = 0.02, 0.01, 0.03
		r.result.Pools = append(r.result.Pools, p)
	}
	figure := r.lossFigure()
	svg, err := figure.Render("svg")
	var xs []string
	for _, bar := range regexp.MustCompile(`d="M([\d.]+),[\d.]+L([\d.]+),[\d.]+" style="fill:none;stroke:#(0072B2|D55E00)`).FindAllStringSubmatch(string(svg), -1) {
		if bar[1] == bar[2] {
			xs = append(xs, bar[1])
		}
	}
	if err != nil || len(xs) != 2 || xs[0] != xs[1] {
		t.Errorf("the error bars are at %q: %v", xs, err)
	}
}

func TestOtherPlacementsRebuildAsCRUSHDoes(t *testing.T) {
	t.Parallel()
	for _, pool := range []string{"3", "4+2"} {
		p := pools(t, "--topology hosts=12,osds=4 --pg-num 256 --algo crush,random --afr 0 --pool "+pool)
		within(t, pool, p[1].Rebuild/p[0].Rebuild, 0.85, 1.15)
	}
}

func TestMinSizeOneLosesWritesDuringOutages(t *testing.T) {
	t.Parallel()
	p := pools(t, "--topology hosts=12,osds=4 --pool 2 --host-outages 12 --precision 20% --vary min-size=1,2")
	// 12 hosts × 12 outages × 1 h × 44 other disks × 2 % / 8760 h
	within(t, "min_size 1", 0.0144, p[0].Interval[0], p[0].Interval[1]*1.05)
	within(t, "min_size 2", *p[1].Loss, 5e-5, 3e-4)
}

func TestCephFeaturesAreNamed(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int{
		`{"pools": [{"tier_of": -1, "peering_crush_bucket_count": 0}], "crush_node_flags": {}, "osds": [{"state": ["exists", "up"]}]}`: 0,
		`{"pools": [{"tier_of": 2, "peering_crush_bucket_count": 2}], "osds": [{"state": ["exists", "noout"]}]}`:                       3,
	} {
		if got := ignoredIn([]byte(text)); len(got) != want {
			t.Errorf("%s: got %q", text, got)
		}
	}
}

func TestCaveatsAppearOnlyWhereTheyApply(t *testing.T) {
	t.Parallel()
	const common = "--topology hosts=4 --pg-num 4 --precision 50% --afr 0 "
	for note, c := range map[string]struct{ with, without string }{
		"repaired at once":            {"--sector-errors 1 --scrub-interval 0", "--sector-errors 1"},
		"exceeds the usable capacity": {"--fill 100%", "--fill 50%"},
		"Outages fill much":           {"--host-outages 1 --downtime 100d --load idle", "--host-outages 1 --load idle"},
	} {
		for line, want := range map[string]bool{c.with: true, c.without: false} {
			if notes := pools(t, common+line)[0].Notes; strings.Contains(strings.Join(notes, " "), note) != want {
				t.Errorf("%s: notes %q", line, notes)
			}
		}
	}
}

func TestPrimaryAffinityIsNamed(t *testing.T) {
	t.Parallel()
	s := &source{flags: new(flags)}
	s.add(new(cobra.Command))
	if err := errors.Join(s.Parse([]string{"--topology", "hosts=4"}), s.generate("3"), s.finish()); err != nil {
		t.Fatal(err)
	}
	for _, affinity := range []crush.Weight{crush.One, 0} {
		change := s.m.Next(0)
		change.OSDs[0] = osdmap.OSDChange{PrimaryAffinity: &affinity}
		m, err := s.m.Apply(change)
		if err != nil {
			t.Fatal(err)
		}
		v := variant{source: s, m: m}
		if err := v.build(t.Context(), io.Discard); err != nil {
			t.Fatal(err)
		}
		if notes := v.rows[0].Notes; slices.Contains(notes, "The model ignores primary affinities.") != (affinity == 0) {
			t.Errorf("affinity %v: notes %q", affinity, notes)
		}
	}
}

// TestCSVKeepsItsReleasedColumns uses one host, and disks that do not seek, so that some inputs have no effect.
func TestCSVKeepsItsReleasedColumns(t *testing.T) {
	t.Parallel()
	const released = "name,state,placement,redundancy,min_size,pg_num,annual_loss_probability,interval_low,interval_high," +
		"expected_bytes_lost,bytes_lost_low,bytes_lost_high,seconds_below_min_size,below_min_size_low,below_min_size_high," +
		"stored_bytes,raw_per_usable_byte,rebuild_seconds,repair_seconds,copysets,dominant_cause,afr,host_afr,rack_afr," +
		"host_outages,rack_outages,power_failures,sector_errors,ure,down_out,repair_time,replace_time,disk_size,fill,disk," +
		"nic,uplink,recovery_limit,object_size,failure_domain,seed,"
	if out, err := execute(t, "--topology osds=4 --pg-num 4 --afr 0 --disk 100MB/s -o csv"); err != nil || !strings.HasPrefix(out, released) {
		t.Errorf("%v:\n%s", err, out)
	}
}
