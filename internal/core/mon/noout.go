package mon

import (
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/osdmap"
)

// Per-OSD and per-bucket noout flags are replicated as settings for the pseudo-daemon noOutTarget, each named after its
// CRUSH item, so clients never see them in a map.

const noOutTarget = "noout"

// noOut returns the names of the OSDs and buckets that have their own noout flag, sorted.
func (s *State) noOut() []string {
	var names []string
	for _, e := range s.config {
		if e.Who == noOutTarget {
			names = append(names, e.Name)
		}
	}
	return names
}

// noOut is like State.noOut, including the draft's changes.
func (d *draft) noOut() []string { return (&State{config: d.st.editConfig(d.config)}).noOut() }

// setNoOut sets or clears the noout flag of an OSD or a bucket, and reports whether that changes anything.
func (d *draft) setNoOut(name string, on bool) bool {
	if slices.Contains(d.noOut(), name) == on {
		return false
	}
	d.config = append(slices.Clip(d.config), configEdit{Who: noOutTarget, Name: name, Value: "true", Remove: !on})
	return true
}

func osdSetGroup(_ *view, d *draft, a args) (outcome, error) { return changeGroup(d, a, true) }

func osdUnsetGroup(_ *view, d *draft, a args) (outcome, error) { return changeGroup(d, a, false) }

// changeGroup sets or clears the flag in the "flags" argument for the OSDs and buckets in the "who" argument.
func changeGroup(d *draft, a args, on bool) (outcome, error) {
	if flags := a.text("flags"); flags != "noout" {
		return outcome{}, fmt.Errorf("flags %q: only noout can be set for single OSDs and buckets; other flags apply to the whole cluster", flags)
	}
	words := splitList(a.text("who"))
	if len(words) == 0 {
		return outcome{}, fmt.Errorf("argument %q is missing: expected OSDs, hosts or other CRUSH buckets", "who")
	}
	o := outcome{unchanged: true}
	var texts []string
	for _, word := range words {
		name, err := d.groupName(word)
		if err != nil {
			return outcome{}, err
		}
		state := "not set"
		if on {
			state = "set"
		}
		if d.setNoOut(name, on) {
			o.unchanged = false
		} else {
			state = "already " + state
		}
		texts = append(texts, fmt.Sprintf("noout is %s for %s", state, name))
	}
	o.text = strings.Join(texts, "; ")
	if left := d.noOut(); !on && len(left) > 0 {
		o.warning = "; it is still set for " + strings.Join(left, ", ")
	}
	return o, nil
}

// groupName returns the name under which the noout flag of an OSD or bucket is stored. It accepts a flagged bucket even
// if the bucket is no longer in the CRUSH map, so that its flag can still be cleared.
func (d *draft) groupName(word string) (string, error) {
	item, err := d.m.Crush().Select(word)
	switch id := osdmap.OSDID(item); {
	case err != nil && slices.Contains(d.noOut(), word):
		return word, nil
	case err != nil:
		return "", notFound("%v", err)
	case item.IsBucket():
		return d.m.Crush().ItemName(item), nil
	case !d.m.Exists(id) && !slices.Contains(d.noOut(), id.String()):
		return "", notFound("%v does not exist", id)
	default:
		return id.String(), nil
	}
}
