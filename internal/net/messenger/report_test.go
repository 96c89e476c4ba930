package messenger

import (
	"testing"

	"zeph/pkg/wire"
)

// A report that is queued while its messenger is closing is never sent, but its memory must still be freed.
func TestReportWhileClosing(t *testing.T) {
	m, err := New(Config{Entity: wire.Entity{'o', 's', 'd', '.', '1'}, GID: 7, Transport: noTransport{}})
	if err != nil {
		t.Fatal(err)
	}
	r := m.reporter(Peer{Entity: wire.Entity{'m', 'o', 'n', '.', 'a'}})
	if err := m.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	freed := 0
	r.push(outgoing{free: func() { freed++ }})
	if freed != 1 {
		t.Errorf("the report was freed %d times, want once", freed)
	}
}
