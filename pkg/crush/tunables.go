package crush

// Tunables determine how many times the mapper retries, and where it continues after a failure. Ceph introduced new
// values over the years to reduce data movement, and a map keeps the values that it was created with. See "Tunables" in
// Ceph's CRUSH documentation.
type Tunables struct {
	LocalTries         int // retries within a bucket after a collision; 0 since bobtail
	LocalFallbackTries int // retries within a bucket by permutation; 0 since bobtail
	TotalTries         int // retries of a whole descent; the first attempt is not counted
	// DescendOnce, if nonzero, makes chooseleaf restart from the top when the device search below a bucket fails,
	// instead of retrying within that bucket.
	DescendOnce int
	VaryR       int // chooseleaf: the draws below a bucket depend on the outer attempt
	Stable      int // chooseleaf: the draws below a bucket do not depend on the position
	StrawCalc   int // straw calculation version; see strawLengths
	AllowedAlgs int // bit set of the Algs that new buckets may have; informational only
}

// profiles are the named sets of tunables.
var profiles = []struct {
	name     string
	tunables Tunables
}{
	{"argonaut", Tunables{2, 5, 19, 0, 0, 0, 0, 22}}, // also "legacy"
	{"bobtail", Tunables{0, 0, 50, 1, 0, 0, 0, 22}},
	{"firefly", Tunables{0, 0, 50, 1, 1, 0, 0, 22}},
	{"hammer", Tunables{0, 0, 50, 1, 1, 0, 1, 54}},
	{"jewel", Tunables{0, 0, 50, 1, 1, 1, 1, 54}}, // also "optimal" and "default"
}

// LegacyTunables returns Ceph's argonaut profile, which applies to a text map that sets no tunables.
func LegacyTunables() Tunables { return profiles[0].tunables }

// DefaultTunables returns the tunables for new maps: Ceph's jewel profile.
func DefaultTunables() Tunables { return profiles[len(profiles)-1].tunables }

// TunablesProfile looks up a set of tunables by the name of the Ceph release that introduced it.
func TunablesProfile(name string) (Tunables, bool) {
	switch name {
	case "legacy":
		return LegacyTunables(), true
	case "optimal", "default":
		return DefaultTunables(), true
	}
	for _, p := range profiles {
		if p.name == name {
			return p.tunables, true
		}
	}
	return Tunables{}, false
}

// Profile returns the name of the profile with the same tunables, or "custom". It ignores the allowed algorithms.
func (t Tunables) Profile() string {
	t.AllowedAlgs = 0
	for _, p := range profiles {
		p.tunables.AllowedAlgs = 0
		if p.tunables == t {
			return p.name
		}
	}
	return "custom"
}
