package mon

import (
	"encoding/base64"
	"fmt"
	"math"
	"strings"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// crushSet replaces the whole CRUSH map. The "base" argument is the fingerprint of the map that the new one was derived
// from. If the current map no longer matches it, the command is rejected, because it would overwrite a concurrent
// change.
func crushSet(_ *view, d *draft, a args) (outcome, error) {
	text, err := a.required("map")
	if err != nil {
		return outcome{}, err
	}
	base, err := a.required("base")
	if err != nil {
		return outcome{}, err
	}
	b, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return outcome{}, fmt.Errorf("argument \"map\": expected an encoded CRUSH map in base64: %w", err)
	}
	next := new(crush.Map)
	if err := next.UnmarshalBinary(b); err != nil {
		return outcome{}, err
	}
	switch d.m.Crush().Fingerprint() {
	case next.Fingerprint():
		return outcome{text: "the cluster already has this CRUSH map", unchanged: true}, nil
	case base:
	default:
		return outcome{}, wire.Mismatch.Errorf("the CRUSH map has changed since the new one was derived from it: redo the edit on the current map")
	}
	if err := d.m.CheckCrush(next); err != nil {
		return outcome{}, err
	}
	before := d.m
	if err := d.setCrush(next); err != nil {
		return outcome{}, err
	}
	changes := osdmap.Summarize(osdmap.Compare(before, d.m))
	if more := len(changes) - loggedChanges; more > 0 {
		changes = append(changes[:loggedChanges], "and "+count(uint64(more), "more change"))
	}
	return outcome{text: "the CRUSH map was replaced: " + strings.Join(changes, "; ")}, nil
}

// loggedChanges is the maximum number of CRUSH changes listed in one cluster log line.
const loggedChanges = 5

// crushTries sets how often every rule tries to place a replica.
func crushTries(_ *view, d *draft, a args) (outcome, error) {
	n, err := a.number("tries", 0)
	if err != nil {
		return outcome{}, err
	}
	next, err := d.m.Crush().SetTries(int(min(n, math.MaxInt32)))
	if err != nil {
		return outcome{}, err
	}
	if next.Fingerprint() == d.m.Crush().Fingerprint() {
		return outcome{text: fmt.Sprintf("CRUSH already has %d tries for each replica", n), unchanged: true}, nil
	}
	return outcome{text: fmt.Sprintf("CRUSH now has %d tries for each replica", n)}, d.setCrush(next)
}
