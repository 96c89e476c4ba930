package view

import (
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/status"
)

// addNewOSDs replaces a headline of good health if there are OSDs that have never been up. They hold no data, so any
// other news comes first.
func (v *Verdict) addNewOSDs(s *status.Status, daemons []Daemon) {
	late := slices.DeleteFunc(slices.Clone(s.OSDs.Down), func(g status.Going) bool { return !g.NeverUp })
	var starting []string
	for _, d := range daemons {
		if d.State == Starting {
			starting = append(starting, d.Name)
		}
	}
	switch {
	case v.Level != Good:
	case len(late) > 0 && !mutesDown(s):
		v.Level, v.Headline = Warn, subject("", "", namesOf(late))+" not joining as expected"
		v.Detail = fmt.Sprintf("%v has had its id %s", late[0].OSD, sinceText(late, false))
		advice := fmt.Sprintf("start %s, or read the daemon's log; to release an id that you do not need: zeph osd purge %s",
			strings.Join(namesOf(late[:min(len(late), maxNamed)]), ", "), idsOf(late))
		v.Next = orWaiting(late, daemons, Answer{Level: Warn, Text: needsAction, Detail: advice})
	case len(starting) > 0:
		v.Level, v.Headline, v.Detail = Busy, subject("", "", starting)+" starting", ""
	case len(s.OSDs.Joining) > 0:
		var names []string
		for _, id := range s.OSDs.Joining {
			names = append(names, id.String())
		}
		v.Level, v.Headline, v.Detail = Busy, subject("", "", names)+" joining", ""
	}
}
