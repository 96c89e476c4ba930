package caps

import (
	"strings"
	"testing"
)

func TestAllowsOSD(t *testing.T) {
	t.Parallel()
	object := func(pool, ns, name string) *Scope { return &Scope{Pool: pool, Namespace: ns, Object: name} }
	list := func(pool, ns string) *Scope { return &Scope{Pool: pool, Namespace: ns, Everything: true} }
	all := func(pool string) *Scope { return &Scope{Pool: pool, Namespaces: true, Everything: true} }
	for _, c := range []struct {
		caps string
		perm Perm
		on   *Scope
		want bool
	}{
		{"", Read, object("app", "", "o"), false},
		{"allow *", All, all("app"), true},
		{"allow r", Read, object("app", "x", "o"), true},
		{"allow r", Write, object("app", "", "o"), false},
		{"allow r", Read | Write, object("app", "", "o"), false},
		{"allow rw pool=app", Read | Write, object("app", "x", "o"), true},
		{"allow rw pool=app", Read, object("app2", "", "o"), false},
		{"allow rw pool=app", Read, all("app"), true},
		// A single grant must cover the whole request; permissions from separate grants are not combined.
		{"allow r pool=app, allow w pool=app", Read | Write, object("app", "", "o"), false},
		{"allow r, allow rw pool=app", Write, object("app", "", "o"), true},
		{"allow rw namespace=prod", Write, object("app", "prod", "o"), true},
		{"allow rw namespace=prod", Write, object("app", "production", "o"), false},
		{"allow rw namespace=prod", Write, object("app", "", "o"), false},
		{`allow rw namespace=""`, Write, object("app", "", "o"), true},
		{`allow rw namespace=""`, Write, object("app", "x", "o"), false},
		{"allow rw namespace=prod*", Write, object("app", "production", "o"), true},
		{"allow r namespace=prod", Read, list("app", "prod"), true},
		{"allow r namespace=prod*", Read, all("app"), false},
		{"allow r namespace=*", Read, all("app"), true},
		{"allow r object_prefix=user/", Read, object("app", "", "user/x"), true},
		{"allow r object_prefix=user/", Read, object("app", "", "user"), false},
		{"allow r object_prefix=user/", Read, object("app", "", "userX"), false},
		{"allow r object_prefix=user/", Read, list("app", ""), false},
	} {
		got, err := Parse(OSD, c.caps)
		if err != nil {
			t.Errorf("%v", err)
		} else if allowed := got.AllowsOSD(c.perm, c.on); allowed != c.want {
			t.Errorf("%q: %v on %+v: %v, want %v", c.caps, c.perm, *c.on, allowed, c.want)
		}
	}
}

func TestAllowsMon(t *testing.T) {
	t.Parallel()
	c, err := Parse(Mon, `allow r; allow w, allow command "osd out", profile osd`)
	if err != nil {
		t.Fatal(err)
	}
	if !c.AllowsMon(Read|Write) || c.AllowsMon(Exec) || c.IsAdmin() || !Admin().AllowsMon(All) {
		t.Errorf("%v: wrong permissions", c)
	}
	if !c.AllowsCommand("osd out") || c.AllowsCommand("osd") || c.AllowsCommand("") {
		t.Errorf("%v: wrong commands", c)
	}
	if !c.HasProfile(ProfileOSD) || c.HasProfile(ProfileBootstrap) || c.HasProfile("") {
		t.Errorf("%v: wrong profiles", c)
	}
}

// TestForms checks that the cap syntax familiar to Ceph users is parsed, and how String renders each form.
func TestForms(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		service   Service
		from, out string
	}{
		{OSD, "allow rw pool app", "allow rw pool=app"},
		{OSD, "allow pool app rw", "allow rw pool=app"},
		{OSD, "allow wr namespace='' pool = \"my pool\"", `allow rw pool="my pool" namespace=""`},
		{OSD, "allow all;allow r", "allow *, allow r"},
		{OSD, " \n", ""},
		{OSD, `allow r object_prefix='say "hi"'`, `allow r object_prefix='say "hi"'`},
		{Mon, "allow profile osd", "profile osd"},
		{Mon, "allow command 'osd out'", `allow command "osd out"`},
	} {
		got, err := Parse(c.service, c.from)
		if err != nil || got.String() != c.out {
			t.Errorf("%q: got %q, %v; want %q", c.from, got, err, c.out)
		}
	}
}

func TestRefused(t *testing.T) {
	t.Parallel()
	for text, why := range map[string]string{
		"allow":                          "permissions are missing",
		"allow rz":                       "letters of rwx",
		"r":                              "starts with allow",
		"allow r pool=":                  "value is missing",
		"allow r pool=a pool=b":          "twice",
		"allow r pool=a x":               "comma",
		"allow r pool='a":                "not closed",
		"allow r,":                       "starts with allow",
		"allow r\x00":                    "control",
		"allow r pool='\x00'":            "control",
		"allow r pool=\xff":              "control",
		"allow rw tag cephfs data=*":     "no meaning here",
		"allow class-read":               "no meaning here",
		"profile rbd pool=x":             "no profiles here",
		"allow r network 10.0.0.0/8":     "no meaning here",
		strings.Repeat("allow r, ", 200): "at most 1024",
	} {
		if c, err := Parse(OSD, text); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%q: got %v, %v; want an error with %q", text, c, err, why)
		}
	}
	if _, err := Parse(Mon, "allow r pool=x"); err == nil || !strings.Contains(err.Error(), "only osd caps") {
		t.Errorf("mon caps with a pool: %v", err)
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{
		"allow *", "allow rw pool=app namespace=prod*, allow r object_prefix='a b'", `allow command "osd out"`, "profile bootstrap-osd",
	} {
		f.Add(seed, true)
		f.Add(seed, false)
	}
	f.Fuzz(func(t *testing.T, text string, mon bool) {
		service := OSD
		if mon {
			service = Mon
		}
		c, err := Parse(service, text)
		if err != nil {
			return
		}
		again, err := Parse(service, c.String())
		if err != nil || again.String() != c.String() {
			if len(c.String()) <= MaxText {
				t.Fatalf("%q became %q, which became %q, %v", text, c, again, err)
			}
		}
	})
}
