package bucket

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"zeph/gateway/s3/internal/clock"
)

// extraDates is the entry of Object.Extra that holds a version's dates as JSON. Most versions do not need it. Older
// gateways preserve it, or drop it when they change Modified.
const extraDates = "dates"

// dates holds what Object.Modified cannot say, because that must increase from each version of a key to the next.
type dates struct {
	// Written is when the version was written, if its predecessor has a later date from a clock that was ahead.
	Written time.Time `json:"written,omitzero"`
	// Replaced covers the dates of the key's earlier content that this version or a later one may share or precede. It
	// is sorted.
	Replaced []seconds `json:"replaced,omitempty"`
}

// seconds is an inclusive range of Unix times.
type seconds [2]int64

// maxRanges bounds dates.Replaced. Beyond it, the latest ranges are merged.
const maxRanges = 4

func (o *Object) dates() dates {
	doc := o.Extra[extraDates]
	if doc == nil {
		return dates{}
	}
	var d dates
	if json.Unmarshal(doc, &d) != nil {
		return dates{} // Modified is never earlier than Written, so nothing expires early
	}
	return d
}

// setDates replaces o.Extra instead of modifying it.
func (o *Object) setDates(d dates) {
	if d.Written.IsZero() && len(d.Replaced) == 0 {
		if o.Extra[extraDates] != nil {
			o.Extra = withoutExtra(o.Extra, extraDates)
		}
		return
	}
	doc, err := json.Marshal(d)
	if err != nil {
		panic(err) // Written is earlier than a time that was parsed from JSON
	}
	extra := map[string][]byte{}
	maps.Copy(extra, o.Extra)
	extra[extraDates] = doc
	o.Extra = extra
}

// Written returns when the version was written. It is the date that clients see, and from which its age counts.
func (o *Object) Written() time.Time {
	if at := o.dates().Written; !at.IsZero() {
		return at
	}
	return o.Modified
}

// MayHaveReplaced reports whether a date that is not before the version's may belong to content that it replaced. That
// happens after two writes in one second, after a clock was ahead, and after a newer version was deleted.
func (o *Object) MayHaveReplaced(date time.Time) bool {
	replaced := o.dates().Replaced
	if len(replaced) == 0 {
		return false
	}
	if own := o.Written().Unix(); date.Unix() == own {
		return slices.ContainsFunc(replaced, func(r seconds) bool { return r[0] <= own && own <= r[1] })
	}
	return date.Unix() <= replaced[len(replaced)-1][1]
}

// date sets the dates of a version that is written now. previous is the key's current version, or nil. cluster is the
// cluster's time, before which no later write is dated.
func (o *Object) date(now, cluster time.Time, previous *Object) {
	var d dates
	o.Modified = now
	if previous != nil && !now.After(previous.Modified) {
		o.Modified, d.Written = previous.Modified.Add(1), now
	}
	o.setDates(d)
	if previous != nil {
		o.replaces(previous, cluster)
	}
}

// replaces records that o takes the place of the key's current version.
func (o *Object) replaces(previous *Object, cluster time.Time) {
	d, last := o.dates(), previous.Written().Unix()
	past := min(o.Written().Unix(), cluster.Unix())
	all := slices.Concat(d.Replaced, previous.dates().Replaced, []seconds{{last, last}})
	slices.SortFunc(all, func(a, b seconds) int { return slices.Compare(a[:], b[:]) })
	d.Replaced = nil
	for _, r := range all {
		n := len(d.Replaced)
		switch {
		case r[1] < past: // such a date shows by itself that the content has changed
		case n == maxRanges, n > 0 && r[0] <= d.Replaced[n-1][1]+1:
			d.Replaced[n-1][1] = max(d.Replaced[n-1][1], r[1])
		default:
			d.Replaced = append(d.Replaced, r)
		}
	}
	o.setDates(d)
}

// Date dates o as a write that replaces previous, which may be nil. A callback of Edit uses it if the edit counts as a
// write.
func (s *Store) Date(o, previous *Object) error {
	times := s.Times()
	now, err := times.Stamp()
	if err != nil {
		return fmt.Errorf("date the write: %w", err)
	}
	o.date(now, times.Cluster(), previous)
	return nil
}

// Times reads the gateway's clock and the cluster's time.
func (s *Store) Times() clock.Times { return s.clock.Now() }
