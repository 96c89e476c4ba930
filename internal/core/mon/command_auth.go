package mon

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core/caps"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

var authCommands = map[string]command{
	"auth ls":            {query: authList, isPolled: true},
	"auth whoami":        {open: true, query: whoami, isPolled: true},
	"auth get":           {args: "name", change: authGet, secret: true, inDoubt: true},
	"auth get-or-create": {args: "name key mon osd no_key", change: authCreate, secret: true, inDoubt: true},
	"auth caps":          {args: "name mon osd", change: authCaps, inDoubt: true},
	"auth rotate":        {args: "name key", change: authRotate, secret: true, inDoubt: true},
	"auth rm":            {args: "name yes", change: authRemove, inDoubt: true},
	"auth trust":         {args: "name claims ttl", change: authTrust, inDoubt: true},
	"auth untrust":       {args: "name iss", change: authUntrust, inDoubt: true},
	poolKeysCommand:      {args: "pool force", query: poolKeys, answered: notePoolKeys},
	"osd enroll":         {args: "osd key", change: osdEnroll, inDoubt: true},
}

// errNoAuth is returned by auth commands if the cluster has no auth database.
var errNoAuth = errors.New("this cluster has no keys yet: every monitor needs the cluster key first; see zeph-mon new-keys --help")

// describe returns the entity's description for a command reply, omitting its key.
func (e *authEntity) describe(all leads) status.AuthEntity {
	d := status.AuthEntity{
		Entity: e.Name, Caps: map[string]string{}, HasKey: !e.Public.IsZero(), By: e.By,
		Changed: int64(all.dateOf(e.Changed)), LastUsed: int64(e.lastUse(all)),
	}
	for service, text := range map[caps.Service]string{caps.Mon: e.Mon, caps.OSD: e.OSD} {
		if text != "" {
			d.Caps[string(service)] = text
		}
	}
	for _, r := range e.Trust {
		rule := status.AuthRule{Claims: map[string]string{}, TTL: int64(r.TTL)}
		for _, c := range r.Claims {
			rule.Claims[c.Name] = c.Value
		}
		d.Trust = append(d.Trust, rule)
	}
	return d
}

func authList(v *view, _ args) (any, error) {
	if v.st.auth == nil {
		return nil, errNoAuth
	}
	r := &status.AuthList{Entities: []status.AuthEntity{}}
	for i := range v.st.auth.Entities {
		r.Entities = append(r.Entities, v.st.auth.Entities[i].describe(v.st.leads()))
	}
	return r, nil
}

// whoami returns the sender's identity, authentication method and caps.
func whoami(v *view, a args) (any, error) {
	st := v.st
	id := st.identify(a.from.entity, a.from.who)
	r := &status.Identity{Entity: a.from.name(), Proof: id.proof, Login: id.login, Caps: map[string]string{}, Auth: st.demands()}
	switch {
	case id.proof == proofNone && !st.demandsClients():
		r.Caps["mon"], r.Caps["osd"] = "allow rw", "allow rw"
	case id.proof != proofNone:
		r.Caps["mon"], r.Caps["osd"] = id.mon.String(), id.osd.String()
	}
	if id.until > 0 {
		left := time.Duration(id.until-min(id.until, st.auth.Time)) * ticketPeriod
		r.Until = int64(v.Now.Wall) + int64(left/time.Millisecond)
	}
	return r, nil
}

// demands returns which peers must authenticate: "all", "daemons" or "none".
func (s *State) demands() string {
	switch {
	case s.demandsClients():
		return "all"
	case s.demandsDaemons():
		return "daemons"
	}
	return "none"
}

// withKey adds an entity's key to a reply just before it is sent, because stored replies must not contain keys.
func (c *Core) withKey(answer []byte) []byte {
	var d status.AuthEntity
	if err := json.Unmarshal(answer, &d); err != nil || c.cfg.Auth == nil {
		return answer
	}
	d.Cluster = c.cfg.Auth.Cluster
	if e := c.st.auth.entity(d.Entity); e != nil {
		d.Key = e.Secret
	}
	return jsonOf(&d)
}

// entity returns the entity specified by the "name" argument.
func (a args) entity(d *draft) (authEntity, error) {
	name, err := a.required("name")
	if err != nil {
		return authEntity{}, err
	}
	if d.st.auth == nil {
		return authEntity{}, errNoAuth
	}
	if e := d.st.auth.entity(name); e != nil {
		return *e, nil
	}
	return authEntity{}, notFound("%s does not exist; zeph auth ls lists the entities", name)
}

// editEntity adds an entity change to the draft. Each entity can be changed at most once per draft.
func (d *draft) editEntity(a args, edit entityEdit) error {
	auth := d.authEdit()
	if slices.ContainsFunc(auth.Entities, func(e entityEdit) bool { return e.Entity.Name == edit.Entity.Name }) {
		return fmt.Errorf("%s is being changed by another command", edit.Entity.Name)
	}
	edit.Entity.By = a.from.signature(d.st)
	auth.Entities = append(auth.Entities[:len(auth.Entities):len(auth.Entities)], edit)
	return nil
}

// signature returns the sender's entity name, followed by the logged-in user, if any.
func (a *asker) signature(st *State) string {
	if id := st.identify(a.entity, a.who); id.login != "" {
		return a.name() + " (" + id.login + ")"
	}
	return a.name()
}

// authGet returns an entity together with its key. It is registered as a mutating command rather than a query so that
// the cluster log records who read the key.
func authGet(_ *view, d *draft, a args) (outcome, error) {
	e, err := a.entity(d)
	if err != nil {
		return outcome{}, err
	}
	return outcome{text: "the key of " + e.Name + " was read", value: e.describe(d.st.leads())}, nil
}

// authCreate creates an entity. If the entity already exists with the same caps, its existing key is kept.
func authCreate(_ *view, d *draft, a args) (outcome, error) {
	name, err := a.required("name")
	if err != nil {
		return outcome{}, err
	}
	if d.st.auth == nil {
		return outcome{}, errNoAuth
	}
	if !a.isTrue("no_key") {
		if _, err := a.required("key"); err != nil {
			return outcome{}, err
		}
	}
	e, err := newEntity(name, a.text("key"), a.text("mon"), a.text("osd"))
	if err != nil {
		return outcome{}, err
	}
	if a.isTrue("no_key") {
		e.Secret, e.Public = "", wire.PublicKey{}
	}
	old := d.st.auth.entity(name)
	if err := e.usableCaps(old); err != nil {
		return outcome{}, err
	}
	if old != nil {
		otherMonCaps := e.Mon != "" && e.Mon != old.Mon
		otherOSDCaps := e.OSD != "" && e.OSD != old.OSD
		if otherMonCaps || otherOSDCaps {
			return outcome{}, wire.Exists.Errorf("%s already exists with the caps mon %q, osd %q; change them with zeph auth caps", name, old.Mon, old.OSD)
		}
		if a.isTrue("no_key") && !old.Public.IsZero() {
			return outcome{}, wire.Exists.Errorf("%s already exists and has a key; omit --no-key, or choose another name", name)
		}
		return outcome{text: "the key of " + name + " was read", value: old.describe(d.st.leads())}, nil
	}
	text := fmt.Sprintf("%s was created with the caps mon %q, osd %q", name, e.Mon, e.OSD)
	return outcome{text: text, value: e.describe(d.st.leads())}, d.editEntity(a, entityEdit{Entity: e})
}

// authCaps replaces all caps of an entity, as in Ceph.
func authCaps(_ *view, d *draft, a args) (outcome, error) {
	e, err := a.entity(d)
	if err != nil {
		return outcome{}, err
	}
	before := fmt.Sprintf("mon %q, osd %q", e.Mon, e.OSD)
	e.Mon, e.OSD = a.text("mon"), a.text("osd")
	if err := e.usableCaps(nil); err != nil {
		return outcome{}, err
	}
	text := fmt.Sprintf("%s now has the caps mon %q, osd %q; previously %s", e.Name, e.Mon, e.OSD, before)
	return outcome{text: text}, d.editEntity(a, entityEdit{Entity: e})
}

func authRotate(_ *view, d *draft, a args) (outcome, error) {
	e, err := a.entity(d)
	if err != nil {
		return outcome{}, err
	}
	if e.Secret, err = a.required("key"); err != nil {
		return outcome{}, err
	}
	if e.Public, err = publicOf(e.Secret); err != nil {
		return outcome{}, err
	}
	text := e.Name + " has a new key; the old one is no longer accepted"
	return outcome{text: text, value: e.describe(d.st.leads())}, d.editEntity(a, entityEdit{Entity: e})
}

func authRemove(_ *view, d *draft, a args) (outcome, error) {
	e, err := a.entity(d)
	if err != nil {
		return outcome{}, err
	}
	if !a.isTrue("yes") {
		return outcome{}, fmt.Errorf("%s would no longer be able to authenticate; to confirm, add --yes", e.Name)
	}
	return outcome{text: e.Name + " was removed"}, d.editEntity(a, entityEdit{Entity: e, Remove: true})
}

// authTrust adds a login rule, which admits any token that contains all of the rule's claims. The claims must include
// the issuer, the audience, and at least one claim that identifies a person or role.
func authTrust(_ *view, d *draft, a args) (outcome, error) {
	e, err := a.entity(d)
	if err != nil {
		return outcome{}, err
	}
	rule := authRule{TTL: uint32(8 * time.Hour / time.Second)}
	if text := a.text("ttl"); text != "" {
		ttl, err := units.ParseDuration(text)
		if err != nil || ttl < time.Minute || ttl > ticketLife*ticketPeriod {
			return outcome{}, fmt.Errorf("ttl %q: expected a duration from 1m to 12h", text)
		}
		rule.TTL = uint32(ttl / time.Second)
	}
	for _, line := range strings.Split(strings.TrimSpace(a.text("claims")), "\n") {
		name, value, ok := strings.Cut(line, "=")
		if !ok || name == "" || value == "" || len(line) > 1<<10 {
			return outcome{}, fmt.Errorf("claim %q: expected one such as groups=writers", line)
		}
		if rule.claim(name) != "" {
			return outcome{}, fmt.Errorf("claim %s is given twice", name)
		}
		rule.Claims = append(rule.Claims, wire.Setting{Name: name, Value: value})
	}
	if slices.Contains(rule.Claims, emailOptOut) && rule.claim("email") == "" {
		return outcome{}, errors.New("email_verified=optional applies only to a rule with the claim email")
	}
	if rule.claim("iss") == "" || rule.claim("aud") == "" || len(rule.Claims) < 3 {
		return outcome{}, errors.New("expected the claims iss, aud and one more, such as groups=writers or sub=…; otherwise any user of the issuer could log in")
	}
	slices.SortStableFunc(rule.Claims, func(a, b wire.Setting) int { return strings.Compare(a.Name, b.Name) })
	// The new rule replaces any rule with the same claims. If both were kept, the TTL could never be shortened, because
	// the longest TTL wins when several rules match.
	others := slices.DeleteFunc(slices.Clone(e.Trust), func(r authRule) bool { return slices.Equal(r.Claims, rule.Claims) })
	same := func(r authRule) bool { return r.TTL == rule.TTL && slices.Equal(r.Claims, rule.Claims) }
	if len(others) == len(e.Trust)-1 && slices.ContainsFunc(e.Trust, same) {
		return outcome{text: e.Name + " already has this rule", unchanged: true}, nil
	}
	o := outcome{text: fmt.Sprintf("%s now accepts logins with %v", e.Name, rule)}
	if len(others) < len(e.Trust) {
		o.text += ", now for " + units.SecondsText(int64(rule.TTL))
	}
	if !rule.selects() {
		o.warning = "; but no claim selects a person or role, so every user of the application can log in"
	}
	e.Trust = append(others, rule)
	return o, d.editEntity(a, entityEdit{Entity: e})
}

// claim returns the value that the rule requires for the named claim, or "" if the rule has no such claim.
func (r *authRule) claim(name string) string {
	for _, c := range r.Claims {
		if c.Name == name {
			return c.Value
		}
	}
	return ""
}

// String formats the rule's claims for display.
func (r authRule) String() string {
	var words []string
	for _, c := range r.Claims {
		words = append(words, c.Name+"="+c.Value)
	}
	return strings.Join(words, " ")
}

// authUntrust removes the rules for one issuer, or all rules, and revokes the entity's current logins.
func authUntrust(_ *view, d *draft, a args) (outcome, error) {
	e, err := a.entity(d)
	if err != nil {
		return outcome{}, err
	}
	issuer := a.text("iss")
	kept := slices.DeleteFunc(slices.Clone(e.Trust), func(r authRule) bool { return issuer == "" || r.claim("iss") == issuer })
	if len(kept) == len(e.Trust) {
		return outcome{text: e.Name + " has no such rule", unchanged: true}, nil
	}
	text := fmt.Sprintf("%s: %s removed, and all logins revoked", e.Name, units.CountText(len(e.Trust)-len(kept), "rule"))
	e.Trust = kept
	return outcome{text: text}, d.editEntity(a, entityEdit{Entity: e, EndLogins: true})
}

// osdEnroll registers an OSD's public key. An existing key is replaced only if the OSD's store has been lost.
func osdEnroll(_ *view, d *draft, a args) (outcome, error) {
	id, ok := osdNumbered(a.text("osd"))
	if !ok {
		return outcome{}, fmt.Errorf("osd %q: expected an id such as 3 or osd.3", a.text("osd"))
	}
	if d.st.auth == nil {
		return outcome{}, errNoAuth
	}
	key, err := parsePublic(a.text("key"))
	if err != nil {
		return outcome{}, err
	}
	e := authEntity{Name: id.String(), Public: key, Mon: "profile " + caps.ProfileOSD, OSD: "allow *"}
	o, _ := d.m.OSD(id)
	switch old := d.st.auth.entity(e.Name); {
	case old == nil:
	case old.Public == key:
		return outcome{text: e.Name + " already has this key", unchanged: true}, nil
	case !old.Public.IsZero() && !hasLostKey(&o):
		if o.Up {
			return outcome{}, wire.NoAccess.Errorf("%s", d.idInUse(id))
		}
		return outcome{}, wire.NoAccess.Errorf("%v has a different key; if only its keyring is lost: zeph auth rm %[1]v --yes; %s",
			id, d.adviseReplace(id))
	}
	return outcome{text: e.Name + " has a new key"}, d.editEntity(a, entityEdit{Entity: e})
}

// hasLostKey reports whether an OSD's store, and therefore its key, has been declared lost or destroyed since the OSD
// was last up.
func hasLostKey(o *osdmap.OSD) bool { return !o.Up && (o.Destroyed || o.LostAt > o.UpFrom) }

// forgetKey removes the key of an OSD that is being destroyed or purged.
func (d *draft) forgetKey(a args, id osdmap.OSDID) error {
	e := d.st.auth.entity(id.String())
	if e == nil {
		return nil
	}
	return d.editEntity(a, entityEdit{Entity: *e, Remove: true})
}
