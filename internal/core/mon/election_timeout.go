package mon

import (
	"fmt"
	"time"
)

// The election timeout is how long a follower waits for its leader, and a leader for its majority. It is a start-up
// option and not a setting, because a bad setting would prevent the quorum that is needed to change it back.
const (
	DefaultElectionTimeout = 500 * time.Millisecond
	MinElectionTimeout     = 100 * time.Millisecond
	MaxElectionTimeout     = 5 * time.Second
)

// CheckElectionTimeout returns an error if an election timeout is outside the range that is tested.
func CheckElectionTimeout(timeout time.Duration) error {
	if timeout < MinElectionTimeout || timeout > MaxElectionTimeout {
		return fmt.Errorf("election timeout %v: expected %v to %v", timeout, MinElectionTimeout, MaxElectionTimeout)
	}
	return nil
}
