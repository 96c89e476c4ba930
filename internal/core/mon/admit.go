package mon

import (
	"strings"

	"zeph/internal/core"
	"zeph/internal/core/caps"
	"zeph/internal/core/raftrecord"
	"zeph/internal/text/shell"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// admit returns an error if the sender is not authorized to make the request:
//
//	request                       allowed without a key                  with a key, requires
//	maps, queries                 unless clients must authenticate       mon r
//	commands that change state    unless clients must authenticate       mon w
//	auth, config set auth_…       never                                  mon x
//	auth pool-keys                never                                  mon r, and osd rw on the pool; see poolKeys
//	mon backup                    never                                  mon rwx
//	OSD requests                  unless daemons must authenticate       the identity of that OSD
//	ticket                        never                                  the entity's key, or a login
//
// A cap of the form `allow command "osd out"` grants a single command.
func (s *State) admit(a *asker, typ wire.Type, body any) *wire.Error {
	if s.auth == nil {
		return nil // no auth database, so everything is allowed; auth commands fail later with errNoAuth
	}
	id := s.identify(a.entity, a.who)
	var need caps.Perm
	var what string
	switch body := body.(type) {
	case *wire.TicketAsk:
		return nil // any peer with a key may request a ticket; the ticket handler does its own checks
	case *wire.Command:
		need, what = commandNeeds(body), body.Name
	case *wire.GetMaps, *wire.CutOff:
		need, what = caps.Read, typ.String()
	default:
		return s.admitOSD(a, &id, typ)
	}
	switch {
	case need == 0:
		return nil
	case id.ended:
		return loginEnded(wire.LogInAgain, a, &id)
	case id.proof == proofNone && need&caps.Exec != 0:
		err := wire.Denied.Errorf("%s: this requires a key, and %v has none", what, a.entity)
		err.Privileged = true
		return err
	case id.proof == proofNone && s.demandsClients():
		return s.wantsKey(a)
	case id.proof == proofNone || id.mon.AllowsMon(need) || profileAllows(id.mon, what, need):
		return nil
	case id.mon.AllowsCommand(what) && !isConfig(what, need):
		return nil
	case id.proof == proofUnknown:
		return s.unknownKey(a)
	}
	return wire.NoAccess.Errorf("%v may not use %q, which needs %q: its mon caps are %q", a.entity, what, "allow "+need.String(), id.mon.String())
}

// isConfig reports whether a command changes an auth_* setting. A cap that allows only the "config set" command does
// not permit such a change.
func isConfig(command string, need caps.Perm) bool {
	return strings.HasPrefix(command, "config ") && need == caps.Exec
}

func (s *State) admitOSD(a *asker, id *identity, typ wire.Type) *wire.Error {
	switch {
	case id.proof == proofNone && s.demandsDaemons():
		return s.wantsKey(a)
	case id.proof == proofNone, id.mon.IsAdmin(), id.mon.HasProfile(caps.ProfileOSD) && a.entity.Kind() == wire.OSD:
		return nil
	case id.proof == proofUnknown:
		return s.unknownKey(a)
	}
	return wire.NoAccess.Errorf("%v may not send %v: only an OSD with the mon caps %q may", a.entity, typ, "profile "+caps.ProfileOSD)
}

func (s *State) wantsKey(a *asker) *wire.Error {
	return wire.WantsKey(a.entity)
}

func loginEnded(code wire.Code, a *asker, id *identity) *wire.Error {
	return code.Errorf("the login of %s as %v has expired; log in again: zeph login %s",
		id.login, a.entity, shell.Quote(a.name()))
}

func (s *State) unknownKey(a *asker) *wire.Error {
	next := "zeph auth get " + shell.Quote(a.name()) + " prints the correct one"
	if a.entity.Kind() == wire.OSD {
		next = "to let it register a new one, run zeph auth rm " + shell.Quote(a.name()) + " --yes, remove the keyring file from its data directory, and restart it"
		if id, ok := a.entity.Number(wire.OSD); ok && s.m != nil {
			switch o, exists := s.m.OSD(osdmap.OSDID(id)); {
			case o.Destroyed:
				next = "its old disk has been given up, so start it with an empty data directory"
			case !exists && s.auth.entity(a.name()) == nil:
				next = "it is not in the map either: if it was removed, or is left from an earlier cluster, start it " +
					"with an empty data directory; otherwise remove only the keyring file there, and restart it"
			}
		}
	}
	if a.name() == "client.admin" { // there may be no other client that can read keys
		next = "a monitor's keyring can fetch the correct one"
	}
	err := wire.NoAccess.Errorf("%v has a key that the monitors do not know; %s", a.entity, next)
	err.UnknownKey = true
	return err
}

// commandNeeds returns the permissions that a command requires. Unknown commands require none and are rejected later.
func commandNeeds(cmd *wire.Command) caps.Perm {
	c, ok := commands[cmd.Name]
	name, _ := cmd.Arg("name")
	switch {
	case cmd.Name == tapCommand:
		return caps.Read | caps.Write | caps.Exec
	case cmd.Name == raftrecord.Command:
		return caps.Read
	case !ok || c.open:
		return 0
	case cmd.Name == "mon backup":
		return caps.All // a backup includes every key
	case c.query != nil:
		return caps.Read
	case strings.HasPrefix(cmd.Name, "auth "), cmd.Name == "osd enroll", strings.HasPrefix(cmd.Name, "config ") && strings.HasPrefix(name, "auth_"):
		return caps.Exec
	}
	return caps.Write
}

// profileAllows reports whether a profile in the caps permits a request: the OSD profile grants read access, and the
// bootstrap profile grants OSD creation.
func profileAllows(c *caps.Caps, what string, need caps.Perm) bool {
	if c.HasProfile(caps.ProfileOSD) && need == caps.Read {
		return true
	}
	return c.HasProfile(caps.ProfileBootstrap) && (what == wire.TypeGetMaps.String() || what == "osd new" || what == "osd enroll")
}

// isMonitor reports whether a request comes from another monitor. Once an auth database exists, the sender must
// authenticate with the cluster key. A monitor that holds the cluster key requires authentication even while its own
// state is still empty, because otherwise an unauthenticated peer could replicate arbitrary state to it.
func (c *Core) isMonitor(a *asker) bool {
	if a.entity.Kind() != wire.Mon {
		return false
	}
	if !c.wantsProvenMons() {
		return true
	}
	return a.who != nil && a.who.Claims.Entity == a.name() && a.who.Claims.Version == 0
}

func (c *Core) wantsProvenMons() bool {
	emptyWithKey := c.cfg.Auth != nil && c.st.version == 0
	return c.st.auth != nil || emptyWithKey
}

// demand emits a core.Demand whenever the set of peers that must authenticate changes, so that the runtime can enforce
// the new requirement.
func (c *Core) demand() {
	if c.cfg.Auth == nil || c.st.version == 0 {
		return // the cluster's auth settings are not known yet
	}
	d := core.Demand{Mons: c.st.auth != nil, OSDs: c.st.demandsDaemons(), Clients: c.st.demandsClients()}
	if c.demanded == nil || *c.demanded != d {
		c.demanded = &d
		c.emit(d)
	}
}
