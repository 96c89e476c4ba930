package page

import (
	"testing"
)

// TestZones opens a lesson with zones, partitions a whole zone from its panel, and heals it.
func TestZones(t *testing.T) {
	server := serveSimulator(t)
	p := newTab(t, 1440, 900)
	p.open(server.URL + "#lesson=three-zones&t=2")
	p.wait(`document.querySelector('[data-bucket=z1]')?.textContent === 'zone z1'`)
	p.choose("zone z1")
	p.act(".faults", "Cut its links", "^Zone z1 is partitioned")
	p.wait(`document.querySelector('.partition')?.textContent.startsWith('zone z1 partitioned')`)
	p.act(".partition", "Heal partition", "zone z1 is healed")
	p.wait(`!document.querySelector('.partition')`)
}
