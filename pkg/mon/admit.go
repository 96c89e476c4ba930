package mon

import (
	"strings"

	"zeph/pkg/caps"
	"zeph/pkg/core"
	"zeph/pkg/wire"
)

// admit returns an error if the sender of a request may not send it:
//
//	request                       a sender without a key may       a sender with a key needs
//	maps, queries                 unless clients must have keys    mon r
//	commands that change things   unless clients must have keys    mon w
//	auth, config set auth_…       never                            mon x
//	auth pool-keys                never                            mon r, and osd rw for the pool: see poolKeys
//	mon backup                    never                            mon rwx
//	requests of OSDs              unless daemons must have keys    to be that OSD
//	ticket                        never                            its entity's key, or a login
//
// Caps of the form allow command "osd out" permit single commands.
func (s *State) admit(a *asker, typ wire.Type, body any) *wire.Error {
	if s.auth == nil {
		return nil // commands about keys fail later, because there are none
	}
	id := s.identify(a.entity, a.who)
	var need caps.Perm
	var what string
	switch body := body.(type) {
	case *wire.TicketAsk:
		return nil // every peer with a key may ask; see ticket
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
		return wire.Denied.Errorf("%s: only a client with a key may do that; %v has none", what, a.entity)
	case id.proof == proofNone && s.demandsClients():
		return s.wantsKey(a)
	case id.proof == proofNone || id.mon.AllowsMon(need) || profileAllows(id.mon, what, need):
		return nil
	case id.mon.AllowsCommand(what) && !isConfig(what, need):
		return nil
	case id.proof == proofUnknown:
		return unknownKey(a)
	}
	return wire.NoAccess.Errorf("%v may not use %q, which needs %q: its mon caps are %q", a.entity, what, "allow "+need.String(), id.mon.String())
}

// isConfig reports whether a command changes a setting that demands keys. A grant for config set alone does not permit that.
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
		return unknownKey(a)
	}
	return wire.NoAccess.Errorf("%v may not send %v: only an osd with the mon caps %q may", a.entity, typ, "profile "+caps.ProfileOSD)
}

func (s *State) wantsKey(a *asker) *wire.Error {
	return wire.WantsKey(a.entity)
}

func loginEnded(code wire.Code, a *asker, id *identity) *wire.Error {
	return code.Errorf("the login of %s as %v has ended; log in again: zeph login %v", id.login, a.entity, a.entity)
}

func unknownKey(a *asker) *wire.Error {
	next := "zeph auth get " + a.name() + " prints the right one"
	if a.entity.Kind() == wire.OSD {
		next = "to let it register another one: zeph auth rm " + a.name() + " --yes, remove the file keyring from its folder, and start it again"
	}
	return wire.NoAccess.Errorf("%v has a key that the monitors do not know; %s", a.entity, next)
}

// commandNeeds returns the permissions that a command needs. Unknown commands need none: they are refused later.
func commandNeeds(cmd *wire.Command) caps.Perm {
	c, ok := commands[cmd.Name]
	name, _ := cmd.Arg("name")
	switch {
	case cmd.Name == tapCommand:
		return caps.Read | caps.Write | caps.Exec
	case !ok || c.open:
		return 0
	case cmd.Name == "mon backup":
		return caps.All // it contains everything
	case c.query != nil:
		return caps.Read
	case strings.HasPrefix(cmd.Name, "auth "), cmd.Name == "osd enroll", strings.HasPrefix(cmd.Name, "config ") && strings.HasPrefix(name, "auth_"):
		return caps.Exec
	}
	return caps.Write
}

// profileAllows reports whether a profile permits a request. An OSD may read, and a host may create OSDs.
func profileAllows(c *caps.Caps, what string, need caps.Perm) bool {
	if c.HasProfile(caps.ProfileOSD) && need == caps.Read {
		return true
	}
	return c.HasProfile(caps.ProfileBootstrap) && (what == wire.TypeGetMaps.String() || what == "osd new" || what == "osd enroll")
}

// isMonitor reports whether a request comes from another monitor. Only the cluster key proves that, as soon as there is an auth
// database. A monitor with a key demands the proof even while its state is empty, because the log could fill that with anything.
func (c *Core) isMonitor(a *asker) bool {
	if a.entity.Kind() != wire.Mon {
		return false
	}
	return !c.wantsProvenMons() || a.who != nil && a.who.Claims.Entity == a.name() && a.who.Claims.Version == 0
}

func (c *Core) wantsProvenMons() bool {
	return c.st.auth != nil || c.cfg.Auth != nil && c.st.version == 0
}

// demand tells the world which peers must prove who they are. It does nothing if that has not changed.
func (c *Core) demand() {
	if c.cfg.Auth == nil || c.st.version == 0 {
		return // an empty state does not show what the cluster demands
	}
	d := core.Demand{Mons: c.st.auth != nil, OSDs: c.st.demandsDaemons(), Clients: c.st.demandsClients()}
	if c.demanded == nil || *c.demanded != d {
		c.demanded = &d
		c.emit(d)
	}
}
