package lab

import (
	"os"
	"path/filepath"
	"slices"

	"zeph/internal/fault"
)

// oldCut is a network fault in the lab.json of a release up to 0.13.
type oldCut struct {
	Daemon string   `json:"of"`
	From   []string `json:"from,omitempty"`
	Way    string   `json:"way,omitempty"`
	Refuse bool     `json:"refuse,omitempty"`
	Large  bool     `json:"large,omitempty"`
	Port   string   `json:"port,omitempty"`
	Queue  int      `json:"queue,omitempty"`
	Loss   int      `json:"loss,omitempty"` // per million
}

// adoptOldCuts moves the faults in lab.json to the list. If that fails, as on a full disk, the next update tries again.
func (l *Lab) adoptOldCuts(s *state) {
	if len(s.OldCuts) == 0 {
		return
	}
	listed, _ := l.FaultList().List()
	copies := fault.Matching(listed, (*fault.Fault).IsFiltered) // release 0.13 has listed them too, but without details
	var adopted []fault.Fault
	for _, c := range s.OldCuts {
		f := fault.Fault{
			Verb: fault.Cut, Side: []string{c.Daemon}, From: c.From, Way: c.Way, Port: c.Port, Queue: c.Queue,
			Share: c.Loss / 100, InFilter: s.hasFilter(),
		}
		switch {
		case c.Queue > 0:
			f.Verb = fault.Delay
		case c.Loss > 0:
			f.Verb = fault.Drop
		case c.Large:
			f.Verb = fault.Shrink
		case c.Refuse:
			f.Verb = fault.Refuse
		case c.Port != "":
			f.Verb = fault.Block
		}
		f.OfRun = slices.ContainsFunc(copies, func(old fault.Fault) bool {
			return old.OfRun && old.Daemon() == c.Daemon && slices.Equal(old.From, c.From)
		})
		adopted = append(adopted, f)
	}
	if l.FaultList().End(copies) != nil || l.startFaults(adopted...) != nil {
		return
	}
	s.OldCuts = nil
	for _, d := range s.Daemons { // release 0.12 had a file for each daemon's gate
		os.Remove(filepath.Join(string(l.FaultList()), d.Name))
	}
}
