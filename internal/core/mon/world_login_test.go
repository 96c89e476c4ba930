package mon

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"testing"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// logIn sends a request to log in as an entity. In a script, a token is the text of its claims, and is always valid:
//
//	login client.x iss=I aud=A sub=S groups=G,H     log in with these claims; via=b, proof= as for ticket
//	login client.x begin, login client.x device=D   start and continue a login on another device; D: who=… has approved
func (w *world) logIn(plain []string, opts options) {
	name := plain[0]
	entity, err := wire.ParseEntity(name)
	if err != nil {
		w.t.Fatal(err)
	}
	via, proof := w.mons[cmp.Or(opts["via"], w.leader)], cmp.Or(opts["proof"], "key:login "+name)
	ask := &wire.TicketAsk{Begin: len(plain) > 1, Device: opts["device"]}
	delete(opts, "via")
	delete(opts, "proof")
	if !ask.Begin && ask.Device == "" {
		for _, claim := range slices.Sorted(maps.Keys(opts)) {
			ask.Token += claim + "=" + opts[claim] + "\n"
		}
	}
	w.receive(via, request{label: name}, core.Received{
		From: core.Peer{Entity: entity, GID: 7}, Class: wire.Control, Type: wire.TypeTicket, ID: uint64(w.next) + 1, Body: ask, Who: w.proof(name, proof),
	})
}

// checkLogin handles a CheckLogin effect by acting as the issuer of the script's tokens.
func (w *world) checkLogin(n *node, e CheckLogin) {
	w.printf("%s checks a login, and trusts %v", n.name, e.Trusted)
	ev := LoginChecked{Token: e.Token}
	switch {
	case e.Ask.Begin:
		ev.Wait = &wire.TicketReply{URL: "https://issuer.test/activate", Code: "ABCD", Device: "D"}
	case e.Ask.Device != "":
		ev.Wait = &wire.TicketReply{Device: e.Ask.Device}
	case e.Ask.Token == "broken=yes\n":
		ev.Err = wire.NoAccess.Errorf("token: its signature is wrong")
	default:
		for line := range strings.Lines(e.Ask.Token) {
			claim, values, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "=")
			ev.Claims = append(ev.Claims, wire.Claim{Name: claim, Values: strings.Split(argument(values), ",")})
		}
	}
	if w.holdLogins {
		w.heldLogins = append(w.heldLogins, queued{n, ev})
		return
	}
	w.queueEvent(n, ev)
}

func TestPersonIsOnePrintableLine(t *testing.T) {
	t.Parallel()
	claims := func(pairs ...string) (all []wire.Claim) {
		for i := 0; i < len(pairs); i += 2 {
			all = append(all, wire.Claim{Name: pairs[i], Values: strings.Split(pairs[i+1], ",")})
		}
		return all
	}
	long := strings.Repeat("x", 300)
	for _, test := range []struct {
		claims []wire.Claim
		want   string
	}{
		{claims("sub", "00u1", "email", "alice@example.com"), "00u1 (alice@example.com)"},
		{claims("sub", "00u1", "email", "admin@example.com", "email_verified", "false", "preferred_username", "alice"), "00u1 (alice)"},
		{claims("sub", "alice", "email", "alice"), "alice"},
		{claims("sub", "arn:aws:iam::123456789012:role/backup"), "arn:aws:iam::123456789012:role/backup"},
		{claims("sub", "a\nb\x1b[31m\u202e\"'\\"), `a\nb\x1b[31m\u202e"'\\`},
		{claims("sub", "Zoë 猫"), "Zoë 猫"},
		{claims("sub", long), long[:253] + "…"},
		{claims("sub", strings.Repeat("\n", 300)), strings.Repeat(`\n`, 126) + "…"},
	} {
		if got := personIn(test.claims); got != test.want || len(got) > maxPerson {
			t.Errorf("%q: got %q, want %q", test.claims, got, test.want)
		}
	}
}
