package page

import (
	"strings"
	"testing"

	"zeph/internal/view"
	"zeph/internal/web/ui"
)

func TestHotPGsAreShaded(t *testing.T) {
	m := model{osds: 6, pgs: 32}
	hot := m.frame(1000)
	hot.Hot = []view.HotPG{{PG: "1.7", Ops: 900, Heat: 3}, {PG: "1.0", Ops: 80, Heat: 1}}
	p := newTab(t, 1440, 900)
	p.open(record(t, ui.About{Name: "lab"}, hot))
	p.wait(`document.querySelectorAll('#racks .heat3').length === 3 && document.querySelectorAll('#racks .heat1').length === 3`)
	p.picture("hot")
	p.click("#legend .hot")
	p.wait(`document.querySelector('#selection h2').innerText.startsWith('PG 1.7')`)
	if got := p.text("#legend .hot"); !strings.HasPrefix(strings.TrimSpace(got), "2") {
		t.Errorf("the legend says %q", got)
	}
	p.open(record(t, ui.About{Name: "lab"}, hot, m.frame(5000)) + "#t=4")
	p.wait(`document.querySelector('#racks .cell') && !document.querySelector('.heat')`)
}
