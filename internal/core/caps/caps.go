// Package caps implements capabilities, which specify what an entity may do on monitors and OSDs. They are written in
// Ceph's grammar:
//
//	caps  = grant {("," | ";") grant}
//	grant = "allow" ("*" | PERMS | "command" WORD) {match} | ["allow"] "profile" WORD
//	match = ("pool" | "namespace" | "object_prefix") ["="] WORD
//
// PERMS is any combination of the letters r, w and x. A WORD may be quoted. The match clauses may also come before
// PERMS, which is the order that older Ceph versions used.
//
//	mon 'allow r'
//	osd 'allow rw pool=app namespace=prod, allow r pool=shared'
package caps

import (
	"slices"
	"strings"
)

// Perm is a set of permissions.
type Perm uint8

// The permissions. On a monitor, Exec includes access to other entities' keys.
const (
	Read Perm = 1 << iota
	Write
	Exec
	All = Read | Write | Exec
)

// String returns the permissions as a subset of "rwx".
func (p Perm) String() string {
	var b strings.Builder
	for i, letter := range "rwx" {
		if p&(1<<i) != 0 {
			b.WriteRune(letter)
		}
	}
	return b.String()
}

// Service is the kind of daemon that caps are for. It determines which grants are valid.
type Service string

// Services that caps can apply to.
const (
	Mon Service = "mon"
	OSD Service = "osd"
)

// The profiles, which are predefined sets of permissions for daemons.
const (
	ProfileOSD       = "osd"           // what an OSD needs from the monitors
	ProfileBootstrap = "bootstrap-osd" // what a host needs to create OSDs
)

// Caps are the permissions of one entity for one service. The zero value permits nothing. Caps are immutable.
type Caps struct {
	grants []grant
}

type grant struct {
	all     bool // allow *
	perm    Perm
	command string // if set, the only command that the grant permits
	profile string // empty if the grant is not a profile

	pool      *string // nil means all pools
	namespace *string // nil means all namespaces; a trailing * matches any suffix
	prefix    *string // nil means all objects
}

// Admin returns the caps "allow *".
func Admin() *Caps { return &Caps{[]grant{{all: true, perm: All}}} }

// IsAdmin reports whether the caps permit everything.
func (c *Caps) IsAdmin() bool {
	for i := range c.grants {
		if g := &c.grants[i]; g.all && g.pool == nil && g.namespace == nil && g.prefix == nil {
			return true
		}
	}
	return false
}

// HasProfile reports whether the caps include the named profile.
func (c *Caps) HasProfile(name string) bool {
	for i := range c.grants {
		if name != "" && c.grants[i].profile == name {
			return true
		}
	}
	return false
}

// AllowsMon reports whether the caps permit p on a monitor. As in Ceph, permissions from several grants add up.
func (c *Caps) AllowsMon(p Perm) bool {
	var sum Perm
	for i := range c.grants {
		sum |= c.grants[i].perm
	}
	return sum&p == p
}

// AllowsCommand reports whether the caps contain an "allow command" grant for the named command.
func (c *Caps) AllowsCommand(name string) bool {
	for i := range c.grants {
		if g := &c.grants[i]; g.command != "" && g.command == name {
			return true
		}
	}
	return false
}

// Commands returns the names of the individually granted commands.
func (c *Caps) Commands() []string {
	var names []string
	for i := range c.grants {
		if name := c.grants[i].command; name != "" {
			names = append(names, name)
		}
	}
	return names
}

// Scope describes the objects that an OSD request accesses.
type Scope struct {
	Pool       string
	Namespace  string
	Object     string // the object's name; not used if Everything is set
	Namespaces bool   // the request accesses all namespaces in the pool
	Everything bool   // the request accesses all objects, as a listing does
}

// AllowsOSD reports whether a single grant permits p for the whole scope.
func (c *Caps) AllowsOSD(p Perm, s *Scope) bool {
	for i := range c.grants {
		if g := &c.grants[i]; g.perm&p == p && g.covers(s) {
			return true
		}
	}
	return false
}

// AllowsPool reports whether a grant permits p for a whole pool.
func (c *Caps) AllowsPool(p Perm, pool string) bool {
	return c.AllowsOSD(p, &Scope{Pool: pool, Namespaces: true, Everything: true})
}

// PrefersPool reports whether the caps have a grant that names pool and permits something that no grant permits on the
// pool named other.
func (c *Caps) PrefersPool(pool, other string) bool {
	return slices.ContainsFunc(c.grants, func(g grant) bool {
		return g.pool != nil && *g.pool == pool && !slices.ContainsFunc(c.grants, func(h grant) bool {
			return h.perm&g.perm == g.perm && (h.pool == nil || *h.pool == other) &&
				includes(h.namespace, g.namespace) && includes(h.prefix, g.prefix)
		})
	})
}

// WithPool returns a copy of the caps in which every grant for pool also applies to the pool named other.
func (c *Caps) WithPool(pool, other string) *Caps {
	all := slices.Clone(c.grants)
	for _, g := range c.grants {
		if g.pool != nil && *g.pool == pool {
			g.pool = &other
			all = append(all, g)
		}
	}
	return &Caps{all}
}

// includes reports whether condition, a grant's restriction such as its namespace, permits everything that the
// restriction other permits. That is the case if condition is nil (unrestricted) or equal to other.
func includes(condition, other *string) bool {
	return condition == nil || (other != nil && *condition == *other)
}

func (g *grant) covers(s *Scope) bool {
	switch {
	case g.pool != nil && *g.pool != s.Pool:
		return false
	case g.namespace != nil && !g.coversNamespace(s):
		return false
	case g.prefix != nil:
		return !s.Everything && strings.HasPrefix(s.Object, *g.prefix)
	}
	return true
}

func (g *grant) coversNamespace(s *Scope) bool {
	start, any := strings.CutSuffix(*g.namespace, "*")
	switch {
	case s.Namespaces:
		return any && start == ""
	case any:
		return strings.HasPrefix(s.Namespace, start)
	}
	return s.Namespace == *g.namespace
}

// String returns the caps in canonical form. Equal caps produce equal strings if their grants are in the same order.
func (c *Caps) String() string {
	texts := make([]string, len(c.grants))
	for i := range c.grants {
		texts[i] = c.grants[i].text()
	}
	return strings.Join(texts, ", ")
}

func (g *grant) text() string {
	var b strings.Builder
	switch {
	case g.profile != "":
		b.WriteString("profile " + g.profile)
	case g.all:
		b.WriteString("allow *")
	case g.command != "":
		b.WriteString("allow command " + quote(g.command))
	default:
		b.WriteString("allow " + g.perm.String())
	}
	for _, m := range []struct {
		name string
		word *string
	}{{"pool", g.pool}, {"namespace", g.namespace}, {"object_prefix", g.prefix}} {
		if m.word != nil {
			b.WriteString(" " + m.name + "=" + quote(*m.word))
		}
	}
	return b.String()
}

// quote quotes a word if that is necessary for Parse to read it back.
func quote(word string) string {
	if word != "" && !strings.ContainsFunc(word, isSpecial) {
		return word
	}
	if strings.Contains(word, `"`) {
		return "'" + word + "'" // Parse never accepts a word containing both kinds of quote
	}
	return `"` + word + `"`
}
