package page

import (
	"regexp"
	"strings"
	"testing"

	"zeph/internal/sim/scenario"
)

// TestShardsAndDegradedRead opens the lesson on erasure coding at a moment when osd.1 and osd.2 are stopped and clients
// are served from the four remaining shards.
func TestShardsAndDegradedRead(t *testing.T) {
	server := serveSimulator(t)
	p := newTab(t, 1440, 900)
	p.open(server.URL + "#lesson=erasure-coding&t=19&pg=1.2")
	p.wait(`document.querySelector('.decoding')`)
	p.picture("degraded-read")
	for selector, want := range map[string]string{
		"#legend":        `shard\s+1\s+is data,\s+5p\s+is parity`,
		"#selection":     `(?s)4 of 6 shards are complete.*osd.[12] and osd.[12] are missing`,
		".decoding":      `^osd.\d decoded shards? [1-4]( and [1-4])? from shards? .*[56]p`,
		"[data-osd='0']": `\d data shards?, \d parity shards?`,
	} {
		if got := p.text(selector); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%s has %q, want %s", selector, got, want)
		}
	}
	if n := eval[int](p, `document.querySelectorAll('.osd .number').length`); n != 4*4 {
		t.Errorf("%d cells have a shard number, want those of 4 PGs on 4 OSDs", n)
	}
	if strings.Contains(p.text("body"), "osd.-1") {
		t.Error("a hole in an acting set is shown as an OSD")
	}
	p.checkAccessibility("the lesson")
}

// TestNewErasurePools adds two erasure pools to a cluster like a new lab, and checks that the shard numbers stay legible.
func TestNewErasurePools(t *testing.T) {
	server := serveSimulator(t, scenario.Lesson{Name: "lab", Look: []string{}, Text: `
cluster: {mons: 1, osds: 6, hosts: 3, racks: 2, pg_num: 32}
workload: {writers: 1, objects: 64}
`})
	p := newTab(t, 1366, 768)
	p.open(server.URL + "#lesson=lab&t=2")
	eval[any](p, `document.querySelector('#player [aria-label^=speed]').click()`)
	for _, pgs := range []int{48, 64} {
		p.wait(button("#tools", "Create pool"))
		eval[any](p, button("#tools", "Create pool")+".click()")
		p.says("dialog[open] select", `^Replicas\s+Erasure code 2\+1[^\n]*$`)
		eval[any](p, `{ const { code } = document.querySelector('dialog[open] form'); code.value = 0; code.dispatchEvent(new Event('change')) }`)
		p.picture("new-pool")
		eval[any](p, `document.querySelector('dialog[open] form').requestSubmit()`)
		p.settles(6, pgs)
	}
	p.wait(`document.querySelectorAll('.osd .number').length === 32 * 3`)
	p.picture("three-pools")
	const smallest = `Math.min(...matching('.osd .number').map(n => parseFloat(getComputedStyle(n).fontSize) * n.getScreenCTM().a))`
	if px := eval[float64](p, smallest); px < 10 {
		t.Errorf("shard numbers are %.1f px high", px)
	}
	p.act("#tools", "Add OSD", "^Added")
	p.says(".growth", "osd.6 joined, .* moved.* host h0 cannot use all of its weight")
	p.picture("grown")
}
