package mon

import (
	"testing"

	"zeph/internal/core/mon/health"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// TestRecoveriesFromOneBackup checks that each kind of recovery keeps the log's id, and that its revocations outrank
// the tickets of the histories before it, although the clock goes back.
func TestRecoveriesFromOneBackup(t *testing.T) {
	const changes = 100_000_000 // in each lost history
	me := Mon{Name: "a", Store: osdmap.UUID{5}, Control: "tcp://h:1"}
	first := osdmap.New(osdmap.UUID{1}, 500).Next(500)
	first.Crush = firstCrush()
	founding := &entry{Time: 500, Create: &create{FSID: osdmap.UUID{1}}, Change: must(first.Encode()), Auth: &authEdit{}}
	backup := must(Machine().New().(*State).apply(founding.encode()))

	previous := backup
	fromOSDs := func() *Rebuilt { // they have followed the previous history
		r := &Rebuilt{Epoch: previous.Epoch(), Seen: previous.Epoch()}
		r.maps = osdHistory{base: previous.base, newest: previous.m, changes: previous.changes.slice()}
		return r
	}
	check := func(kind string, own any, r Recovery) {
		r.Mon = me
		next := must(Recover(own, &r)).(*State)
		if next.version <= previous.version+changes || next.LogID() != backup.LogID() || next.LogID() == 0 {
			t.Errorf("%s: version %d after %d, log %d", kind, next.version, previous.version, next.LogID())
		}
		previous = next
	}
	check("a backup", Machine().New(), Recovery{Time: 400, Backup: backup})
	check("the same backup", Machine().New(), Recovery{Time: 300, Backup: backup, OSDs: fromOSDs()})
	check("a survivor", previous, Recovery{Time: 200})
	check("only OSDs", Machine().New(), Recovery{Time: 100, OSDs: fromOSDs(), Auth: &Auth{}})
}

// TestRecoveredMutes checks that a recovery from the OSDs keeps only the mutes without an end. The end of the others is
// in the lost monitors' time, which a wrong clock may have put years ahead.
func TestRecoveredMutes(t *testing.T) {
	settings := &wire.AllSettings{Version: 1}
	for _, m := range []health.Mute{{Code: "OSD_DOWN"}, {Code: "OSD_FLAGS", Until: 1 << 50}} {
		e := muteEdit(&m)
		settings.Set = append(settings.Set, wire.SetFor{Who: e.Who, Name: e.Name, Value: e.Value})
	}
	s := Machine().New().(*State)
	s.useSettings(&Rebuilt{settings: settings}, false)
	if got := s.mutes(); len(got) != 1 || got[0].Code != "OSD_DOWN" {
		t.Errorf("the recovered mutes are %+v", got)
	}
}
