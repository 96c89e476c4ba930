package mon

import (
	"fmt"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// logDroppedScrubs tells the operator about the scrubs that a beacon shows to have been cut short (protocol 12.3).
func (l *leader) logDroppedScrubs(b *wire.Beacon) {
	var lines []wire.LogLine
	for i := range b.PGs {
		pg := osdmap.PGID(b.PGs[i].PG)
		before := l.soft.PGs[pg]
		if before == nil {
			continue
		}
		if verb := before.DroppedScrub(&b.PGs[i]); verb != "" {
			text := fmt.Sprintf("the %s of pg %v was dropped before it finished; "+
				"if you had requested it, repeat: zeph pg %[1]s %[2]v", verb, pg)
			lines = append(lines, wire.LogLine{Level: "warn", Who: b.OSD.String(), Channel: "cluster", Text: text})
		}
	}
	if len(lines) > 0 {
		l.enqueue(&logMessages{lines}, gathered)
	}
}
