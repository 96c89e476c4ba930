package pg

import "zeph/pkg/wire"

// release is the oldest release that a peer may be running. Peers announce single capabilities, which are decoded here.
type release uint8

const (
	release02 release = iota // or 0.1; also any peer that has not replied yet
	release03                // applies extended writes; see isExtended
	// Takes logs in pages, trims in slices, applies rollbacks, keeps an object until its replacement is complete (10.9),
	// and says which version it has instead of a pulled one.
	release04
	release05 // see wire.PGActivated.FullLimits
	release06 // announces no capability of its own, so its peers count as release05
	release07 // describes objects for listings (8.9)
)

// releaseFor returns the oldest release whose replicas apply a step. A step that is newer than every release above needs
// a constant there and a capability that announces it. Until it has them, all members count as too old for it.
func releaseFor(op wire.StepOp) release {
	const minorOfRelease02 = 2
	return release02 + release(max(0, op.ReplicatedSince()-minorOfRelease02))
}

// releaseOfNotify returns the release that a peer's info shows. Only its activation tells the releases apart exactly.
func releaseOfNotify(n *wire.PGNotify) release {
	if n.Paged {
		return release04
	}
	return release02
}

func releaseOfActivated(a *wire.PGActivated) release {
	switch {
	case a.Describes:
		return release07
	case a.FullLimits:
		return release05
	case a.Keeps:
		return release04
	case a.Extended:
		return release03
	}
	return release02
}

// predates reports whether a peer may be running a release before r.
func (q *peer) predates(r release) bool { return q.release < r }
