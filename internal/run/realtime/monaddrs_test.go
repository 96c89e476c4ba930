package realtime

import (
	"testing"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

func TestBulkAddrOfJoiningMonitor(t *testing.T) {
	b, err := wire.ParseEntity("mon.b")
	if err != nil {
		t.Fatal(err)
	}
	addrs := newMonAddrs(nil)
	expect := func(control, want string) {
		t.Helper()
		if got := findAddr(addrs.ofMember(b, control).Addrs, "", wire.Bulk); got != want {
			t.Errorf("the member at %s has the bulk address %q, want %q", control, got, want)
		}
	}
	expect("tcp://b:1", "")
	addrs.startChange(core.ChangeMembers{Member: core.Member{Name: "b", Addr: "tcp://b:1"}, BulkAddr: "tcp://b:2"})
	expect("tcp://b:1", "tcp://b:2")
	expect("tcp://elsewhere:1", "")
	addrs.startChange(core.ChangeMembers{Member: core.Member{Name: "b", Addr: "tcp://b:5"}, BulkAddr: "tcp://b:6"})
	expect("tcp://b:5", "tcp://b:6")
	expect("tcp://b:1", "")
}
