package mon

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// CheckLogin is an effect that verifies a token with its issuer, or starts or polls a device login. The result arrives
// as LoginChecked. Monitors emit it only if Config.Logins is set.
type CheckLogin struct {
	Token   core.Token
	Ask     *wire.TicketAsk
	Trusted []Trusted
}

// Trusted identifies acceptable tokens by issuer and audience.
type Trusted struct{ Issuer, Audience string }

// LoginChecked is the result of CheckLogin.
type LoginChecked struct {
	Token  core.Token
	Claims []wire.Claim      // the token's claims
	Wait   *wire.TicketReply // set instead of Claims if the user must act first
	Err    *wire.Error       // nil if Claims or Wait is set
}

const (
	maxLogins = 64  // maximum number of concurrent login checks
	maxPerson = 256 // maximum length of a person's or role's name, in bytes
)

// isLogin reports whether a ticket request is part of a login rather than authenticated by the entity's key.
func isLogin(ask *wire.TicketAsk) bool { return ask.Token != "" || ask.Begin || ask.Device != "" }

// login logs a user or role in as an entity. The token is verified on the leader, because a follower may not have the
// latest login rules. Verification runs asynchronously, outside the core, so a slow token issuer does not block other
// requests.
func (l *leader) login(a asker, ask *wire.TicketAsk) {
	st := l.c.st
	switch {
	case a.who == nil || a.who.Key.IsZero():
		l.refused(&a, wire.Denied.Errorf("login: %v did not present a key", a.entity))
		return
	case !l.c.cfg.Logins:
		l.c.fail(a, wire.NoHandler.Errorf("login: %v cannot check tokens", l.c.entity))
		return
	case len(l.c.logins) >= maxLogins:
		l.c.fail(a, wire.Busy.Errorf("login: %d other logins are already in progress", maxLogins))
		return
	}
	var trusted []Trusted
	if e := st.auth.entity(a.name()); e != nil {
		for _, r := range e.Trust {
			if t := (Trusted{r.claim("iss"), r.claim("aud")}); !slices.Contains(trusted, t) {
				trusted = append(trusted, t)
			}
		}
	}
	if len(trusted) == 0 {
		l.refused(&a, wire.NoAccess.Errorf("logins as %v are not allowed; allow them with zeph auth trust", a.entity))
		return
	}
	t := l.c.newToken()
	l.c.logins[t.N] = func(ev LoginChecked) { l.loginChecked(a, ev) }
	l.c.emit(CheckLogin{t, ask, trusted})
}

func (l *leader) loginChecked(a asker, ev LoginChecked) {
	switch {
	case l.c.lead != l:
		l.c.fail(a, l.c.noLeader())
	case ev.Err != nil && ev.Err.Code == wire.NoAccess:
		l.refused(&a, ev.Err)
	case ev.Err != nil:
		l.c.fail(a, ev.Err)
	case ev.Wait != nil:
		l.c.reply(a, ev.Wait, nil)
	default:
		l.enqueue(&login{a, ev.Claims}, urgent)
	}
}

// login is an intent for a login whose token has been verified. The ticket is issued once the login is recorded in the
// cluster log.
type login struct {
	asker
	claims []wire.Claim
}

func (*login) absorb(*leader, intent) bool          { return false }
func (in *login) cancel(l *leader, err *wire.Error) { l.c.fail(in.asker, err) }

func (in *login) plan(l *leader, d *draft) verdict {
	if d.auth != nil && slices.ContainsFunc(d.auth.Entities, func(e entityEdit) bool { return e.Entity.Name == in.name() }) {
		return later
	}
	db, person := d.st.auth, personIn(in.claims)
	e := db.entity(in.name())
	ttl, why := e.loginTTL(in.claims)
	if ttl == 0 {
		l.refused(&in.asker, wire.NoAccess.Errorf("%s may not log in as %v: %s; zeph auth ls shows the rules",
			person, in.entity, why))
		return done
	}
	// Add one period, because the current ticket period may be almost over and must not count toward the TTL.
	until := db.Time + min(1+uint32(time.Duration(ttl)*time.Second/ticketPeriod), ticketLife)
	claims := &wire.Claims{Entity: in.name(), Key: in.who.Key, OSD: e.osd.String(), Version: db.Version, Until: until, Login: person}
	l.audit.noteUsed(l.c.st, l.date(), in.name())
	line := d.st.auditLine(&in.asker, "logged in with a token from "+strings.Join(valuesOf(in.claims, "iss"), ""))
	line.Proof, line.Login = proofLogin, person
	d.lines = append(d.lines[:len(d.lines):len(d.lines)], line)
	reply := &wire.TicketReply{Ticket: l.c.cfg.Auth.Sign(claims), Time: db.Time, Daemons: d.st.demandsDaemons()}
	d.onCommit = append(d.onCommit, func(osdmap.Epoch) { l.c.reply(in.asker, reply, nil) })
	return planned
}

// valuesOf returns the values of a claim.
func valuesOf(claims []wire.Claim, name string) []string {
	for i := range claims {
		if claims[i].Name == name {
			return claims[i].Values
		}
	}
	return nil
}

// personIn returns the name of the token's user or role, as shown in tickets and the cluster log: the "sub" claim,
// followed in parentheses by the email address or user name, which is easier for people to recognize.
func personIn(claims []wire.Claim) string {
	name := strings.Join(valuesOf(claims, "sub"), " ")
	known := valuesOf(claims, "email")
	if len(known) == 0 || unverified(claims, "email") != "" {
		known = valuesOf(claims, "preferred_username")
	}
	if len(known) > 0 && known[0] != name {
		name += " (" + known[0] + ")"
	}
	return escaped(name, maxPerson)
}

// escaped escapes unprintable characters in text and truncates the result to the byte limit given by most.
func escaped(text string, most int) string {
	const cut = "…"
	var b strings.Builder
	for _, r := range text {
		q := strconv.QuoteRune(r)
		q = q[1 : len(q)-1]
		if r == '\'' {
			q = "'"
		}
		if b.Len()+len(q) > most-len(cut) {
			return b.String() + cut
		}
		b.WriteString(q)
	}
	return b.String()
}
