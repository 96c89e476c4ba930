package pg

import (
	"fmt"
	"slices"

	"zeph/internal/core"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// revertRequest is a "pg unfound revert" or "pg unfound delete" command.
type revertRequest struct {
	mode     revertMode
	force    bool           // a revert may make snapshots lose objects, and a deletion may remove an older version
	waiting  []core.Request // more than one if the command has been repeated
	resolved []store.Key
	spared   []store.Key // objects that were not deleted, because they can be reverted
	obstacle string      // why an object is left, if there is more to say than that it has no fallback
	cost     snapshotCost
}

// handleCommand starts an operator's command. The PG must be serving.
func (v *reverter) handleCommand(to core.Request, mode revertMode, force bool) {
	switch unasked := v.recovery.mayHaveUnfound(); {
	case v.request != nil && v.request.mode == mode && v.request.force == force:
		v.request.waiting = append(v.request.waiting, to)
	case v.request != nil:
		v.host.fail(to, wire.Denied.Errorf("pg %v: another command is still working on its unfound objects", v.cfg.PG))
	case v.recovery.countUnfound() == 0 && v.own.missing.len() > 0:
		v.host.fail(to, wire.Denied.Errorf("pg %v has no unfound objects so far, but is still searching for %s; try again "+
			"once zeph health detail names it", v.cfg.PG, units.CountText(v.own.missing.len(), "missing object")))
	case v.recovery.countUnfound() == 0:
		v.host.replyJSON(to, fmt.Sprintf("pg %v has no unfound objects", v.cfg.PG), []string{})
	case len(unasked) > 0:
		v.host.fail(to, wire.Denied.Errorf("pg %v: %s", v.cfg.PG, awaitText(unasked)))
	default:
		v.stop(nil) // the command covers the objects that are being resolved automatically
		v.request = &revertRequest{mode: mode, force: force, waiting: []core.Request{to}}
		v.queue = v.recovery.unfoundKeys()
	}
}

// awaitText tells the operator what a command is waiting for.
func awaitText(unasked []osdmap.OSDID) string {
	return fmt.Sprintf("%v may have the objects: start these OSDs, or mark them lost", unasked)
}

// reply completes the operator's command.
func (v *reverter) reply() {
	req, what := v.request, "reverted"
	v.request = nil
	if req.mode == deleteOnRequest {
		what = "deleted"
	}
	v.counts.givenUp += uint64(len(req.resolved))
	text := fmt.Sprintf("pg %v: %s %s", v.cfg.PG, units.CountText(len(req.resolved), "object"), what)
	if why := req.whyUnfinished(v.cfg.PG); why != "" {
		for _, to := range req.waiting {
			v.host.fail(to, wire.Denied.Errorf("%s, but %s", text, why))
		}
		return
	}
	switch left, unasked := v.recovery.countUnfound(), v.recovery.mayHaveUnfound(); {
	case left == 0:
	case len(unasked) > 0:
		text += fmt.Sprintf("; %d left: %s", left, awaitText(unasked))
	case req.obstacle != "":
		text += fmt.Sprintf("; %d left: %s", left, req.obstacle)
	case req.mode == revertOnRequest:
		text += fmt.Sprintf("; %d left without an older version here", left)
	default:
		text += fmt.Sprintf("; %d left", left)
	}
	names := []string{}
	slices.SortFunc(req.resolved, store.Key.Compare)
	for _, k := range reportable(req.resolved) {
		names = append(names, k.String())
	}
	for _, to := range req.waiting {
		v.host.replyJSON(to, text, names)
	}
}

// whyUnfinished describes the objects that a command has left alone because it was not forced, or returns "".
func (req *revertRequest) whyUnfinished(pg osdmap.PGID) string {
	switch {
	case req.cost.objects > 0:
		return fmt.Sprintf("%v; to accept that loss, add --force", &req.cost)
	case len(req.spared) > 0:
		return fmt.Sprintf("%s can be reverted to an older version, such as %q; for that, run zeph pg unfound revert %v --yes; "+
			"to delete them too, add --force", units.CountText(len(req.spared), "object"), req.spared[0].Name, pg)
	}
	return ""
}
