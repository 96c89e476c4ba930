package v1

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"zeph/pkg/client"
)

// TestBackups restores a release's pool archive, monitor backup and exported maps with the current binaries, and a
// current archive with the release.
func TestBackups(t *testing.T) { forEachSince(t, v04, testBackups) }

func testBackups(t *testing.T, r release) {
	old, now := r.programs(t), current.programs(t)
	c := startReleased(t, old, "--mons", "1", "--osds", "3", "--auth", "cephx", "--no-page")
	stored, dir := c.fill(), t.TempDir()
	archive, backup, exported := filepath.Join(dir, "pool.tar"), filepath.Join(dir, "mon.json"), filepath.Join(dir, "maps")
	c.run(old.zeph(), "pool", "export", "demo", archive)
	c.run(old.zeph(), "pool", "create", "restored", "--pg-num", "4")
	c.run(now.zeph(), "pool", "import", archive, "restored")
	c.run(now.zeph(), "pool", "export", "restored", archive)
	c.run(old.zeph(), "pool", "rm", "demo", "demo", "--yes")
	c.run(old.zeph(), "pool", "create", "demo", "--pg-num", "4")
	c.run(old.zeph(), "pool", "import", archive, "demo")

	c.addClient(old, "client.reader", "allow r pool=demo")
	c.run(old.zeph(), "mon", "backup", backup)
	c.killAll()
	c.run(old.daemons().OSD, "export-maps", "--data", filepath.Join(c.Dir(), "osd.0"), exported)
	mon := filepath.Join(c.Dir(), "mon.a")
	must(t, os.RemoveAll(mon))
	c.run(now.daemons().Mon, "recover", "--name", "a", "--data", mon, "--yes", "--backup", backup, "--from-osds", exported)
	c.use(now)
	c.run(now.zeph(), "lab", "up", "--dir", c.Dir())
	c.waitHealthy(0)
	c.withPool(func(pool client.Pool) { stored.check(t, pool) })
	c.checkReader(now, string(stored["x"].data))
}

// TestLabs manages a running lab of a release with the current zeph, which must recognize the lab's processes.
func TestLabs(t *testing.T) { forEachSince(t, v03, testLabs) }

func testLabs(t *testing.T, r release) {
	now := current.programs(t)
	c := startReleased(t, r.programs(t), "--mons", "1", "--osds", "3", "--no-page")
	stored := c.fill()
	lab := func(args ...string) {
		c.run(now.zeph(), slices.Concat([]string{"lab"}, args, []string{"--dir", c.Dir()})...)
	}
	// fsck needs the store's lock, so it fails while the OSD runs.
	stopped := func(name string) { c.run(now.daemons().OSD, "store", "fsck", "--data", filepath.Join(c.Dir(), name)) }
	lab("osd", "kill", "1")
	stopped("osd.1")
	lab("osd", "start", "1")
	c.waitHealthy(0)
	lab("down")
	for _, name := range []string{"osd.0", "osd.1", "osd.2"} {
		stopped(name)
	}
	c.use(now)
	lab("up")
	c.waitHealthy(0)
	c.withPool(func(pool client.Pool) { stored.check(t, pool) })
}

// TestStudies has a release run the shards of a study that names a hardware file and a trace. The current zeph must
// merge them into the same results, and simulate the points. Release 0.4's zeph sim calibrate wrote the hardware file.
func TestStudies(t *testing.T) { forEachSince(t, v04, testStudies) }

func testStudies(t *testing.T, r release) {
	old, now, dir := r.programs(t), current.programs(t), t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS("testdata/study")))
	zeph := func(p programs, args ...string) {
		cmd := exec.Command(p.zeph(), args...)
		cmd.Dir = dir
		run(t, cmd)
	}
	read := func(name string) []byte {
		text, err := os.ReadFile(filepath.Join(dir, name))
		must(t, err)
		return text
	}
	for shard, out := range map[string]string{"1/2": "first", "2/2": "second"} {
		zeph(old, "experiment", "replay.yaml", "--vary", "cluster.pg_num=4,8", "--seeds", "1-2", "--shard", shard, "--out", out)
	}
	// merge returns the columns of results.csv by name, and checks that they start as in the previous call.
	var heads []string
	merge := func(p programs, out string) map[string][]string {
		zeph(p, "experiment", "--merge", "first", "second", "--out", out)
		rows, err := csv.NewReader(bytes.NewReader(read(out + "/results.csv"))).ReadAll()
		must(t, err)
		if !slices.Equal(rows[0][:min(len(heads), len(rows[0]))], heads) {
			t.Errorf("the columns are %q, and were %q", rows[0], heads)
		}
		heads = rows[0]
		columns := make(map[string][]string)
		for _, row := range rows[1:] {
			for i, name := range rows[0] {
				columns[name] = append(columns[name], row[i])
			}
		}
		return columns
	}
	want, got := merge(old, "released"), merge(now, "current")
	if !slices.Equal(want["verdict"], []string{"ok", "ok", "ok", "ok"}) {
		t.Fatalf("the release's verdicts are %q", want["verdict"])
	}
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if !slices.Equal(got[name], want[name]) {
			t.Errorf("column %s is %q, and was %q", name, got[name], want[name])
		}
	}

	// The current zeph adds a seed to the release's study, and keeps its runs.
	kept := read("released/runs/2-2.json")
	zeph(now, "experiment", "replay.yaml", "--vary", "cluster.pg_num=4,8", "--seeds", "1-3", "--out", "released")
	if rows := read("released/results.csv"); bytes.Count(rows, []byte(",ok,")) != 6 || !bytes.Equal(kept, read("released/runs/2-2.json")) ||
		!bytes.Contains(read("released/report.html"), []byte("seeds were added by")) {
		t.Errorf("after adding a seed:\n%s", rows)
	}

	// events returns the structure of the events that --trace writes.
	events := func(p programs, scenario string) output {
		zeph(p, "sim", "run", "--seed", "1", "--scenario", scenario, "--trace", "events.jsonl")
		o := make(output)
		for line := range bytes.Lines(read("events.jsonl")) {
			var event any
			must(t, json.Unmarshal(line, &event))
			o.add("sim run --trace ", event)
		}
		return o
	}
	for _, scenario := range []string{"replay.yaml", "first/" + want["scenario"][0]} {
		events(old, scenario).compare(t, events(now, scenario))
	}
}

// TestRejectedStudies has release 0.12 run a study that the current zeph would reject, because it has a bare share
// and compares pool types without a CPU. Its results must still open.
func TestRejectedStudies(t *testing.T) {
	begin(t)
	dir := t.TempDir()
	const text = "{cluster: {mons: 1}, hardware: {disk: ssd}, workload: {reads: 0.5}, seconds: 1}"
	must(t, os.WriteFile(filepath.Join(dir, "pools.yaml"), []byte(text), 0o644))
	results := func(p programs, args ...string) []byte {
		cmd := exec.Command(p.zeph(), append([]string{"experiment", "--out", "study"}, args...)...)
		cmd.Dir = dir
		run(t, cmd)
		rows, err := os.ReadFile(filepath.Join(dir, "study/results.csv"))
		must(t, err)
		return rows
	}
	want := results(released("0.12").programs(t), "pools.yaml", "--vary", "cluster.k=0,2", "--seeds", "1")
	if got := results(current.programs(t), "--merge", "study"); !bytes.Equal(got, want) {
		t.Errorf("the results are\n%s\nand were\n%s", got, want)
	}
}
