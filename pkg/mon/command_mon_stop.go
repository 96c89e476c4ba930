package mon

import (
	"fmt"
	"strings"

	"zeph/pkg/mon/soft"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// stopTurnLifetime is how long no other monitor may stop. By then the leader knows that the first one has stopped.
const stopTurnLifetime = 2 * soft.ContactLifetime

// monOkToStop answers whether a monitor may stop now.
func monOkToStop(v *view, a args) (any, error) {
	name, err := a.required("name")
	if err != nil {
		return nil, err
	}
	name = strings.TrimPrefix(name, "mon.")
	if _, known := v.st.mon(name); !known {
		return nil, wire.NotFound.Errorf("mon.%s is not a member", name)
	}
	r := &status.MonOkToStop{Mon: name, Why: whyNeeded(v.View, name)}
	r.OK = r.Why == ""
	return r, nil
}

// claimStopTurn gives a monitor that may stop its turn to do so, if the command has the argument claim. So if several monitors are
// asked to stop at once, one does, and the next one follows when the first is back.
func claimStopTurn(l *leader, a args, answer any) {
	if r := answer.(*status.MonOkToStop); r.OK && a.isTrue("claim") {
		l.soft.StopTurn = soft.StopTurn{Name: r.Mon, At: l.c.now.Mono}
	}
}

// whyNeeded returns why a monitor should not stop now; empty if it may. It may if all others respond, and none of them is about
// to stop.
func whyNeeded(v *soft.View, name string) string {
	if t := v.StopTurn; t.Name != "" && t.Name != name && !v.Now.After(t.At+stopTurnLifetime) {
		return fmt.Sprintf("mon.%s is about to stop", t.Name)
	}
	for _, m := range v.Monmap {
		if m.Name == name || m.Name == v.Self.Name {
			continue
		}
		// MonResponds is true for all monitors just after a leader has started. Here only a message counts.
		if s := v.Mons[m.Name]; s == nil || v.Now.After(s.LastContact+soft.ContactLifetime) {
			return fmt.Sprintf("mon.%s does not answer", m.Name)
		}
	}
	if len(v.Monmap) == 1 {
		return "it is the only monitor"
	}
	return ""
}
