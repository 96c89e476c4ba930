package fault

import (
	"errors"
	"slices"
)

// Without returns the names that are not among the removed ones.
func Without(names []string, removed ...string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(removed, name) })
}

// ErrNoOtherSide means that a network fault would affect no link.
var ErrNoOtherSide = errors.New("no daemon is on the other side")

// SetFrom sets the other side of a network fault, in the one spelling by which faults are compared.
func (f *Fault) SetFrom(names []string) error {
	f.From = SortedSet(Without(names, Others, Clients))
	if len(f.Side) == 1 { // as in "the leader from all monitors"
		f.From = Without(f.From, f.Side[0])
	}
	for _, group := range []string{Others, Clients} {
		if slices.Contains(names, group) {
			f.From = append(f.From, group)
		}
	}
	switch {
	case len(f.From) == 0:
		return ErrNoOtherSide
	case slices.Equal(f.From, everyone):
		f.From = nil
	}
	return nil
}

var everyone = []string{Others, Clients}

// Peers returns From, or the groups that an empty From stands for.
func (f *Fault) Peers() []string {
	if len(f.From) == 0 {
		return everyone
	}
	return f.From
}

// Affects reports whether a network fault applies to the messages from a sender to a receiver, each of which is a
// daemon's name or Clients.
func (f *Fault) Affects(sender, receiver string) bool {
	isOutbound := f.Way != In && f.separates(sender, receiver)
	isInbound := f.Way != Out && f.separates(receiver, sender)
	return isOutbound || isInbound
}

func (f *Fault) separates(near, far string) bool {
	if near == far || !slices.Contains(f.Side, near) {
		return false
	}
	isOther := far != Clients && !slices.Contains(f.Side, far)
	return slices.Contains(f.Peers(), far) || (isOther && slices.Contains(f.Peers(), Others))
}

// OtherSide returns the far side of a network fault, with Others resolved for a cluster that has the given daemons.
func (f *Fault) OtherSide(daemons []string) []string {
	if !slices.Contains(f.Peers(), Others) {
		return f.From
	}
	others := Without(daemons, f.Side...)
	return append(others, Without(Without(f.Peers(), Others), others...)...)
}

// Split returns the same effect as one fault for each daemon of Side, none of which names Others. daemons lists the
// cluster's daemons.
func (f *Fault) Split(daemons []string) (each []Fault) {
	// A lone daemon needs no list of its peers, except that the rules for random loss must name each link.
	needsPeers := f.IsNetwork() && (len(f.From) > 0 || len(f.Side) > 1 || f.Verb == Drop)
	for _, name := range f.Side {
		one := f.On(name)
		if needsPeers {
			one.From = Without(f.OtherSide(daemons), name)
		}
		if !needsPeers || len(one.From) > 0 {
			each = append(each, one)
		}
	}
	return each
}

// Concerning returns the parts of faults that healing the given daemons ends, or all faults if there are no daemons. It
// takes the daemons out of each fault's Side, and ends a network fault completely if they include its whole other side.
// The simulator's step heal follows the same rule.
func Concerning(faults []Fault, daemons []string) (parts []Fault) {
	for _, f := range faults {
		namesOtherSide := len(Without(f.Peers(), daemons...)) == 0
		if len(daemons) > 0 && !namesOtherSide {
			f.Side = Without(f.Side, Without(f.Side, daemons...)...)
		}
		if len(f.Side) > 0 {
			parts = append(parts, f)
		}
	}
	return parts
}
