package balance

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"zeph/internal/test/cephmap"
	"zeph/internal/test/testenv"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

var (
	cephMon = flag.Bool("ceph-mon", false, "run the test that starts a Ceph monitor")
	compare = flag.Bool("compare", false, "print a comparison with osdmaptool --upmap")
	report  = flag.String("report", "", "add the cluster in this output of \"ceph report\" to the comparison")
)

// cephTools runs Ceph's command-line tools in a dedicated directory.
type cephTools struct {
	t   *testing.T
	dir string
}

func newCephTools(t *testing.T) *cephTools {
	t.Helper()
	testenv.Program(t, "osdmaptool", "ceph-base")
	c := &cephTools{t, t.TempDir()}
	c.write("ceph.conf", nil)
	return c
}

func (c *cephTools) write(name string, content []byte) {
	if err := os.WriteFile(filepath.Join(c.dir, name), content, 0o600); err != nil {
		c.t.Fatal(err)
	}
}

func (c *cephTools) read(name string) []byte { return must(os.ReadFile(filepath.Join(c.dir, name))) }

func (c *cephTools) command(line string) *exec.Cmd {
	words := strings.Fields(line)
	cmd := exec.CommandContext(c.t.Context(), words[0], words[1:]...)
	cmd.Dir, cmd.Env = c.dir, append(os.Environ(), "CEPH_CONF=ceph.conf", "CEPH_ARGS=")
	return cmd
}

// run runs a command line, and returns its stdout and stderr.
func (c *cephTools) run(line, stdin string) (stdout []byte, stderr string) {
	c.t.Helper()
	var talk bytes.Buffer
	cmd := c.command(line)
	cmd.Stdin, cmd.Stderr = strings.NewReader(stdin), &talk
	stdout, err := cmd.Output()
	if err != nil {
		c.t.Fatalf("%s: %v\n%s", line, err, &talk)
	}
	return stdout, talk.String()
}

// writeMap writes the file "osdmap" in Ceph's binary format.
func (c *cephTools) writeMap(m *osdmap.Map) {
	c.write("crush.txt", m.Crush().Text())
	c.run("crushtool -c crush.txt -o crush", "")
	c.write("osdmap", cephmap.Of(m, c.read("crush")).Encode())
}

// checkUp compares the up sets that osdmaptool computes from the file "osdmap" with the expected ones.
func (c *cephTools) checkUp(want Input) {
	c.t.Helper()
	out, _ := c.run("osdmaptool osdmap --test-map-pgs-dump-all", "")
	lines := make(map[string]string)
	for line := range strings.Lines(string(out)) {
		pg, rest, _ := strings.Cut(line, " raw ")
		lines[pg] = rest
	}
	for pg, m := range want.each {
		if up := strings.ReplaceAll(fmt.Sprintf("%d", m.Up), " ", ","); !strings.Contains(lines[pg.String()], " up ("+up) {
			c.t.Fatalf("pg %v: Ceph has raw %s, want up %s", pg, lines[pg.String()], up)
		}
	}
}

// TestOSDMapToolKeepsPlans runs osdmaptool on the maps that result from applying plans. osdmaptool must map every PG as
// the plan predicts, and its upmap cleanup, which Ceph's monitors run in every epoch, must not change any upmap that a
// plan has set.
func TestOSDMapToolKeepsPlans(t *testing.T) {
	t.Parallel()
	c := newCephTools(t)
	clusters := []Input{classes.build(1), classes.build(1).beforeBackfill("osd add 45 8 hdd host=h0; osd out 7")}
	for seed := range *seeds / 10 {
		in := randomCluster(seed)
		clusters = append(clusters, in.edit(func(change *osdmap.Change) {
			for pg := range in.Table.Map().AllUpmapPrimaries() {
				change.UpmapPrimary[pg] = osdmap.NoOSD // Ceph 16 does not support primary upmaps
			}
		}))
	}
	for i, in := range clusters {
		hold := Hold(in, Options{ForCeph: true})
		in = in.apply(hold.Moves)
		plan := Optimize(in, Options{ForCeph: true})
		in = in.apply(plan.Moves)
		c.writeMap(in.Table.Map())
		c.checkUp(in)
		c.run("osdmaptool osdmap --upmap-cleanup cleanup", "")
		for _, m := range append(hold.Moves, plan.Moves...) {
			if m.Kind == SetItems && strings.Contains(strings.ReplaceAll(string(c.read("cleanup")), "\n", " "), fmt.Sprintf("items %v ", m.PG)) {
				t.Errorf("cluster %d: Ceph would change %q:\n%s", i, m.Command(), c.read("cleanup"))
			}
		}
	}
}

// TestOSDMapToolDropsWhatPlansAvoid shows that Options.ForCeph is needed, and that the cleanup check in
// TestOSDMapToolKeepsPlans is able to fail.
func TestOSDMapToolDropsWhatPlansAvoid(t *testing.T) {
	t.Parallel()
	c := newCephTools(t)
	in := layout{classes.hosts, []poolSpec{{"rack-each", 4, 32, tib}}}.build(1)
	c.writeMap(in.apply(Optimize(in, Options{}).Moves).Table.Map())
	c.run("osdmaptool osdmap --upmap-cleanup cleanup", "")
	if !bytes.Contains(c.read("cleanup"), []byte("rm-pg-upmap-items")) {
		t.Error("Ceph keeps the upmaps of a rule that chooses racks in two takes")
	}
}

// startMonitor starts a Ceph monitor whose initial osdmap is the file "osdmap". The map marks the OSDs up, although
// none is running.
func (c *cephTools) startMonitor() {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	addr := fmt.Sprintf("[v2:%v]", l.Addr())
	_ = l.Close()
	c.write("ceph.conf", fmt.Appendf(nil, `[global]
fsid = 5b0cbf4e-2f6d-4c57-9f0a-3d1e8c7a6b21
mon_host = %s
auth_cluster_required = none
auth_service_required = none
auth_client_required = none
mon_data = %s/mon
mon_data_avail_crit = 0
mon_max_pg_per_osd = 10000
mon_cluster_log_file =
log_file =
admin_socket =
run_dir = %[2]s
crash_dir = %[2]s
paxos_propose_interval = 0.01
paxos_min_wait = 0.001
`, addr, c.dir))
	c.run("monmaptool --create --fsid 5b0cbf4e-2f6d-4c57-9f0a-3d1e8c7a6b21 --addv a "+addr+" monmap", "")
	c.run("ceph-mon --mkfs -i a --monmap monmap --osdmap osdmap", "")
	mon := c.command("ceph-mon -f -i a")
	if err := mon.Start(); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { _ = mon.Wait() }) // canceling the test's context kills the monitor
}

// fetch returns the monitor's map, read from "ceph report".
func (c *cephTools) fetch(sizes placement.Bytes) Input {
	out, _ := c.run("ceph report", "")
	return Input{Table: tableOfReport(out), Bytes: sizes}
}

func tableOfReport(report []byte) *placement.Table {
	crushMap, _, err := crush.Read(report)
	m, _, err := osdmap.ParseDump(report, must(crushMap, err))
	return must(placement.NewTable(must(m, err)))
}

// execute sends a plan to the monitor, and checks that the monitor accepts every command, keeps the upmaps, and maps
// PGs as predicted.
func (c *cephTools) execute(in Input, plan *Plan) Input {
	c.t.Helper()
	var script strings.Builder
	for _, m := range plan.Moves {
		fmt.Fprintln(&script, strings.TrimPrefix(m.Command(), "ceph "))
	}
	// Toggling noout forces new osdmap epochs, and the monitor runs its upmap cleanup in every epoch.
	out, talk := c.run("ceph", script.String()+"osd set noout\nosd unset noout\n")
	if accepted := strings.Count(string(out)+talk, " pg_upmap_items mapping"); len(plan.Moves) == 0 || accepted != len(plan.Moves) {
		c.t.Fatalf("the monitor accepted %d of %d lines:\n%s%s", accepted, len(plan.Moves), out, talk)
	}
	want, got := in.apply(plan.Moves), c.fetch(in.Bytes)
	if !reflect.DeepEqual(maps.Collect(got.Table.Map().AllUpmapItems()), maps.Collect(want.Table.Map().AllUpmapItems())) {
		c.t.Error("the monitor's upmap items differ from the plan's")
	}
	c.run("ceph osd getmap -o osdmap", "")
	c.checkUp(want)
	c.t.Logf("%d lines accepted; the fullest OSD goes from %v to %v", len(plan.Moves), fullest(plan.Before), fullest(Eval(got)))
	return got
}

// TestCephMonitorAcceptsPlans balances a real Ceph monitor's map, which has device classes, rules with several take
// steps, and erasure-coded pools. It then changes a CRUSH weight, uses Hold to keep the data in place, and balances
// again.
func TestCephMonitorAcceptsPlans(t *testing.T) {
	if !*cephMon {
		t.Skip("needs -ceph-mon: make test-ceph")
	}
	c, opt := newCephTools(t), Options{ForCeph: true}
	in := classes.build(1)
	c.writeMap(in.Table.Map())
	c.startMonitor()
	c.run("ceph --connect-timeout 120 osd set-require-min-compat-client luminous", "")
	in = c.fetch(in.Bytes)
	balanced := c.execute(in, Optimize(in, opt))
	if again := Optimize(balanced, opt); len(again.Moves) > 0 || again.Stop != Done {
		t.Errorf("a second plan has %d moves, and obstacles %v", len(again.Moves), again.Obstacles)
	}

	// No OSDs are running, so nothing requests pg_temps. The test adds the pg_temps that the primaries would request.
	c.run("ceph osd crush reweight osd.0 6", "")
	in = c.fetch(in.Bytes).edit(func(change *osdmap.Change) {
		for pg, m := range balanced.each {
			change.PGTemp[pg] = m.Up
		}
	})
	held := c.execute(in, Hold(in, opt)).afterBackfill()
	c.execute(held, Optimize(held, opt))
}

// TestCompareWithOSDMapTool prints the manual's table that compares Zeph's balancer with osdmaptool, by the utilization
// of the fullest OSD and the fraction of all bytes moved.
func TestCompareWithOSDMapTool(t *testing.T) {
	if !*compare {
		t.Skip("needs -compare")
	}
	c := newCephTools(t)
	type row struct {
		name          string
		before, start Input // the current placement, and the map to balance
	}
	rows := []row{{"small", small.build(1), small.build(1)}, {"mixed", mixed.build(1), mixed.build(1)}}
	large, name := uniform.build(1), "uniform"
	if *report != "" {
		large, name = clusterOfReport(must(os.ReadFile(*report))), "real"
	}
	rows = append(rows, row{name, large, large}, row{name + ", a host joins", large, large.beforeBackfill(joinLike(large))})
	for _, r := range rows {
		cell := func(after Input) string {
			total := uint64(0)
			for _, g := range Eval(after).Groups {
				total += g.Load
			}
			moved := placement.CompareTables(r.before.Table, after.Table, after.Bytes).Bytes
			return fmt.Sprintf("%v, %.1f %%", fullest(Eval(after)), 100*float64(moved)/float64(total))
		}
		line := "| " + r.name + " | " + cell(r.start)
		for _, deviation := range []int{5, 1} {
			c.writeMap(r.start.Table.Map())
			c.run(fmt.Sprintf("osdmaptool osdmap --upmap plan --upmap-deviation %d --upmap-max 100000 --save", deviation), "")
			dump, _ := c.run("osdmaptool osdmap --dump json", "")
			m, _, err := osdmap.ParseDump(dump, r.start.Table.Map().Crush())
			line += " | " + cell(r.start.with(must(m, err)))
		}
		held := r.start.apply(Hold(r.start, Options{ForCeph: true}).Moves).afterBackfill()
		for _, in := range []Input{r.start, held} {
			line += " | " + cell(in.apply(Optimize(in, Options{ForCeph: true}).Moves))
		}
		fmt.Println(line + " |")
	}
}

// clusterOfReport builds an Input from a real cluster's "ceph report" output, dropping the reweights and generating PG
// sizes.
func clusterOfReport(report []byte) Input {
	in := Input{Table: tableOfReport(report)}
	l := layout{pools: make([]poolSpec, in.Table.Map().PoolMax())}
	for p := range in.Table.Map().Pools() {
		l.pools[cmp.Or(p.ID, 1)-1] = poolSpec{pgs: p.PGNum, bytes: uint64(p.PGNum) * 15 * gib}
	}
	in.Bytes = l.sizes(1)
	return in.edit(func(c *osdmap.Change) {
		for id, o := range in.Table.Map().OSDs() {
			c.OSDs[id] = osdmap.OSDChange{Weight: new(min(o.Weight, 1) * crush.One)}
		}
	})
}
