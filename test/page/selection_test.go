package page

import (
	"strings"
	"testing"
)

// TestPGIsExplainedByItsOwnCheck selects two PGs during an outage that blocks only one of them.
func TestPGIsExplainedByItsOwnCheck(t *testing.T) {
	server := serveSimulator(t)
	for pg, want := range map[string]string{
		"1.0": `a copy is missing[^]*missing replicas are recovered`,
		"2.0": `clients are blocked[^]*operations on these PGs block`,
	} {
		p := newTab(t, 1366, 768)
		p.open(server.URL + "#lesson=rack-loss&t=10&pg=" + pg)
		p.says(".clock", "^10.00 s$")
		p.says("#selection", want)
	}
}

// TestDeadOSDHasNoPGCount looks at an OSD that has died, but is not marked down yet, so the map still gives it PGs.
func TestDeadOSDHasNoPGCount(t *testing.T) {
	p := newTab(t, 1366, 768)
	p.open(serveSimulator(t).URL + "#lesson=rack-loss&t=4.5&osd=1")
	p.says("#selection h2", "dead, but the monitors have not noticed yet")
	p.says(`[data-osd="0"] .name`, `\d+ PGs`)
	if got := p.text("[data-osd='1'] .name"); strings.Contains(got, "PG") {
		t.Errorf("the card says %q", got)
	}
}
