package page

import (
	"strings"
	"testing"

	"zeph/internal/web/ui"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// TestPGIsExplainedByItsOwnCheck selects two PGs during an outage that blocks only one of them.
func TestPGIsExplainedByItsOwnCheck(t *testing.T) {
	server := serveSimulator(t)
	for pg, want := range map[string]string{
		"1.0": `a copy is missing[^]*missing replicas are recovered`,
		"2.3": `clients are blocked[^]*operations on these PGs block`,
	} {
		p := newTab(t, 1366, 768)
		p.open(server.URL + "#lesson=rack-loss&t=10&pg=" + pg)
		p.says(".clock", "^10.00 s$")
		p.says("#selection", want)
	}
}

// TestUnlistedPGIsExplained selects a PG with unfound objects that the health check's details do not name.
func TestUnlistedPGIsExplained(t *testing.T) {
	frame := model{osds: 6, pgs: 32}.frame(1000)
	frame.PGs.PGs[0].State = "active+recovering+degraded+recovery_unfound"
	frame.Status.Health.Checks = []status.Check{{
		Code: "OBJECT_UNFOUND", Severity: status.Err, Summary: "objects are unfound",
		Why: "no OSD has the newest version", Detail: []string{}, Next: []string{},
	}}
	p := newTab(t, 1366, 768)
	p.open(record(t, ui.About{}, frame) + "#t=1&pg=1.0")
	p.says("#selection", `PG 1.0[^]*has the newest version`)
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

func TestSlowOSDIsMarked(t *testing.T) {
	frame := model{osds: 6, pgs: 32}.frame(1000)
	frame.Status.Health.Checks = []status.Check{{
		Code: "OSD_SLOW_PING_TIME_BACK", Severity: status.Warn, Summary: "pings are slow", Detail: []string{},
		Next: []string{}, SlowPings: &status.SlowPings{OSDs: []osdmap.OSDID{2}, BlocksReads: true},
	}}
	p := newTab(t, 1366, 768)
	p.open(record(t, ui.About{}, frame))
	p.says(`[data-osd="2"] .tag`, "slow network")
	if n := eval[int](p, `document.querySelectorAll('.osd.slow').length`); n != 1 {
		t.Errorf("%d OSDs are marked", n)
	}
}
