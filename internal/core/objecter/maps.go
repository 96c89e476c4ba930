package objecter

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/compat"
	"zeph/internal/core/mapsync"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// maps keeps the client's osdmap up to date. It fetches maps from one monitor, and fails over to another if there is no
// reply. It also fetches them from OSDs that are known to have a newer map.
type maps struct {
	m        *osdmap.Map // nil until the first map arrives
	mapper   *placement.Mapper
	scratch  placement.Scratch
	mappings map[osdmap.PGID]placement.Mapping // cache of PG mappings in m

	follower mapsync.Follower // tracks the newest known epoch and assembles full maps
	leader   string           // name of the leader monitor, taken from the latest new-map notification (wire.MapHint)
	hintedAt time.Duration    // when the most recent map hint arrived
	answered wire.Entity      // the monitor that executed the last command; zero if none
	monmap   uint64           // monmap version; 0 while the configured list is in use
	newerOSD core.Dest        // an OSD that has a newer map than m

	mon         int    // index of the monitor to ask
	call        uint64 // id of the map request in flight; 0 if none
	askedAt     time.Duration
	askedAfter  mapsync.Identity      // identity of m when the request was sent
	processing  bool                  // a reply is being processed, so the next request must wait
	askedMon    bool                  // the call in flight is to a monitor, not an OSD
	askAgain    bool                  // send another request once the current call and any backoff have ended
	pauseEnd    time.Duration         // end of the backoff after failures
	failures    int                   // number of failed requests since the last success
	timeouts    int                   // number of requests that timed out since the last success
	monErrs     map[wire.Entity]error // the last error of each monitor since the last success
	trustedFrom time.Duration         // when the monitor's time to supply a newer map started; see leaveStaleMon
	isAwaited   bool                  // an operation has needed a newer map since trustedFrom
	lagging     int                   // number of consecutive replies from monitors that lack a committed epoch
	isLost      bool                  // the monitors have discarded m's epoch, so the next full map replaces it
	doubt       string                // why m may be missing pools that exist; see wire.GetMapsReply.Doubt
	confirmedAt time.Duration         // when a monitor last confirmed that m is the newest map; -1 if never
}

// maxPart is the maximum payload of one control-class reply (JSON or part of a full map), in bytes.
const maxPart = wire.MaxControlFrame - 16<<10

// mapTimeout is how long the client waits for a monitor's reply before it asks another monitor. After the first timeout
// it uses longMapTimeout instead, because several slow monitors indicate overload, which frequent retries would make
// worse.
const mapTimeout, longMapTimeout = 2 * time.Second, 8 * time.Second

// epoch returns the epoch of the client's map, or 0 if it has none.
func (o *Objecter) epoch() osdmap.Epoch {
	if o.maps.m == nil {
		return 0
	}
	return o.maps.m.Epoch()
}

// learnEpoch records that the cluster has reached epoch e, and requests newer maps if the client is behind.
func (o *Objecter) learnEpoch(e osdmap.Epoch) {
	o.maps.follower.Mention(e)
	if o.maps.follower.Mentioned() > o.epoch() {
		o.askMaps()
	}
}

// preferMon directs the next map request to the monitor that has just executed a command, because that monitor is
// responsive and has the resulting map, which all later operations need. The sender of a new-map notification (a hint)
// is deliberately not preferred: the leader's hint always arrives first, so every client would end up fetching maps
// from the leader.
func (ms *maps) preferMon(o *Objecter, mon wire.Entity) {
	ms.answered = mon
	if i := slices.IndexFunc(o.cfg.Mons, func(m core.Dest) bool { return m.Entity == mon }); i >= 0 && ms.call == 0 {
		ms.mon = i
	}
}

// learnEpochFrom records that an OSD has the map of an epoch, and requests that map if it is newer than the client's.
func (o *Objecter) learnEpochFrom(osd core.Dest, e osdmap.Epoch) {
	if e > o.epoch() {
		o.maps.newerOSD = osd
		o.learnEpoch(e)
	}
}

// askMapsFor requests maps if a newer map might unblock an operation.
func (o *Objecter) askMapsFor(op *op) {
	if !o.maps.confirmedSince(op.begun) || op.needEpoch > o.epoch() {
		o.askMaps()
	}
}

// askMapsAfterFailure requests maps when an OSD is unreachable. A newer map may explain why, and the hint that
// announced that map may have been lost (compare Ceph's Objecter::ms_handle_reset). Operations that fail together cause
// only one request.
func (o *Objecter) askMapsAfterFailure() {
	if o.now.Mono-o.maps.askedAt >= failurePause {
		o.leaveStaleMon()
		o.askMaps()
	}
}

const failurePause = 100 * time.Millisecond

// askMaps requests the changes since the client's map, or a full map if it has none. If a request is already in flight,
// another one is sent after it.
func (o *Objecter) askMaps() {
	ms := &o.maps
	if o.replaced != nil {
		return
	}
	ms.askAgain = true
	if ms.call != 0 || ms.processing || !o.now.After(ms.pauseEnd) {
		return
	}
	ms.askAgain, ms.askedAt, ms.askedMon = false, o.now.Mono, true
	s := core.Send{To: o.cfg.Mons[ms.mon], Class: wire.Control, Type: wire.TypeGetMaps}
	if every := len(o.cfg.Mons) + 1; ms.failures%every == every-1 && len(ms.newerOSD.Addrs) > 0 {
		s.To, s.Class, ms.askedMon = ms.newerOSD, wire.Data, false
	}
	if ms.m == nil && !ms.follower.FetchesWhole() {
		ms.follower.BeginWhole(0)
	}
	if ms.m != nil {
		ms.askedAfter = mapsync.Identify(o.cfg.Atlas, ms.m)
	}
	ask := ms.follower.Request(o.epoch(), ms.monmap)
	ask.Created = o.clusterCreated()
	s.Body = ask
	if ms.askedMon && !ask.Whole && ms.lagging > len(o.cfg.Mons) {
		ask.Verify, ms.lagging = o.committedEpoch(), 0
	}
	o.lastID++
	silence := mapTimeout
	if ms.timeouts > 0 {
		silence = longMapTimeout
	}
	ms.call = o.call(s, nil, o.lastID, maxPart, silence)
}

// mapsAnswered handles the reply to askMaps.
func (o *Objecter) mapsAnswered(c *call, ev core.Answered) {
	ms := &o.maps
	ms.call = 0
	if o.replaced != nil {
		return
	}
	reply, ok := ev.Body.(*wire.GetMapsReply)
	if ev.Err == nil && !ok {
		ev.Err = fmt.Errorf("unexpected reply of type %T", ev.Body)
	}
	had, err := o.epoch(), ev.Err
	if err == nil {
		ms.doubt = cmp.Or(reply.Doubt, ms.doubt)
		ms.processing = true
		err = o.takeReply(reply, ev.Bulk)
		ms.processing = false
	}
	if err == nil && ms.askedMon && o.epoch() == had && reply.Newest < ms.follower.Mentioned() {
		o.missed()
	} else if err == nil {
		ms.follower.Hit()
	}
	switch behind := o.epoch() < ms.follower.Mentioned(); {
	case err != nil:
		ms.follower.EndWhole()
		o.mapsFailed(c, err)
	case ms.follower.FetchesWhole(), behind && o.epoch() > had:
		ms.failures, ms.timeouts = 0, 0
		o.askMaps()
	case behind:
		o.mapsFailed(c, fmt.Errorf("it only has osdmap e%d", reply.Newest))
	default:
		ms.failures, ms.timeouts, ms.monErrs, ms.askAgain = 0, 0, nil, false
		if ms.askedMon {
			ms.confirmedAt = ms.askedAt
		}
		isMonitorsMap := ms.askedMon && reply.Newest == o.epoch() && ms.askedAfter.Fits(reply)
		if isMonitorsMap { // otherwise m may still be from monitors that had doubts
			ms.doubt = reply.Doubt
		}
		o.review()
	}
}

// missed records that a monitor does not have the newest epoch that the client has seen in a message. If no monitor has
// that epoch after several rounds of requests, the client assumes that it does not exist, and operations stop waiting
// for it.
func (o *Objecter) missed() {
	if !o.maps.follower.Miss(o.epoch(), missedRounds*len(o.cfg.Mons)) {
		return
	}
	for op := o.ops.first; op != nil; op = op.next {
		op.needEpoch = min(op.needEpoch, max(o.madeEpoch, o.epoch()))
	}
}

const missedRounds = 4

// takeReply handles the maps and the list of monitors in a reply.
func (o *Objecter) takeReply(reply *wire.GetMapsReply, bulk []byte) error {
	ms := &o.maps
	ms.follower.Mention(reply.Newest)
	o.newMonmap(&reply.Monmap)
	ms.lagging++
	if !ms.askedMon || reply.Newest >= o.committedEpoch() {
		ms.lagging = 0
	}
	switch {
	case ms.follower.FetchesWhole():
		return o.takePart(reply, bulk)
	case reply.Lost:
		o.forgetEpochsAfter(reply.Newest)
	case mapsync.Trimmed(reply, o.epoch()):
		ms.follower.BeginWhole(0)
	case !ms.askedAfter.Fits(reply): // the monitors were recovered, and their changes do not apply
		if reply.Newest > o.epoch() {
			ms.follower.BeginWhole(0)
		}
	default:
		o.takeChanges(reply.Changes)
	}
	return nil
}

// committedEpoch returns the newest epoch that the client knows to have existed, rather than only to have been hinted at.
func (o *Objecter) committedEpoch() osdmap.Epoch { return max(o.epoch(), o.madeEpoch) }

// forgetEpochsAfter goes back to the leader's epoch, because a disaster recovery has discarded the later ones. No OSD
// would serve a request that names one of them.
func (o *Objecter) forgetEpochsAfter(newest osdmap.Epoch) {
	ms := &o.maps
	ms.follower, o.madeEpoch = mapsync.Follower{}, min(o.madeEpoch, newest)
	ms.follower.Mention(newest)
	for op := o.ops.first; op != nil; op = op.next {
		op.needEpoch = min(op.needEpoch, newest)
	}
	if ms.isLost = o.epoch() > newest; ms.isLost {
		ms.follower.BeginWhole(0)
	}
}

// mapsFailed moves on to the next monitor, and backs off once all of them have failed.
func (o *Objecter) mapsFailed(c *call, err error) {
	ms := &o.maps
	if no := (*wire.Error)(nil); o.maps.m == nil && errors.As(err, &no) && (no.Keys || no.Code == wire.NoAccess) {
		o.refusedMaps(no)
	}
	ms.failures++
	if errors.Is(err, core.ErrTimeout) {
		ms.timeouts++
	}
	if ms.askedMon {
		if ms.monErrs == nil {
			ms.monErrs = make(map[wire.Entity]error)
		}
		rejectsAgain := isRejection(ms.monErrs[c.to.Entity]) && isRejection(err)
		ms.monErrs[c.to.Entity] = err
		ms.mon = (ms.mon + 1) % len(o.cfg.Mons)
		switch {
		case ms.m == nil && o.allHaveOtherFSID():
			o.refusedMaps(wire.WrongCluster.Errorf("no monitor belongs to cluster %v", o.cfg.FSID))
		case ms.m == nil && o.allAreTooOld():
			o.refusedMaps(err)
		case o.allHaveOtherFSID():
			o.leaveCluster("no monitor has its fsid any more, so the cluster file is outdated")
		case rejectsAgain && o.isQuorumImpossible():
			o.leaveCluster(err.Error())
		}
	}
	if round := ms.failures / len(o.cfg.Mons); round > 0 {
		const least, most = 50 * time.Millisecond, 500 * time.Millisecond
		ms.pauseEnd = o.now.Mono + min(least<<min(round-1, 10), most)
	}
	o.askMaps()
	o.review() // update each blocked operation's reason for waiting, which may now be that no monitor responds
}

// allAreTooOld reports whether every monitor runs a release that this client does not work with (protocol 20.6).
func (o *Objecter) allAreTooOld() bool {
	return !slices.ContainsFunc(o.cfg.Mons, func(m core.Dest) bool {
		return !errors.Is(o.maps.monErrs[m.Entity], compat.ErrTooOld)
	})
}

// refusedMaps fails the operations that are waiting for the first osdmap after the monitors have denied this client
// access to it, or have all turned out to belong to another cluster or to be too old.
func (o *Objecter) refusedMaps(why error) {
	for op := o.ops.first; op != nil; {
		next := op.next
		if !op.kind.forMons() && op.sends == 0 {
			o.finish(op, Done{Err: why})
		}
		op = next
	}
}

// takePart adds a reply to the full map being assembled, and installs the map once it is complete.
func (o *Objecter) takePart(reply *wire.GetMapsReply, bulk []byte) error {
	encoded, err := o.maps.follower.AddPart(reply, bulk)
	if encoded == nil {
		return err
	}
	m, err := o.cfg.Atlas.Decode(encoded)
	if err != nil {
		return fmt.Errorf("osdmap e%d: %w", reply.Epoch, err)
	}
	if fsid := o.cfg.FSID; !fsid.IsZero() && m.FSID() != fsid {
		return fmt.Errorf("the osdmap belongs to cluster %v, not %v", m.FSID(), fsid)
	}
	if ours := o.maps.m; ours != nil && m.Created() != ours.Created() {
		return wire.WrongCluster.Errorf("the monitor's cluster was created at %s, not at %s",
			m.Created().Timestamp(), ours.Created().Timestamp())
	}
	if m.Epoch() <= o.epoch() && !o.maps.isLost {
		return nil
	}
	for op := o.ops.first; op != nil; op = op.next {
		op.interval = pgInterval{} // the PG's interval may have changed in the skipped maps
		op.skippedMaps = op.skippedMaps || o.maps.m != nil
	}
	return o.install(m)
}

// takeChanges applies incremental updates to the client's map, in epoch order.
func (o *Objecter) takeChanges(changes [][]byte) {
	if o.maps.m == nil {
		return // a full map is being fetched
	}
	for step, err := range mapsync.Apply(o.cfg.Atlas, o.maps.m, changes) {
		if err == nil {
			err = o.install(step.Map)
		}
		if err != nil {
			o.emit(core.Log{Level: core.Warn, Message: "osdmap change dropped", Args: []any{"epoch", o.epoch(), "err", err}})
			return
		}
	}
}

// install makes m the current map and rechecks all operations against it.
func (o *Objecter) install(m *osdmap.Map) error {
	mapper, err := o.cfg.Atlas.Mapper(m)
	if err != nil {
		return err
	}
	o.maps.m, o.maps.mapper, o.maps.isLost = m, mapper, false
	o.maps.trustedFrom, o.maps.isAwaited = o.now.Mono, false
	o.maps.mappings = map[osdmap.PGID]placement.Mapping{}
	for pg := range o.newestVersions {
		if !m.HasPG(pg) {
			delete(o.newestVersions, pg)
		}
	}
	o.emit(NewMap{Map: m})
	o.review()
	return nil
}

// review rechecks every operation against the current map, because the operation's PG may have entered a new interval,
// or the operation may no longer be blocked.
func (o *Objecter) review() {
	for op := o.ops.first; op != nil; {
		next := op.next
		o.reviewOp(op)
		op = next
	}
}

// reviewOp resends an operation if its PG is in a new interval. Otherwise it only checks whether the operation still
// has to wait.
func (o *Objecter) reviewOp(op *op) {
	if op.kind.forMons() || op.queued {
		return
	}
	if op.sends > 0 {
		o.resolve(op)
		if r := o.route(op); r.err == nil && (r.waitsFor != "" || r.interval.equal(&op.interval)) {
			o.attempt(op)
			return
		}
	}
	op.tries = 0
	o.sendNow(op)
}

// nextPoll returns when pollMaps is next due.
func (ms *maps) nextPoll(o *Objecter) time.Duration {
	switch {
	case ms.call != 0:
		return never
	case ms.askAgain:
		return ms.pauseEnd
	case o.ops.len > 0:
		return max(ms.askedAt, o.ops.first.begun) + o.cfg.Poll
	}
	return never
}

// pollMaps sends a delayed map request once its backoff has expired. It also polls for maps periodically while the
// oldest operation is stuck, in case the hint that announced a new map was lost.
func (o *Objecter) pollMaps() {
	ms := &o.maps
	if ms.call != 0 || !o.now.After(ms.nextPoll(o)) {
		return
	}
	if !ms.askAgain {
		o.leaveStaleMon()
	}
	o.askMaps()
}

// leaveStaleMon moves on to the next monitor if operations have waited for a while, and this one has had no newer map.
// A monitor that is partitioned from the quorum still replies, but with a stale map. The wait may span several
// operations, because each may time out sooner.
func (o *Objecter) leaveStaleMon() {
	ms := &o.maps
	if o.ops.len == 0 || ms.call != 0 {
		return
	}
	if !ms.isAwaited {
		ms.trustedFrom, ms.isAwaited = max(ms.trustedFrom, o.ops.first.begun), true
	}
	if o.now.Mono-ms.trustedFrom >= pollsPerMon*o.cfg.Poll {
		ms.mon = (ms.mon + 1) % len(o.cfg.Mons)
		ms.trustedFrom, ms.isAwaited = o.now.Mono, false
	}
}

// pollsPerMon is for how many poll intervals one monitor is asked for a newer map.
const pollsPerMon = 3

// commandMon returns the index of the monitor to try first for a command.
func (ms *maps) commandMon(o *Objecter) int {
	for _, name := range []string{ms.leader, ms.answered.String()} {
		if i := slices.IndexFunc(o.cfg.Mons, func(m core.Dest) bool { return m.Entity.String() == name }); i >= 0 {
			return i
		}
	}
	return ms.mon
}

// describeSearch returns status text for the client's attempts to fetch maps: either that it is asking the monitors, or
// why none of them is responding. Every change to the text prints a new status line, so the text is kept stable: it
// does not name the monitor being asked, and includes only one monitor's error.
func (ms *maps) describeSearch(o *Objecter) string {
	if ms.failures < len(o.cfg.Mons) {
		return "asking the monitors"
	}
	var withoutMap, failing []string
	why := ""
	for _, m := range o.cfg.Mons {
		err := ms.monErrs[m.Entity]
		if ms.m == nil && errors.Is(err, wire.NoQuorum) {
			withoutMap = append(withoutMap, m.Entity.String())
			continue
		}
		failing = append(failing, m.Entity.String())
		if err != nil && why == "" {
			why = fmt.Sprintf(" (%v: %v)", m.Entity, err)
		}
	}
	switch {
	case len(withoutMap) == 0:
		return fmt.Sprintf("none of %s answers%s", strings.Join(failing, ", "), why)
	case len(failing) == 0:
		return "all monitors are running, but they have no quorum yet; if that lasts, their logs say why"
	}
	return fmt.Sprintf("%s replied without a map or a quorum, and a new cluster needs all of its monitors: start %s%s",
		strings.Join(withoutMap, ", "), strings.Join(failing, ", "), why)
}
