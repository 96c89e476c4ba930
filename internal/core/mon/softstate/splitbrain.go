package softstate

// SplitBrain is what the monitors store about a rejected directory of an OSD that may hold acknowledged writes.
type SplitBrain struct {
	Host string   `json:"host"` // the machine on which the directory was last started
	PGs  []string `json:"pgs"`  // the PGs that it may have served alone
}
