package status

// Remedy holds the facts behind one step of a health check's advice, for clients that adapt the advice to what they
// know. A step without a Remedy, or with an unknown kind, is an action for the operator, and is shown as it is.
type Remedy struct {
	Step int        `json:"step"` // index in Check.Next
	Kind RemedyKind `json:"kind,omitempty"`

	Daemons     []string `json:"daemons,omitempty"`       // what the step is about, such as osd.3 or mon.a
	MayBePaused bool     `json:"may_be_paused,omitempty"` // for Revive: they are silent, and no partition is ruled out
	Wait        string   `json:"wait,omitempty"`          // for Await, such as "wait a few seconds"
	Reason      string   `json:"reason,omitempty"`        // for Await: what the cluster is doing meanwhile
	InLab       string   `json:"in_lab,omitempty"`        // the step's text for a lab; empty if it is the same
}

// Command is a shell command that a step of a health check's advice contains word for word. Names in it are quoted. A
// word in capitals, such as FILE, may stand for something that only the operator knows.
type Command struct {
	Step int    `json:"step"` // index in Check.Next; the command may be in that step's Remedy.InLab too
	Text string `json:"text"`
}

// RemedyKind says what a step of advice asks for.
type RemedyKind string

// The kinds of remedy.
const (
	Inspect RemedyKind = "inspect" // run a command that only shows more
	Await   RemedyKind = "wait"
	Revive  RemedyKind = "revive" // bring back daemons that are down, with their data
)

// Shortage describes a pool that needs one failure domain for each replica or shard, and has too few.
type Shortage struct {
	Pool    string `json:"pool"`
	Domain  string `json:"domain"` // such as host
	Needs   int    `json:"needs"`
	Has     int    `json:"has"`
	Erasure bool   `json:"erasure,omitempty"`
	// A command that lets the replicas share a failure domain, on different OSDs; empty if that would not help.
	Spread string `json:"spread_command,omitempty"`
}
