package objecter

import (
	"errors"
	"testing"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// TestProofOfNewCluster gives a client of the monitors a and b the outcomes of its next map requests.
func TestProofOfNewCluster(t *testing.T) {
	const created = 1000
	whole := func(created osdmap.UnixMilli) core.Answered {
		empty := osdmap.New(fsid, created)
		c := empty.Next(created)
		firstChange(c)
		m, err := empty.Apply(c)
		if err != nil {
			t.Fatal(err)
		}
		encoded, err := m.Encode()
		if err != nil {
			t.Fatal(err)
		}
		return core.Answered{Body: &wire.GetMapsReply{Newest: 1, Epoch: 1, Size: uint64(len(encoded))}, Bulk: encoded}
	}
	otherHistory := core.Answered{Body: &wire.GetMapsReply{Newest: 2, Made: created + 1}}
	otherFSID := core.Answered{Err: errors.Join(core.ErrDown, wire.WrongCluster)}
	for _, c := range []struct {
		name     string
		outcomes []core.Answered
		isProof  bool
	}{
		{"a monitor rejects the creation time", []core.Answered{{Err: wire.WrongCluster.Errorf("created later")}}, true},
		{"an older release sends a new cluster's map", []core.Answered{otherHistory, whole(created + 1)}, true},
		{"recovered monitors send another history", []core.Answered{otherHistory, whole(created)}, false},
		{"recovered monitors have lost the epoch", []core.Answered{{Body: &wire.GetMapsReply{Lost: true}}}, false},
		{"every address leads to another fsid", []core.Answered{otherFSID, otherFSID}, true},
		{"one address leads to another fsid", []core.Answered{otherFSID, {Err: core.ErrDown}}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			mons := []core.Dest{{Peer: core.Peer{Entity: entity("mon.a")}}, {Peer: core.Peer{Entity: entity("mon.b")}}}
			o := New(Config{Mons: mons, NameCluster: true})
			var request core.Call
			var result error
			step := func(ev core.Event) {
				for _, e := range o.Step(core.Time{Mono: time.Second}, ev) {
					switch e := e.(type) {
					case core.Call:
						request = e
					case Done:
						result = e.Err
					}
				}
			}
			step(GetMap{Token: core.Token{N: 1}, AtLeast: 5})
			for i, outcome := range append([]core.Answered{whole(created)}, c.outcomes...) {
				outcome.Token = request.Token
				step(outcome)
				if i == 0 {
					step(core.Received{Body: &wire.MapHint{Epoch: 2}})
				}
			}
			if got := request.Body.(*wire.GetMaps).Created; got != created {
				t.Errorf("the last request names the creation time %d, want %d", got, created)
			}
			if errors.Is(result, ErrNewCluster) != c.isProof {
				t.Errorf("the pending operation: %v; want ErrNewCluster: %v", result, c.isProof)
			}
			step(GetMap{Token: core.Token{N: 2}})
			if errors.Is(result, ErrNewCluster) != c.isProof {
				t.Errorf("a later operation: %v; want ErrNewCluster: %v", result, c.isProof)
			}
		})
	}
}
