package mon

import (
	"fmt"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// TestRecoveredKeys recovers three OSDs with a backup that has the key of osd.0, and an old key of osd.1.
func TestRecoveredKeys(t *testing.T) {
	t.Parallel()
	rebuild := func(withKeys bool) *Rebuilt {
		var sources []Source
		for id := range osdmap.OSDID(3) {
			k := kept(t, id, 1, 4, 0)
			if withKeys {
				k.Key = publicFor(id.String())
			}
			sources = append(sources, Source{Kept: k})
		}
		r, err := Rebuild(rebuiltFSID, sources)
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	keys := &authDB{Entities: []authEntity{
		{Name: "osd.0", Public: publicFor("osd.0"), Changed: 20},
		{Name: "osd.1", Public: wire.PublicKey{1}, Changed: 10},
	}}
	sameStores := &State{time: 50, auth: keys, m: rebuild(false).Map()}
	otherStores := &State{time: 50, auth: keys, m: osdmap.New(rebuiltFSID, 1)}
	for _, c := range []struct {
		name string
		plan Recovery
		own  *State
		want string
	}{
		{"keys are read", Recovery{Backup: sameStores, OSDs: rebuild(true)}, nil, "50 [osd.1 osd.2] [osd.1]"},
		{"a directory", Recovery{OSDs: rebuild(true)}, sameStores, "20 [osd.1 osd.2] [osd.1]"},
		{"no OSDs", Recovery{Backup: sameStores}, nil, "50 [] []"},
		{"unread keys of known stores", Recovery{Backup: sameStores, OSDs: rebuild(false)}, nil, "50 [] []"},
		{"unread keys of new stores", Recovery{Backup: otherStores, OSDs: rebuild(false)}, nil,
			"50 [osd.0 osd.1 osd.2] [osd.0 osd.1]"},
		{"no keys", Recovery{Backup: &State{}, OSDs: rebuild(true)}, sameStores, "none"},
	} {
		got := "none"
		if k := c.plan.Keys(c.own); k != nil {
			got = fmt.Sprintf("%d %v %v", k.Time, k.Unknown, k.Outdated)
		}
		if got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}
