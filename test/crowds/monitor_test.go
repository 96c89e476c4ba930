package crowds

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"zeph/internal/core"
	"zeph/internal/core/mapsync"
	"zeph/internal/core/paged"
	"zeph/pkg/client"
	"zeph/pkg/wire"
)

// newLargeLab starts a cluster whose list of PGs takes more than one page of a reply.
func newLargeLab(t *testing.T, isEncrypted bool, mons string) *lab {
	l := newLab(t, isEncrypted, "--mons", mons, "--set", "global/mon_max_pg_per_osd=1000")
	for _, name := range []string{"half", "other"} {
		_, err := l.admin.CreatePool(t.Context(), name, client.PoolOptions{PGNum: 1024, Size: 1})
		check(t, err)
	}
	return l
}

// growHistory changes the map until the changes fill a reply.
func (l *lab) growHistory(t *testing.T) {
	if l.hasHistory {
		return
	}
	l.hasHistory = true
	// OSDs keep old maps only while a PG is not clean, which one with too many replicas never is.
	if out, err := l.command("zeph", "pool", "create", "undersized", "--size", "4", "--pg-num", "1", "--yes").CombinedOutput(); err != nil {
		t.Fatalf("zeph pool create: %v\n%s", err, out)
	}
	for i := range 150 { // each change repeats the whole CRUSH map
		_, err := l.admin.MonCommand(t.Context(), "crush rule create-replicated", client.Args{"name": fmt.Sprintf("r%063d", i)})
		check(t, err)
	}
}

func (l *lab) repeated(send core.Send, expect, each int) *wireCrowd {
	call := core.Call{Send: send, Expect: expect}
	return &wireCrowd{lab: l, clients: 100, each: each, request: func(int, int) core.Call { return call }}
}

func (l *lab) pings(to core.Dest, class wire.Class) *wireCrowd {
	return l.repeated(core.Send{To: to, Class: class, Type: wire.TypePing, Body: &wire.Ping{}, Full: true}, wire.FullPacket, 1000)
}

func (l *lab) mapRequests(to core.Dest, class wire.Class) *wireCrowd {
	c := l.repeated(core.Send{To: to, Class: class, Type: wire.TypeGetMaps, Body: &wire.GetMaps{After: 5}}, mapsync.MaxBytes, 24)
	c.least = mapsync.MaxBytes / 2
	return c
}

func (l *lab) commands(to core.Dest, cmd *wire.Command) *wireCrowd {
	return l.repeated(core.Send{To: to, Class: wire.Control, Type: wire.TypeCommand, Body: cmd}, paged.PageBytes, 16)
}

// isRejection reports whether a daemon has understood a request, and rejected it.
func isRejection(err error) bool {
	_, ok := errors.AsType[*wire.Error](err)
	return ok && !isTemporary(err)
}

// monitors returns the "leader" and a "follower".
func (l *lab) monitors(t *testing.T) map[string]core.Dest {
	var status struct{ Mons struct{ Leader string } }
	answer, err := l.admin.MonCommand(t.Context(), "status", nil)
	check(t, err)
	check(t, json.Unmarshal(answer.JSON, &status))
	mons := map[string]core.Dest{}
	for _, to := range l.admin.Cluster().Dests() {
		if to.Entity.String() == "mon."+status.Mons.Leader {
			mons["leader"] = to
		} else {
			mons["follower"] = to
		}
	}
	return mons
}

func monitorRows(t *testing.T, isEncrypted bool) {
	l := newLargeLab(t, isEncrypted, "3")
	l.growHistory(t)
	mons := l.monitors(t)
	for _, role := range []string{"leader", "follower"} {
		t.Run(role, func(t *testing.T) {
			l.monitorMessages(t, mons[role], []*daemon{l.daemon(mons[role].Entity.String()), l.daemon(mons["leader"].Entity.String())})
		})
	}
}

func (l *lab) monitorMessages(t *testing.T, to core.Dest, daemons []*daemon) {
	row := func(c *wireCrowd) func(*testing.T) {
		return func(t *testing.T) {
			endure(t, daemons, c, func() error {
				_, err := l.admin.MonCommand(context.Background(), "health", nil)
				return err
			})
		}
	}
	// large returns a crowd whose requests fill a frame, and are therefore rejected.
	large := func(typ wire.Type, body any) *wireCrowd {
		c := l.repeated(core.Send{To: to, Class: wire.Control, Type: typ, Body: body}, 0, 8)
		c.isExpected = isRejection
		return c
	}
	text := strings.Repeat("x", wire.MaxControlFrame-4096)
	cutOff := l.repeated(core.Send{To: to, Class: wire.Control, Type: wire.TypeCutOff, Body: &wire.CutOff{}}, 0, 100)
	cutOff.isExpected = isRejection
	eachMessage(t, l, to, map[wire.Type]func(*testing.T){
		wire.TypePing:    row(l.pings(to, wire.Control)),
		wire.TypeGetMaps: row(l.mapRequests(to, wire.Control)),
		wire.TypeCutOff:  row(cutOff),
		wire.TypeTicket:  row(large(wire.TypeTicket, &wire.TicketAsk{Token: text})),
		wire.TypeCommand: func(t *testing.T) {
			onePage := &wire.Command{Name: "pg ls", Args: []wire.Setting{{Name: "pool", Value: "half"}}}
			c := l.commands(to, onePage)
			c.least = paged.PageBytes / 2
			t.Run("one page", row(c))
			t.Run("many pages", row(l.commands(to, &wire.Command{Name: "pg dump"})))
			change := &wire.Command{Name: "crush set", Args: []wire.Setting{{Name: "map", Value: text}}}
			t.Run("large change", row(large(wire.TypeCommand, change)))
		},
	})
}
