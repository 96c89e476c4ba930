package script

// World is the environment in which scripts run: it has nodes and connections between them.
type World interface {
	// Do starts a command without waiting for its results. It may assume that the nodes named in the command exist. Do
	// returns an error if the world does not support the command.
	Do(*Command) error

	// Wait lets the world run until done returns true, or until the world's timeout expires. It returns the last result
	// of done.
	Wait(done func() bool) bool

	// Settle lets the world run until nothing more can happen unless time advances. A world that runs on the wall clock
	// cannot detect that point, so its Settle does nothing.
	Settle()

	// State returns the state of a node.
	State(node string) State

	// End stops all nodes. It reports problems that scripts cannot observe, such as memory that was not released.
	End() error
}

// State is the part of a node's state that scripts can check.
type State struct {
	Kept           int // number of messages that the node has retained because of a Hold command
	Held           int // bytes that the node has received and not released
	Queued         int // bytes queued for sending
	Calls          int // outstanding calls
	Subscribers    int // peers that subscribe to the node's hints
	DroppedReports int // reports that the node has dropped so far
}

// Open creates a World that records its nodes' events in log. It returns false if the World does not support every
// feature in needs.
type Open func(log *Log, needs []string) (World, bool)
