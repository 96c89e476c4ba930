package mon

import (
	"testing"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

func TestDescribe(t *testing.T) {
	const secret = "SECRET"
	change := func(osds map[osdmap.OSDID]osdmap.OSDChange, set osdmap.Flags) []byte {
		return must((&osdmap.Change{Base: 11, OSDs: osds, SetFlags: set}).Encode())
	}
	many := make(map[osdmap.OSDID]osdmap.OSDChange)
	for id := range osdmap.OSDID(1000) {
		many[id] = osdmap.OSDChange{Down: true}
	}
	lines, answers := []wire.LogLine{{Who: secret, Text: secret}}, []answer{{Text: secret, JSON: []byte(secret)}}
	for want, e := range map[string]entry{
		"epoch 12: osd.3 down": {Change: change(map[osdmap.OSDID]osdmap.OSDChange{3: {Down: true}}, 0), Lines: lines},
		"epoch 12: osd.1 down and out, pauserd set": {
			Change: change(map[osdmap.OSDID]osdmap.OSDChange{1: {Down: true, Weight: new(crush.Weight)}}, osdmap.FlagPauseRead),
		},
		"epoch 12: osd.0 down, osd.1 down, osd.2 down, osd.3 down, osd.4 down, osd.5 down, and 994 more": {Change: change(many, 0)},

		"mon.d removed":      {Mons: []monEdit{{Mon: Mon{Name: "d", Control: secret}, Remove: true}}},
		"settings":           {Config: []configEdit{{Who: secret, Name: secret, Value: secret}}, Answers: answers},
		"auth data":          {Auth: &authEdit{Entities: []entityEdit{{Entity: authEntity{Name: secret}}}}, Answers: answers},
		"cluster log":        {Records: [][]byte{[]byte(secret)}, Lines: lines},
		"reply to a command": {Answers: answers},
	} {
		if got := (machine{}).Describe(e.encode()); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
	if got := (machine{}).Describe([]byte(secret)); got != "unreadable command" {
		t.Errorf("%q", got)
	}
}
