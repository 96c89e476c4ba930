package mon

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// historyTarget is the pseudo-daemon whose settings hold what a disaster recovery leaves behind.
const (
	historyTarget = "history"

	// unconfirmedKey holds the last epoch before a recovery, until the OSDs have confirmed that it was the newest.
	unconfirmedKey = "unconfirmed_after"
	// recoveredAtKey holds the epoch at which the latest unconfirmed recovery started. It is higher than unconfirmedKey
	// if the state was unconfirmed already.
	recoveredAtKey = "recovered_at"
	// firstPoolKey holds the lowest id for a new pool, which is above any that the lost epochs may have used.
	firstPoolKey = "first_pool_id"
)

// aheadTarget is the pseudo-daemon whose settings hold the epoch of each OSD that has contradicted an unconfirmed
// recovery. The evidence must outlast restarts, because operators stop such OSDs in order to recover from them.
const aheadTarget = "ahead"

// ahead returns the records of aheadTarget.
func (s *State) ahead() (all map[osdmap.OSDID]osdmap.Epoch) {
	if s.unconfirmed() == 0 {
		return nil
	}
	all = make(map[osdmap.OSDID]osdmap.Epoch)
	for _, e := range s.config {
		if id, ok := osdNamed(e.Name); ok && e.Who == aheadTarget {
			epoch, _ := strconv.ParseUint(e.Value, 10, 32)
			all[id] = osdmap.Epoch(epoch)
		}
	}
	return all
}

// evidence is an intent that adds a record of aheadTarget. It is the only intent that outdated monitors execute.
type evidence struct {
	osd   osdmap.OSDID
	epoch osdmap.Epoch
}

func (e evidence) absorb(_ *leader, other intent) bool { return other == e }

func (evidence) cancel(*leader, *wire.Error) {}

func (e evidence) plan(_ *leader, d *draft) verdict {
	if d.st.unconfirmed() == 0 || !d.store(aheadTarget, e.osd.String(), fmt.Sprint(e.epoch)) {
		return done
	}
	return planned
}

// recorded returns the number that is stored under a key of historyTarget, or 0.
func (s *State) recorded(key string) uint32 {
	n, _ := strconv.ParseUint(s.setFor(key, historyTarget), 10, 32)
	return uint32(n)
}

// record stores a number under a key of historyTarget. It removes the key if n is 0.
func (s *State) record(key string, n uint32) {
	s.config = s.editConfig([]configEdit{{Who: historyTarget, Name: key, Value: fmt.Sprint(n), Remove: n == 0}})
}

// unconfirmed returns the last epoch before a recovery that the OSDs have yet to confirm, or 0 (protocol 14.12).
func (s *State) unconfirmed() osdmap.Epoch { return osdmap.Epoch(s.recorded(unconfirmedKey)) }

// Issued returns the newest epoch that OSDs can have received, as far as this state knows. It is below Epoch while a
// recovery is unconfirmed, because the monitors withhold the epochs that the recovery has added.
func (s *State) Issued() osdmap.Epoch {
	if s.unconfirmed() == 0 {
		return s.Epoch()
	}
	return max(s.unconfirmed(), osdmap.Epoch(s.recorded(recoveredAtKey)))
}

// neverIssued reports whether unconfirmed monitors cannot have given an OSD its map, which must then be from the lost
// monitors. They give out no epochs, but a survivor may have missed the confirmation of an earlier recovery.
func (s *State) neverIssued(epoch osdmap.Epoch, made osdmap.UnixMilli) bool {
	if s.unconfirmed() == 0 || epoch <= s.unconfirmed() {
		return false
	}
	precedesRecovery := epoch <= osdmap.Epoch(s.recorded(recoveredAtKey))
	isOurs := made != 0 && made == s.madeAt(epoch)
	return !precedesRecovery || !isOurs
}

// recovered reports whether the monitors have been through a disaster recovery.
func (s *State) recovered() bool { return s.recorded(firstPoolKey) != 0 }

// provisional is the argument with which a caller accepts that another recovery may undo its change, because the caller
// would then repeat it. An OSD's pod needs that: it updates its CRUSH location before the OSD starts, and so before the
// OSD can confirm a recovery.
const provisional = "provisional"

// whyPostponed returns an error if a command must not change the state, because the change would vanish if the monitors
// have to be recovered again (protocol 14.22). The client retries as long as the OSDs may still confirm the recovery.
func (c *command) whyPostponed(v *softstate.View, a args) *wire.Error {
	switch {
	case c.inDoubt:
		return nil
	case v.HasLostEpochs():
		return outdatedError(v, wire.Denied)
	case v.AwaitsWitnesses() && !a.isTrue(provisional):
		return wire.Busy.Errorf("%s", v.Doubt())
	}
	return nil
}

// doubted qualifies an error that says that something does not exist, if the monitors may have lost it.
func doubted(v *softstate.View, err error) error {
	e, ok := errors.AsType[*wire.Error](err)
	switch {
	case !ok || v.Doubt() == "":
		return err
	case e.Code == wire.NoPool:
		return wire.Busy.Errorf("cannot tell whether the pool exists: %s", v.Doubt())
	case e.Code == wire.NoSnapshot:
		return wire.Busy.Errorf("cannot tell whether the snapshot exists: %s", v.Doubt())
	case e.Code == wire.NotFound:
		return wire.NotFound.Errorf("%s; but %s", e.Text, v.Doubt())
	}
	return err
}

// poolIDAfter returns the id for a pool that is added to m.
func (s *State) poolIDAfter(m *osdmap.Map) osdmap.PoolID {
	if m == nil {
		return 1
	}
	return max(m.PoolMax()+1, osdmap.PoolID(s.recorded(firstPoolKey)))
}

// confirmation is an intent that lets OSDs have the maps of recovered monitors.
type confirmation struct{}

func (confirmation) absorb(_ *leader, other intent) bool { return other == confirmation{} }

func (confirmation) cancel(*leader, *wire.Error) {}

func (confirmation) plan(l *leader, d *draft) verdict {
	v := l.view()
	if !v.MayConfirm() {
		return done
	}
	d.store(historyTarget, unconfirmedKey, "")
	d.store(historyTarget, recoveredAtKey, "")
	for _, id := range slices.Sorted(maps.Keys(v.Ahead)) {
		d.store(aheadTarget, id.String(), "")
	}
	heard, silent := v.Witnesses()
	d.note("info", l.c.entity.String(), fmt.Sprintf("the recovery is confirmed: %d of %d OSDs have responded, and none has a map after epoch %d",
		len(heard), len(heard)+len(silent), v.Unconfirmed))
	return planned
}
