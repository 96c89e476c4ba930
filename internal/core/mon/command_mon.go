package mon

import (
	"strings"

	"zeph/internal/core/mon/query"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

var monCommands = map[string]command{
	"mon ls":         {query: answerWith(query.MonList), isPolled: true},
	"mon dump":       {query: answerWith(query.MonList), isPolled: true},
	"mon backup":     {query: monBackup, answered: noteBackup},
	"mon ok-to-stop": {args: "name claim", query: monOkToStop, answered: claimStopTurn},
	"mon add":        {args: "name store control bulk hints", member: (*membership).add},
	"mon rm":         {args: "name yes force", member: (*membership).remove},
	transferCommand:  {args: "name", member: (*membership).transfer},

	"backup record":   {change: recordBackup},
	"backup copy set": {args: "name pool_id source original_id original_name", change: recordCopy},
	"backup copy get": {args: "name pool_id", query: getCopy},
}

// monOkToStop reports whether a monitor can safely stop now.
func monOkToStop(v *view, a args) (any, error) {
	name, err := a.required("name")
	if err != nil {
		return nil, err
	}
	name = strings.TrimPrefix(name, "mon.")
	if _, known := v.st.mon(name); !known {
		return nil, wire.NotFound.Errorf("mon.%s is not a member", name)
	}
	if a.isTrue("claim") {
		return query.MonMayClaimStop(v.View, name), nil
	}
	return query.MonOkToStop(v.View, name), nil
}

// claimStopTurn gives a monitor the exclusive right to stop next, if the "claim" argument is set and the monitor can
// safely stop. Monitors that are asked to stop at the same time therefore stop one by one, each waiting until the
// previous one has restarted.
func claimStopTurn(l *leader, a args, answer any) {
	if r := answer.(*status.MonOkToStop); r.OK && a.isTrue("claim") {
		l.soft.StopTurn = softstate.StopTurn{Name: r.Mon, At: l.c.now.Mono}
	}
}
