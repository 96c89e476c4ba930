package status

// ErasureProfiles lists erasure code profiles.
type ErasureProfiles struct {
	Profiles []ErasureProfile `json:"profiles"`
}

// ErasureProfile is a template for erasure pools and their CRUSH rules.
type ErasureProfile struct {
	Name          string `json:"name"`
	K             uint32 `json:"k"` // number of data shards
	M             uint32 `json:"m"` // number of parity shards
	Root          string `json:"crush_root"`
	FailureDomain string `json:"crush_failure_domain"`
	DeviceClass   string `json:"crush_device_class"` // empty for any class

	// Plugin and Technique are recorded only for compatibility with Ceph scripts. Every erasure pool uses the same
	// Reed-Solomon code.
	Plugin    string `json:"plugin"`
	Technique string `json:"technique"`

	Pools []string `json:"pools"` // pools that were created from the profile
}
