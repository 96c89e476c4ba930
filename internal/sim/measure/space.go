package measure

// Space says whether the data of a real cluster fits on its OSDs, at full size.
type Space struct {
	// Checked is false if the input is missing some sizes, which Missing then names. TooFull may still have entries.
	Checked bool   `json:"checked"`
	Missing string `json:"missing,omitempty"`
	// Estimated means that the usage of some OSDs was derived from totals, or their size from their CRUSH weight.
	Estimated bool `json:"estimated"`
	// When names the moment that the figures describe, unless that is the end of the change.
	When string `json:"when,omitempty"`

	// The cluster's ratios, in parts per million. They are 0 if nothing could be computed.
	NearFull     uint32 `json:"nearfull_ppm,omitempty"`
	BackfillFull uint32 `json:"backfillfull_ppm,omitempty"`
	Full         uint32 `json:"full_ppm,omitempty"`

	Fullest *OSDSpace  `json:"fullest,omitempty"`
	TooFull []OSDSpace `json:"too_full"` // the OSDs above BackfillFull or Full, fullest first
}

// OSDSpace is the usage of an OSD before a change, and if all of its data arrived.
type OSDSpace struct {
	OSD      int    `json:"osd"`
	Size     uint64 `json:"size_bytes"`
	Before   uint64 `json:"used_bytes"`
	After    uint64 `json:"needed_bytes"`
	Receives bool   `json:"receives_data"`
}

// IsShort reports whether some OSD would be too full. It is false for a nil Space.
func (s *Space) IsShort() bool { return s != nil && len(s.TooFull) > 0 }
