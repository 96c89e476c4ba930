package mon

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// An erasure code profile is stored as a setting of the pseudo-daemon "profile.NAME".
const (
	profileKey    = "erasure_code_profile"
	profileTarget = "profile."

	defaultProfile = "default" // always exists
)

var profileCommands = map[string]command{
	"osd erasure-code-profile ls":  {query: profileList, isPolled: true},
	"osd erasure-code-profile get": {args: "name", query: profileGet, isPolled: true},
	"osd erasure-code-profile set": {args: "name profile force", change: profileSet},
	"osd erasure-code-profile rm":  {args: "name", change: profileRemove},
}

// newProfile returns a profile with Ceph's default values.
func newProfile(name string) status.ErasureProfile {
	return status.ErasureProfile{
		Name: name, K: 2, M: 2, Root: rootName, FailureDomain: "host", Plugin: "jerasure", Technique: "reed_sol_van",
	}
}

// profilesIn returns the profiles that the settings define and the default profile, sorted by name.
func profilesIn(config []configEdit, m *osdmap.Map) []status.ErasureProfile {
	var all []status.ErasureProfile
	for _, e := range config {
		var p status.ErasureProfile
		if e.Name == profileKey && json.Unmarshal([]byte(e.Value), &p) == nil {
			all = append(all, p)
		}
	}
	if !slices.ContainsFunc(all, func(p status.ErasureProfile) bool { return p.Name == defaultProfile }) {
		all = append(all, newProfile(defaultProfile))
	}
	for i := range all {
		all[i].Pools = []string{}
		for pool := range m.Pools() {
			if pool.Profile == all[i].Name {
				all[i].Pools = append(all[i].Pools, pool.Name)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b status.ErasureProfile) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

func profileNamed(config []configEdit, m *osdmap.Map, name string) (status.ErasureProfile, error) {
	for _, p := range profilesIn(config, m) {
		if p.Name == name {
			return p, nil
		}
	}
	return status.ErasureProfile{}, notFound("erasure code profile %q does not exist; "+
		"zeph osd erasure-code-profile ls lists the profiles", name)
}

// profile looks up a profile, including the draft's changes.
func (d *draft) profile(name string) (status.ErasureProfile, error) {
	return profileNamed(d.st.editConfig(d.config), d.m, name)
}

func profileList(v *view, _ args) (any, error) {
	return &status.ErasureProfiles{Profiles: profilesIn(v.st.config, v.Map)}, nil
}

func profileGet(v *view, a args) (any, error) {
	name, err := a.required("name")
	if err != nil {
		return nil, err
	}
	p, err := profileNamed(v.st.config, v.Map, name)
	return &status.ErasureProfiles{Profiles: []status.ErasureProfile{p}}, err
}

func profileSet(_ *view, d *draft, a args) (outcome, error) {
	name, err := a.required("name")
	if err != nil {
		return outcome{}, err
	}
	p, err := parseProfile(name, strings.Fields(a.text("profile")))
	if err != nil {
		return outcome{}, err
	}
	if _, ok := d.m.Crush().TypeNamed(p.FailureDomain); !ok {
		return outcome{}, notFound("crush-failure-domain %q: the CRUSH map has no such bucket type", p.FailureDomain)
	}
	text := fmt.Sprintf("erasure code profile %s has %s", name, describeProfile(&p))
	value := string(jsonOf(&p))
	if old, err := d.profile(name); err == nil {
		pools := old.Pools
		old.Pools = nil
		switch {
		case string(jsonOf(&old)) == value:
			return outcome{text: text + " already", unchanged: true}, nil
		case len(pools) > 0 && (old.K != p.K || old.M != p.M):
			return outcome{}, fmt.Errorf("profile %s is in use by pool %s, whose k and m cannot change; "+
				"define a profile with another name", name, pools[0])
		case !a.isTrue("force"):
			return outcome{}, fmt.Errorf("profile %s already exists with %s; to replace it, add --force, "+
				"which does not change existing pools or rules", name, describeProfile(&old))
		}
	}
	d.store(profileTarget+name, profileKey, value)
	return outcome{text: text}, nil
}

func describeProfile(p *status.ErasureProfile) string {
	text := fmt.Sprintf("k=%d m=%d crush-failure-domain=%s crush-root=%s", p.K, p.M, p.FailureDomain, p.Root)
	if p.DeviceClass != "" {
		text += " crush-device-class=" + p.DeviceClass
	}
	return text
}

func profileRemove(_ *view, d *draft, a args) (outcome, error) {
	name, err := a.required("name")
	if err != nil {
		return outcome{}, err
	}
	p, err := d.profile(name)
	switch {
	case err != nil:
		return outcome{}, err
	case name == defaultProfile:
		return outcome{}, fmt.Errorf("profile %s always exists; to change it, set it with --force", name)
	case len(p.Pools) > 0:
		return outcome{}, fmt.Errorf("profile %s is in use by pool %s", name, p.Pools[0])
	}
	d.store(profileTarget+name, profileKey, "")
	return outcome{text: "erasure code profile " + name + " was removed"}, nil
}

// parseProfile parses a profile's KEY=VALUE words.
func parseProfile(name string, words []string) (status.ErasureProfile, error) {
	p := newProfile(name)
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."
	if len(name) > 128 || strings.Trim(name, allowed) != "" || name[0] == '-' {
		return p, fmt.Errorf("profile name %q: expected at most 128 letters, digits, dashes, underscores and dots", name)
	}
	seen := make(map[string]bool)
	for _, word := range words {
		key, value, ok := strings.Cut(word, "=")
		switch {
		case !ok || (value == "" && key != "crush-device-class"):
			return p, fmt.Errorf("%q: expected KEY=VALUE, such as k=4", word)
		case seen[key]:
			return p, fmt.Errorf("%s is given twice", key)
		}
		seen[key] = true
		if err := setProfileKey(&p, key, value); err != nil {
			return p, fmt.Errorf("%s: %w", word, err)
		}
	}
	if p.K < osdmap.MinDataShards || p.M < 1 || p.K+p.M > osdmap.MaxShards {
		return p, fmt.Errorf("k=%d m=%d: k must be at least %d, m at least 1, and k+m at most %d",
			p.K, p.M, osdmap.MinDataShards, osdmap.MaxShards)
	}
	return p, nil
}

func setProfileKey(p *status.ErasureProfile, key, value string) error {
	oneOf := func(supported ...string) error {
		if slices.Contains(supported, value) {
			return nil
		}
		return fmt.Errorf("not supported, because every pool uses one Reed-Solomon code; expected %s",
			strings.Join(supported, ", "))
	}
	switch key {
	case "k", "m":
		n, err := strconv.ParseUint(value, 10, 16)
		if err != nil {
			return fmt.Errorf("expected a whole number below %d", osdmap.MaxShards)
		}
		*map[string]*uint32{"k": &p.K, "m": &p.M}[key] = uint32(n)
	case "crush-root":
		p.Root = value
	case "crush-failure-domain":
		p.FailureDomain = value
	case "crush-device-class":
		p.DeviceClass = value
	case "plugin":
		p.Plugin = value
		return oneOf("jerasure", "isa")
	case "technique":
		p.Technique = value
		return oneOf("reed_sol_van", "reed_sol_r6_op", "cauchy", "cauchy_orig", "cauchy_good")
	case "w":
		return oneOf("8")
	case "jerasure-per-chunk-alignment":
		return oneOf("false")
	case "stripe_unit":
		if n, err := units.ParseSize(value); err != nil || n != osdmap.StripeUnit {
			return fmt.Errorf("the stripe unit is always %d bytes", osdmap.StripeUnit)
		}
	default:
		return fmt.Errorf("unknown key; expected k, m, crush-failure-domain, crush-root, crush-device-class, " +
			"plugin, technique or stripe_unit")
	}
	return nil
}
