package record

import (
	"fmt"
	"strings"
)

// Mechanisms says what made a run's network faults, by verb. Both lists are empty in the records of 0.11 and earlier.
type Mechanisms struct {
	Gate   []string `json:"gate,omitempty"`   // the daemons held back their own messages
	Filter []string `json:"filter,omitempty"` // the kernel's packet filter dropped or held packets
}

// String returns a clause, or "" if the run had no network faults.
func (m Mechanisms) String() string {
	const start = "network faults were made by "
	switch {
	case len(m.Gate) > 0 && len(m.Filter) > 0:
		return fmt.Sprintf(start+"the daemons' gate (%s) and the packet filter (%s)",
			strings.Join(m.Gate, ", "), strings.Join(m.Filter, ", "))
	case len(m.Gate) > 0:
		return start + "the daemons' gate"
	case len(m.Filter) > 0:
		return start + "the packet filter"
	}
	return ""
}
