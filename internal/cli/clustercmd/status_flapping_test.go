package clustercmd

import (
	"strings"
	"testing"

	"zeph/pkg/status"
)

func TestFlappingNoteNamesWorstOSD(t *testing.T) {
	notes := flappingNotes([]status.Flapping{{OSD: 1, Downs: 3, Seconds: 20}, {OSD: 4, Downs: 8, Seconds: 50}})
	const want = "osd.4 was marked down 8 times in the last 50 s (also flapping: osd.1);"
	if len(notes) != 1 || !strings.HasPrefix(notes[0], want) {
		t.Errorf("%q", notes)
	}
}
