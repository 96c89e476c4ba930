package workload

import (
	"fmt"
	"slices"
	"time"

	"zeph/internal/sim/scenario"
)

// Client describes one of the clients of a run.
type Client struct {
	Name     string
	Workload int // index in Scenario.ByWorkload and Plan.Parts
	IsWriter bool
	Lanes    int           // number of closed loops; 0 if the client is idle, or gets its requests from Arrivals
	Think    time.Duration // longest pause between two requests in a lane
}

// Clients returns the clients of a filled scenario, by workload and with the writers first.
func Clients(s *scenario.Scenario) (all []Client) {
	for i, one := range s.ByWorkload() {
		w := &one.Workload
		c, prefix := Client{Workload: i, Think: w.Think}, ""
		if !one.IsIdle() && !isOpen(w) {
			c.Lanes = w.Lanes
		}
		if w.Name != "" {
			prefix = w.Name + "-"
		}
		for n := range w.Writers {
			c.Name, c.IsWriter = fmt.Sprint(prefix, "w", n), true
			all = append(all, c)
		}
		for n := range w.Readers {
			c.Name, c.IsWriter = fmt.Sprint(prefix, "r", n), false
			all = append(all, c)
		}
	}
	return all
}

// Names returns the names of a scenario's Workloads, if it has any.
func Names(s *scenario.Scenario) (names []string) {
	for _, one := range s.ByWorkload()[:len(s.Workloads)] {
		names = append(names, one.Workload.Name)
	}
	return names
}

// Parts returns the plan of each workload, which is p itself unless the scenario has Workloads.
func (p *Plan) Parts() []*Plan {
	if p.parts == nil {
		return []*Plan{p}
	}
	return p.parts
}

// IsTrace reports whether one of the Parts replays a trace.
func (p *Plan) IsTrace() bool { return p.w.Trace != "" }

// Label returns the start of a message about one of the Parts, which is empty if the scenario has no Workloads.
func (p *Plan) Label() string {
	if p.w.Name == "" {
		return ""
	}
	return "workload " + p.w.Name + ": "
}

// PartOf returns the one of the Parts to which a client belongs.
func (p *Plan) PartOf(client int) *Plan {
	for _, part := range slices.Backward(p.parts) {
		if part.firstClient <= client {
			return part
		}
	}
	return p
}

// addParts plans each of a scenario's Workloads.
func (p *Plan) addParts(s *scenario.Scenario) error {
	clients := 0
	for _, one := range s.ByWorkload() {
		w := &one.Workload
		part, err := New(one, p.seed, p.open)
		if err != nil {
			return fmt.Errorf("workload %s: %w", w.Name, err)
		}
		part.firstClient = clients
		clients += w.Writers + w.Readers
		p.parts = append(p.parts, part)
		for _, note := range part.Notes {
			p.Notes = append(p.Notes, part.Label()+note)
		}
	}
	return nil
}

// prefixOf returns what starts the names of a workload's objects, so that no other workload uses them. It is empty if
// the objects are the scenario's own.
func prefixOf(s *scenario.Scenario) string {
	w := &s.Workload
	usesSharedData := w.Data == nil && s.Data != nil
	if w.Name == "" || usesSharedData {
		return ""
	}
	return w.Name + "/"
}
