package mon

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// In scripts, keys are derived from entity names, and monitors issue unsigned tickets.

// publicFor returns the public half of an entity's key.
func publicFor(name string) (k wire.PublicKey) {
	copy(k[:], "public "+name)
	return k
}

func keyFor(name string) string {
	public := publicFor(name)
	return base64.StdEncoding.EncodeToString(append(make([]byte, 32), public[:]...))
}

// authFor returns the monitors' keys.
func authFor() *Auth {
	return &Auth{
		Cluster: "CLUSTER", ID: []byte("cluster1"), Sign: func(c *wire.Claims) []byte { return wire.AppendBody(nil, c) },
		Derive: deriveFrom("cluster1"),
		First: []AuthEntity{
			{Name: "client.admin", Key: keyFor("client.admin"), Mon: "allow *", OSD: "allow *"},
			{Name: "client.bootstrap-osd", Key: keyFor("client.bootstrap-osd"), Mon: "profile bootstrap-osd"},
		},
	}
}

// deriveFrom returns a function that derives secrets from a cluster key. The secrets are short, to keep scripts
// readable.
func deriveFrom(clusterKey string) func(string) []byte {
	return func(purpose string) []byte {
		sum := sha256.Sum256([]byte(clusterKey + purpose))
		return sum[:3]
	}
}

// argument expands a command argument: @client.a stands for the key of client.a, and %osd.1 for the public half of
// osd.1's key. ^ is a newline.
func argument(text string) string {
	if name, ok := strings.CutPrefix(text, "@"); ok {
		return keyFor(name)
	}
	if name, ok := strings.CutPrefix(text, "%"); ok {
		return publicFor(name).String()
	}
	return strings.ReplaceAll(text, "^", "\n")
}

// authCommand executes one of the following authentication commands, and reports whether it recognized the verb:
//
//	ticket client.x [proof= via=]    request a ticket; login=NAME until=: pretend that a person has logged in as client.x
//	login client.x …                 log in with a token: see logIn; logins held|on: hold or release issuer responses
//	keys on                          entities authenticate from now on, unless proof=none; see method proof
//	served osd.1 client.x …          clients without a key that osd.1 has served
//	uses osd.1 client.x [reads= writes= login=]        what osd.1 reports about a client in its next beacon
//	refused osd.1 why= [who=client.x count=]           requests that it rejected
//	archived                         print the records that the first monitor has archived
//	forge mon.x [proof=]             mon.x forwards a command that client.admin never sent, and reports to the leader
//	derive b KEY                     b derives pool keys from this cluster key; none: its release has no pool keys
//	lag b                            b applies no entries until it is the leader
func (w *world) authCommand(verb string, plain []string, opts options) bool {
	switch verb {
	case "ticket":
		w.askTicket(plain[0], opts)
	case "login":
		w.logIn(plain, opts)
	case "logins":
		w.holdLogins = plain[0] == "held"
		w.events, w.heldLogins = append(w.events, w.heldLogins...), nil
	case "keys":
		w.keys = plain[0] == "on"
	case "served":
		w.osd(plain[0]).unproven = plain[1:]
	case "uses":
		o := w.osd(plain[0])
		o.uses = append(o.uses, wire.Use{Entity: plain[1], Login: opts["login"], Pool: 1, Reads: opts.number("reads", 0), Writes: opts.number("writes", 0)})
	case "refused":
		o := w.osd(plain[0])
		o.refused = append(o.refused, wire.Refusal{Entity: opts["who"], Reason: opts["why"], Count: opts.number("count", 1)})
	case "archived":
		for _, r := range w.archived {
			w.printf("%x %s", r.Head[:4], r.JSON)
		}
	case "stop":
		w.queueEvent(w.mons[plain[0]], core.Stop{})
	case "derive":
		keys := authFor()
		if keys.Derive = nil; plain[1] != "none" {
			keys.Derive = deriveFrom(plain[1])
		}
		w.mons[plain[0]].core.cfg.Auth = keys
	case "lag":
		w.mons[plain[0]].lags = true
	case "forge":
		w.forge(plain[0], opts)
	default:
		return false
	}
	return true
}

// proof returns the credential that a sender presents:
//
//	none          nothing
//	key           its own key; the default in a cluster with keys
//	key:osd.2     the key of another entity
//	cluster       a ticket that was signed with the cluster key
//	ticket        the last ticket that it got, and the key in it; ticket:client.a: another entity's ticket
func (w *world) proof(name, how string) *core.Who {
	kind, other, _ := strings.Cut(how, ":")
	who := new(core.Who)
	switch kind {
	case "":
		if !w.keys {
			return nil
		}
		who.Key = publicFor(name)
	case "none":
		return nil
	case "key":
		who.Key = publicFor(other)
		if other == "" {
			who.Key = publicFor(name)
		}
	case "cluster":
		who.Key = publicFor("new " + name)
		who.Claims = wire.Claims{Entity: name, Key: who.Key}
	case "ticket":
		who.Claims = w.tickets[cmp.Or(other, name)]
		who.Key = who.Claims.Key
	default:
		w.t.Fatalf("proof %q", how)
	}
	return who
}

// monProof returns the credential that a monitor presents to the others.
func (w *world) monProof(n *node) *core.Who {
	if n.core.cfg.Auth == nil {
		return nil
	}
	return w.proof("mon."+n.name, "cluster")
}

// askTicket requests a ticket, or simulates a user's login with a ticket fabricated by the script.
func (w *world) askTicket(name string, opts options) {
	entity, err := wire.ParseEntity(name)
	if err != nil {
		w.t.Fatal(err)
	}
	if opts["login"] != "" {
		key := publicFor("login " + name)
		w.tickets[name] = wire.Claims{
			Entity: name, Key: key, Version: w.mons[w.leader].state.(*State).auth.Version, Until: uint32(opts.number("until", 1000)), Login: opts["login"],
		}
		return
	}
	via := w.leader
	if v, ok := opts["via"]; ok {
		via = v
	}
	w.receive(w.mons[via], request{label: name}, core.Received{
		From: core.Peer{Entity: entity, GID: 7}, Class: wire.Control, Type: wire.TypeTicket, ID: uint64(w.next) + 1, Body: &wire.TicketAsk{},
		Who: w.proof(name, opts["proof"]),
	})
}

// forge sends the leader messages that only monitors may send.
func (w *world) forge(name string, opts options) {
	entity, err := wire.ParseEntity(name)
	if err != nil {
		w.t.Fatal(err)
	}
	admin := w.proof("client.admin", "cluster").Who
	cmd := &wire.Command{Name: "flag set", Args: []wire.Setting{{Name: "flag", Value: "noout"}}}
	for _, m := range []struct {
		typ  wire.Type
		body any
	}{
		{wire.TypeForward, &wire.Forward{Type: wire.TypeCommand, Body: wire.AppendBody(nil, cmd), Entity: "client.admin", GID: 7, ID: uint64(w.next) + 5000, Who: admin}},
		{wire.TypeFollow, &wire.Follow{Name: strings.TrimPrefix(name, "mon."), Epoch: 99}},
	} {
		w.receive(w.mons[w.leader], request{label: name + " " + m.typ.String()}, core.Received{
			From: core.Peer{Entity: entity, GID: 8}, Class: wire.Control, Type: m.typ, ID: uint64(w.next) + 1, Body: m.body, Who: w.proof(name, opts["proof"]),
		})
	}
}

func (w *world) ticketText(r *wire.TicketReply) string {
	if len(r.Ticket) == 0 {
		return "no ticket"
	}
	var c wire.Claims
	if err := wire.ParseBody(r.Ticket, &c, false); err != nil {
		w.t.Fatal(err)
	}
	w.tickets[c.Entity] = c
	text := fmt.Sprintf("ticket for %s: osd %q, version %d, until %d, now %d", c.Entity, c.OSD, c.Version, c.Until, r.Time)
	if c.Login != "" {
		text += ", login " + c.Login
	}
	if r.Daemons {
		text += ", daemons have keys"
	}
	return text
}

// newsText describes the auth updates in a beacon reply.
func newsText(n *wire.AuthNews) string {
	if n.Version == 0 {
		return ""
	}
	text := fmt.Sprintf(", auth %d at %d", n.Version, n.Time)
	if n.Daemons {
		text += ", daemons have keys"
	}
	if n.Clients {
		text += ", clients have keys"
	}
	for _, c := range n.Changed {
		text += fmt.Sprintf(", tickets of %s from before %d are over", c.Entity, c.Version)
	}
	return text
}
