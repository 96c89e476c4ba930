package mon

import (
	"cmp"
	"fmt"
	"slices"

	"zeph/internal/core/balance"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// The balancer's on/off state and mode are replicated as settings for the pseudo-daemon balancerTarget. Because
// "config set" does not accept that target, it cannot be used to bypass the checks in the balancer commands.
const (
	balancerTarget = "balancer"
	balancerOn     = "balancer_active"
	balancerMode   = "balancer_mode"
	balancerOwes   = "balancer_owes" // set from the epoch that holds a change back until its plan is complete
)

// The values of balancerOn. Older releases take any value for "on".
const (
	onByCommand = "true"
	onByDefault = "default" // stored when the cluster was created
)

// Balancer modes, named as in Ceph.
const (
	modeUpmap     = "upmap"
	modeUpmapRead = "upmap-read" // also balances the primaries
)

var balancerCommands = map[string]command{
	"osd upmap":       {args: "items primaries epoch yes", change: osdUpmap, followsPlan: true},
	"balancer on":     {change: turnBalancerOn},
	"balancer off":    {change: turnBalancerOff, followsPlan: true},
	"balancer mode":   {args: "mode yes", change: setBalancerMode},
	"balancer status": {query: balancerStatus, isPolled: true},
}

func (s *State) balancerIsOn() bool { return s.setFor(balancerOn, balancerTarget) != "" }
func (s *State) balancerOwes() bool { return s.setFor(balancerOwes, balancerTarget) != "" }
func (s *State) balancerMode() string {
	return cmp.Or(s.setFor(balancerMode, balancerTarget), modeUpmap)
}

// store adds a setting change to the draft; an empty value removes the setting. It reports whether the value changed.
func (d *draft) store(who, name, value string) bool {
	now := State{config: d.st.editConfig(d.config)}
	if now.setFor(name, who) == value {
		return false
	}
	d.config = append(slices.Clip(d.config), configEdit{Who: who, Name: name, Value: value, Remove: value == ""})
	return true
}

func turnBalancerOn(v *view, d *draft, _ args) (outcome, error) {
	v.balancer.unsettle() // even if it is on already, the operator wants it to act now
	if !d.store(balancerTarget, balancerOn, onByCommand) {
		return outcome{text: "the balancer is on already", unchanged: true}, nil
	}
	return outcome{text: "the balancer is on", warning: "; to follow it: zeph balancer status"}, nil
}

func turnBalancerOff(_ *view, d *draft, _ args) (outcome, error) {
	if !d.stopBalancer() {
		return outcome{text: "the balancer is off already", unchanged: true}, nil
	}
	warning := "; its upmaps stay"
	if d.st.balancerOwes() {
		warning += ", and so do the PGs that it was holding for the last change; to move them: zeph balancer optimize --execute"
	}
	return outcome{text: "the balancer is off", warning: warning}, nil
}

// yieldBalancer turns off a balancer that nobody has asked for, because it could undo the operator's own upmaps. It
// reports whether it did.
func (d *draft) yieldBalancer() bool {
	now := State{config: d.st.editConfig(d.config)}
	if now.setFor(balancerOn, balancerTarget) != onByDefault {
		return false
	}
	return d.stopBalancer()
}

// stopBalancer turns the balancer off, and reports whether it was on.
func (d *draft) stopBalancer() bool {
	d.store(balancerTarget, balancerOwes, "")
	return d.store(balancerTarget, balancerOn, "")
}

func setBalancerMode(v *view, d *draft, a args) (outcome, error) {
	mode := a.text("mode")
	o := outcome{text: "the balancer's mode is " + mode}
	switch mode {
	case modeUpmap:
		o.unchanged = !d.store(balancerTarget, balancerMode, "")
	case modeUpmapRead:
		optIn, err := v.require(d, osdmap.FeatureUpmapPrimaries, a)
		if err != nil {
			return outcome{}, err
		}
		o.unchanged = !d.store(balancerTarget, balancerMode, mode)
		if optIn != "" {
			o.text += "; " + optIn
		}
	default:
		return outcome{}, fmt.Errorf("mode %q: expected %s, or %s to also balance the primaries; "+
			"to stop balancing: zeph balancer off", mode, modeUpmap, modeUpmapRead)
	}
	return o, nil
}

func balancerStatus(v *view, _ args) (any, error) {
	r := &status.Balancer{
		Active: v.st.balancerIsOn(), Mode: v.st.balancerMode(), State: status.BalancerOff,
		ByDefault: v.st.setFor(balancerOn, balancerTarget) == onByDefault,
		Tolerance: status.OfRatio(v.st.share("balancer_tolerance")),
	}
	r.Upmaps, r.UpmapPrimaries = balance.CountUpmaps(v.Map)
	if r.Active {
		shown := &v.balancer.shown
		r.State, r.Reason = cmp.Or(shown.State, status.BalancerWorking), cmp.Or(shown.Reason, "plans its first moves")
		r.PlannedMS, r.Blocked = shown.PlannedMS, shown.Blocked
	}
	return r, nil
}
