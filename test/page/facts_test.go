package page

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/chromedp"

	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
	"zeph/internal/web/ui"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// openScenario shows a scenario in the simulator. The link's parameters select the moment.
func openScenario(t *testing.T, text, parameters string) *tab {
	t.Helper()
	server := serveSimulator(t, scenario.Lesson{Name: "own", Look: []string{}, Text: text})
	p := newTab(t, 1280, 800)
	p.open(server.URL + "#lesson=own&" + parameters)
	return p
}

func TestOnlyThePartitionedRackIsCutOff(t *testing.T) {
	p := openScenario(t, `
cluster: {osds: 6, osd_hosts: [h0, h0, h1, h1, h2, h2], host_racks: [r0, r0, r1], pg_num: 8}
workload: {writers: 1, think: 500ms}
steps: [{at: 500ms, do: cut, on: rack r0}]`, "t=1")
	p.says("#verdict h1", "^4 OSDs are cut off")
	got := eval[[]string](p, `matching('.cut:is(.osd, .mon)').map(e => e.dataset.osd ?? e.innerText)`)
	if !slices.Equal(got, []string{"0", "1", "2", "3"}) {
		t.Errorf("the daemons that are drawn as cut off are %q", got)
	}
}

func TestDrainedHostHoldsItsReplicas(t *testing.T) {
	p := openScenario(t, `
cluster: {osds: 4, pg_num: 8}
workload: {writers: 1, objects: 16, think: 50ms}
steps:
  - {at: 1s, do: flag, flag: norecover}
  - {at: 1s, do: flag, flag: nobackfill}
  - {at: 1500ms, do: drain, on: host h1}`, "t=3")
	p.choose("host h1")
	p.says("#selection", `holds [1-8] PG replicas?, and uses [1-9].*CRUSH weight 0`)
}

// TestShardsThatWereNeverCopied replaces two OSDs of a 2+1 PG while nothing may be copied.
func TestShardsThatWereNeverCopied(t *testing.T) {
	p := openScenario(t, `
cluster: {osds: 6, k: 2, size: 3, min_size: 2, pg_num: 1}
workload: {writers: 1, objects: 4, think: 50ms}
steps:
  - {at: 500ms, do: load, to: "off"}
  - {at: 1s, do: flag, flag: norecover}
  - {at: 1s, do: flag, flag: nobackfill}
  - {at: 1500ms, do: stop, osd: 5}
  - {at: 2s, do: out, osd: 5}
  - {at: 2500ms, do: stop, osd: 1}
  - {at: 3s, do: out, osd: 1}`, "t=5&pg=1.0")
	p.says("#selection", `1 of 3 shards is complete`)
	p.wait(`document.querySelectorAll('.shards .incomplete').length === 2`)
	p.says("#verdict", "Some reads may be blocked")
	p.picture("shards")
}

// Older monitors never say which OSDs of a PG are missing objects.
func TestShardsWithoutAReport(t *testing.T) {
	f := model{osds: 6, pgs: 3}.frame(1000)
	states := []string{"active+clean", "active+recovery_wait+degraded", "active+remapped+backfill_wait"}
	for i, state := range states {
		pg := &f.PGs.PGs[i]
		pg.State, pg.K, pg.Shards = state, 2, []int{1, 2, 3}
	}
	p := newTab(t, 1280, 800)
	p.open(record(t, ui.About{}, f))
	p.search("1.0")
	p.says("#selection", `1\.0[^]*3 of 3 shards are complete`)
	p.search("1.1")
	p.says("#selection", `1\.1[^]*which are complete has not been reported`)
	p.search("1.2")
	p.says("#selection", `1\.2[^]*which are complete has not been reported`)
}

func TestSearchBeforeAPoolWasCreated(t *testing.T) {
	p := openScenario(t, `
cluster: {osds: 3, pg_num: 2}
workload: {writers: 1, think: 500ms}
steps: [{at: 3s, do: create, pool: newer, pg_num: 2, size: 3}]`, "t=6")
	p.settles(3, 4)
	p.search("nowhere")
	p.contains("#found", "no such object exists")
	p.rewind(1)
	p.search("elsewhere")
	p.says("#found", "the search is incomplete. Pool newer is newer than the moment that is shown")
}

func TestSearchWithInactivePGs(t *testing.T) {
	p := openScenario(t, `
cluster: {osds: 3, pg_num: 2}
workload: {writers: 1, think: 500ms}
steps: [{at: 500ms, do: stop, osd: [1, 2]}]`, "t=2")
	p.search("reg")
	p.says("#found", "the search is incomplete. Pool sim: ")
}

func TestAdviceAfterInjectedCorruption(t *testing.T) {
	p := openScenario(t, `
cluster: {osds: 3, pg_num: 2}
data: {objects: 4, size: 4KiB}
workload: {writers: 0, readers: 0}
steps:
  - {at: 1s, do: rot, osd: 1}
  - {at: 1500ms, do: scrub, deep: true, on: all pgs}
  - {at: 3s, do: repair, on: all pgs}`, "t=7")
	p.says("#verdict h1", "osd.1 has read corrupt data")
	p.picture("repaired")
	if got := p.text("#verdict"); !strings.Contains(got, "kill and start osd.1") || strings.Contains(got, "failing") {
		t.Errorf("the verdict is %q", got)
	}
}

func TestSearchInSeveralPools(t *testing.T) {
	p := openScenario(t, `
cluster: {osds: 3, pools: [{name: one, pg_num: 2}, {name: two, pg_num: 2}, {name: h1, pg_num: 1}]}
workload: {writers: 0, readers: 0}
steps:
  - {at: 100ms, do: put, pool: one, object: notes, value: a}
  - {at: 200ms, do: put, pool: two, object: notes, value: bb}`, "t=1")
	p.search("notes")
	p.says("#found", `2 places.*\s+pool one\s+pool two`)
	p.contains("#objects .exists", "1 B")
	p.picture("two-pools")
	p.click("#found button:last-child")
	p.contains("#objects .exists", "2 B")
	p.search("ote")
	p.says("#found", `2 places.*\s+pool one\s+pool two`)
	p.search("h1")
	p.says("#found", `2 places.*\s+host h1\s+pool h1`)
}

func TestBrowseWithBlockedPGs(t *testing.T) {
	p := openScenario(t, `
cluster: {osds: 5, pg_num: 8}
data: {objects: 40, size: 4KiB}
workload: {writers: 0, readers: 0}
steps: [{at: 500ms, do: stop, osd: [1, 2]}]`, "t=3")
	p.push("#browse")
	p.says("#objects .refusal", `The list is incomplete: PGs? 1\.\d.* blocked`)
	p.picture("blocked")
	named := regexp.MustCompile(`1\.\d`).FindAllString(p.text("#objects .refusal"), -1)
	if n := eval[int](p, `matching('#objects .rows li').length`); n < 3*(8-len(named)) || n >= 40 {
		t.Errorf("%d of 40 objects are listed, while the PGs %q are blocked", n, named)
	}
	if pages := p.text("#objects .pages"); pages != "" {
		t.Errorf("one page has all objects, but the list says %q", pages)
	}
}

// TestSearchOnALab looks for part of a name that is beyond the objects that one listing examines.
func TestSearchOnALab(t *testing.T) {
	testenv.Long(t, "stores thousands of objects")
	p := newTab(t, 1366, 768)
	l := startLab(t)
	pool := l.demoPool()
	const writers, objects = 20, 5200
	var all sync.WaitGroup
	for first := range writers {
		all.Go(func() {
			for i := first; i < objects; i += writers {
				if _, err := pool.WriteAt(t.Context(), fmt.Sprintf("x-%d-y", i), 0, []byte("x")); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	all.Wait()
	var last string
	for info, err := range pool.List(t.Context(), client.ListOptions{}) {
		if err != nil {
			t.Fatal(err)
		}
		last = info.Name
	}
	p.open(l.link())
	for _, prefix := range []string{"", "demo/"} {
		p.search(prefix + strings.Trim(last, "xy"))
		p.contains("#objects .rows", last)
		p.search("nowhere")
		p.contains("#found", "no such object exists")
		p.push("#browse")
		p.wait(`document.querySelector('#objects').hidden`)
	}
}

// fillsItsCard is a JavaScript expression that is true if the first OSD's cells use most of their room.
const fillsItsCard = `(svg => {
	const room = svg.getBoundingClientRect(), { width, height } = svg.viewBox.baseVal
	return width * height * svg.getScreenCTM().a ** 2 > 0.7 * room.width * room.height
})(document.querySelector('.osd svg'))`

// TestMapUsesItsRoom shows 128 PGs during a failure on a laptop, and then on a phone.
func TestMapUsesItsRoom(t *testing.T) {
	p := newTab(t, 1280, 800)
	p.open(record(t, ui.About{}, model{osds: 6, pgs: 128, down: []osdmap.OSDID{3}}.frame(1000)))
	for _, size := range [][2]int64{{1280, 800}, {1024, 1100}} {
		p.do(chromedp.EmulateViewport(size[0], size[1]))
		p.wait(fillsItsCard)
		p.wait(`document.querySelector('#log').offsetHeight > document.querySelector('aside').offsetHeight / 2`)
	}
	p.do(chromedp.EmulateViewport(390, 740))
	p.wait(inSight(`document.querySelector('[data-osd="0"]')`))
	p.push(`[data-osd="5"] .name`)
	p.wait(`document.querySelector('#selection.open') && ` + inSight(`document.querySelector('[data-osd="5"]')`))
}

// TestMapBesideTheObjectBox shows three pools with 128 PGs in all on a laptop.
func TestMapBesideTheObjectBox(t *testing.T) {
	p := openScenario(t, `
cluster: {osds: 6, hosts: 3, pg_num: 32}
workload: {writers: 1, objects: 4, think: 500ms}
steps:
  - {at: 100ms, do: create, pool: two, pg_num: 32, size: 3}
  - {at: 200ms, do: create, pool: three, pg_num: 64, size: 3}`, "t=4")
	p.settles(6, 128)
	p.push("#browse")
	p.wait(`!document.querySelector('#objects').hidden`)
	p.wait(fillsItsCard)
	p.picture("three-pools")
}
