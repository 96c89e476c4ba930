package objecter

import (
	"errors"
	"fmt"
	"slices"

	"zeph/pkg/core"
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

// allHaveOtherFSID reports whether every monitor's address now leads to a cluster with another fsid. One address alone
// proves nothing, because it may have been reused after its monitor was removed.
func (o *Objecter) allHaveOtherFSID() bool {
	return !slices.ContainsFunc(o.cfg.Mons, func(m core.Dest) bool {
		return !errors.Is(o.maps.monErrs[m.Entity], wire.WrongCluster)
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
		if op.openSends > 0 && op.kind.changes() { // the old cluster's daemons may have executed it
			err = fmt.Errorf("%w: %w", ErrUnknown, err)
		}
		o.finish(op, Done{Err: err})
	}
}
