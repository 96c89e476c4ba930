package osd

import (
	"fmt"
	"strings"

	"zeph/internal/core"
	"zeph/internal/core/caps"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// ticket executes the script command "ticket", which sets a sender's ticket.
func (p *play) ticket(w []string) {
	if w[1] == "none" {
		delete(p.tickets, w[0])
		return
	}
	p.tickets[w[0]] = whoWith(p.t, wire.Claims{Entity: w[0], Version: uint64(p.number(w[1])), Until: uint32(p.number(w[2])), OSD: strings.Join(w[3:], " ")})
}

// whoWith returns a sender that has presented a ticket.
func whoWith(t interface{ Fatal(...any) }, claims wire.Claims) *core.Who {
	c, err := caps.Parse(caps.OSD, claims.OSD)
	if err != nil {
		t.Fatal(err)
	}
	return &core.Who{Who: wire.Who{Key: wire.PublicKey{1}, Claims: claims}, OSD: c}
}

// setAuth sets the authentication updates in beacon replies.
func (p *play) setAuth(w []string) {
	p.auth.Changed = nil
	for _, arg := range w {
		if entity, version, ok := strings.Cut(arg, ":"); ok {
			p.auth.Changed = append(p.auth.Changed, wire.AuthChanged{Entity: entity, Version: uint64(p.number(version))})
			continue
		}
		switch name, value, _ := strings.Cut(arg, "="); name {
		case "version":
			p.auth.Version = uint64(p.number(value))
		case "time":
			p.auth.Time = uint32(p.number(value))
		case "daemons":
			p.auth.Daemons = value != "no"
		case "clients":
			p.auth.Clients = value != "no"
		default:
			p.t.Fatalf("auth %q", arg)
		}
	}
}

// usageText describes the client activity that a beacon reports, or returns "" if there is none.
func usageText(b *wire.Beacon) string {
	var text strings.Builder
	for _, u := range b.Use {
		fmt.Fprintf(&text, "; %s: %d reads, %d writes in pool %v", strings.TrimSpace(u.Entity+" "+u.Login), u.Reads, u.Writes, osdmap.PoolID(u.Pool))
	}
	for _, r := range b.Refused {
		fmt.Fprintf(&text, "; refused %d times: %s", r.Count, strings.TrimSpace(r.Entity+" "+r.Reason))
	}
	if len(b.Unproven) > 0 {
		fmt.Fprintf(&text, "; without a key: %v", b.Unproven)
	}
	return text.String()
}
