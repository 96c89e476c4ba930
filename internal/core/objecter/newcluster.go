package objecter

import (
	"errors"
	"fmt"
	"slices"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// ErrNewCluster is the error of every operation once the monitors have turned out to belong to a new cluster.
var ErrNewCluster = errors.New("a new cluster has replaced the one that this client connected to")

// clusterCreated returns the creation time with which requests name the client's cluster, or 0 if they name none.
func (o *Objecter) clusterCreated() osdmap.UnixMilli {
	if !o.cfg.NameCluster || o.maps.m == nil {
		return 0
	}
	return o.maps.m.Created()
}

// isRejection reports whether err means that a monitor has the client's fsid, but another creation time. One such
// monitor proves nothing, because its host may have been reinstalled while the others kept their quorum.
func isRejection(err error) bool {
	failed, ok := errors.AsType[*wire.Error](err)
	return ok && failed.Code == wire.WrongCluster
}

// isQuorumImpossible reports whether the latest round of map requests has failed at every monitor, and other clusters
// hold so many of the addresses that the rest are no majority. Waiting for the whole round lets a surviving monitor
// supply a newer monmap. An address that is silent or refuses connections may still get its monitor back.
func (o *Objecter) isQuorumImpossible() bool {
	remaining := 0
	for _, m := range o.cfg.Mons {
		err := o.maps.monErrs[m.Entity]
		if err == nil {
			return false
		}
		if !errors.Is(err, wire.WrongCluster) {
			remaining++
		}
	}
	return remaining <= len(o.cfg.Mons)/2
}

// forgetRejections is called when the monmap changes, because a monitor's name may now stand for another address.
func (ms *maps) forgetRejections() {
	for mon, err := range ms.monErrs {
		if isRejection(err) {
			delete(ms.monErrs, mon)
		}
	}
}

// withRejection adds a monitor's rejection, if there is one, to the reason why an operation did not complete. A new
// cluster with few monitors cannot be proven, so this is all that its user gets to see.
func (o *Objecter) withRejection(reason error) error {
	for _, m := range o.cfg.Mons {
		if isRejection(o.maps.monErrs[m.Entity]) {
			return fmt.Errorf("%w; %v belongs to a new cluster: if that has replaced this one, connect again",
				reason, m.Entity)
		}
	}
	return reason
}

// allHaveOtherFSID reports whether every monitor's address now leads to a cluster with another fsid. One address alone
// proves nothing, because it may have been reused after its monitor was removed.
func (o *Objecter) allHaveOtherFSID() bool {
	return !slices.ContainsFunc(o.cfg.Mons, func(m core.Dest) bool {
		err := o.maps.monErrs[m.Entity]
		return !errors.Is(err, wire.WrongCluster) || isRejection(err)
	})
}

// leaveCluster fails all operations, now and later, because the new cluster has given their pool ids to other pools
// (protocol 14.13). The argument describes the proof.
func (o *Objecter) leaveCluster(proof string) {
	if o.replaced != nil {
		return
	}
	o.replaced = fmt.Errorf("%w: %s; connect again to use it", ErrNewCluster, proof)
	o.maps.askAgain = false
	for op := o.ops.first; op != nil; op = o.ops.first {
		err := o.replaced
		if op.mayTakeEffect() { // the old cluster's daemons may have executed it
			err = fmt.Errorf("%w: %w", ErrUnknown, err)
		}
		o.finish(op, Done{Err: err})
	}
}
