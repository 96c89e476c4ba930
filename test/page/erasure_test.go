package page

import (
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"zeph/pkg/play"
)

// TestShardsAndDegradedRead opens the lesson on erasure coding at a moment when osd.1 and osd.2 are stopped and clients
// are served from the four remaining shards.
func TestShardsAndDegradedRead(t *testing.T) {
	server := httptest.NewServer(play.NewServer())
	defer server.Close()
	p := newTab(t, 1440, 900)
	p.open(server.URL + "#lesson=erasure-coding&t=19&pg=1.0")
	p.wait(`document.querySelector('.decoding')`)
	p.picture("degraded-read")
	for selector, want := range map[string]string{
		"#legend":        `shard\s+1\s+is data,\s+5p\s+is parity`,
		"#selection":     `(?s)4 of 6 shards are available.*osd.[12] and osd.[12] are missing`,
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
