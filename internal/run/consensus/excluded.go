package consensus

import (
	"errors"
	"fmt"

	"zeph/internal/core"
)

// ErrExcluded stops a member that was dropped from the cluster when an operator ran disaster recovery on another
// member. The excluded member must not restart from its directory, because several excluded members could form a quorum
// and become a second cluster.
var ErrExcluded = errors.New("another monitor was recovered without this one")

// exclude makes Run return ErrExcluded. answer is the error with which another member reported that this member was
// dropped during disaster recovery.
func (n *Node) exclude(answer error) {
	select {
	case n.excluded <- fmt.Errorf("%w: %w", ErrExcluded, answer):
	default: // an earlier exclusion is already making Run return
	}
}

// excludes reports whether the replicated state permanently bans a member. Banned members may have elected their own
// leader in a higher term, and following that leader would lose everything committed since the recovery.
func (f *fsm) excludes(member string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	e, ok := f.state.(core.Excluder)
	return ok && e.Excludes(member)
}
