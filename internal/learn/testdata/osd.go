// A solution to labs 8 to 10 for the Go starter, with a different design than the Python model solutions: there is no
// log, and every message carries the whole state.
package main

import (
	"encoding/json"
	"maps"
	"slices"
)

// State is a copy of the PG. It is replaced, never edited.
type State struct {
	Epoch    int               `json:"epoch"` // of the primary that made it
	Seq      int               `json:"seq"`   // increases with every request
	Objects  map[string]string `json:"objects"`
	Executed map[string]int    `json:"executed"` // the id of each client's latest write
}

func (s State) isNewerThan(other State) bool {
	return s.Epoch > other.Epoch || s.Epoch == other.Epoch && s.Seq > other.Seq
}

type Message struct {
	Type  string `json:"type"`
	Epoch int    `json:"epoch"`
	Seq   int    `json:"seq,omitempty"`
	State *State `json:"state,omitempty"`
}

type waiting struct {
	Request
	seq    int
	result string
}

type OSD struct {
	Node
	current Map
	state   State
	heard   []int       // the OSDs that have answered this primary's query; nil unless it is peering
	acked   map[int]int // the Seq that each acting OSD has on disk; nil unless this primary is active
	waiting []waiting
}

func (o *OSD) OnStart(disk map[string]json.RawMessage) {
	o.state = State{Objects: map[string]string{}, Executed: map[string]int{}}
	if text, ok := disk["state"]; ok {
		must(json.Unmarshal(text, &o.state))
	}
	o.tick()
}

func (o *OSD) OnPeek(object string) string { return o.state.Objects[object] }

func (o *OSD) OnMap(m Map) {
	o.current, o.heard, o.acked, o.waiting = m, nil, nil, nil
	if len(m.Acting) >= m.MinSize && m.Acting[0] == o.ID {
		o.heard = []int{o.ID}
		o.peer()
		o.resend()
	}
}

func (o *OSD) tick() {
	o.resend()
	o.After(100, o.tick)
}

func (o *OSD) resend() {
	var asked []int
	for _, in := range append([]Interval{o.current.Interval}, o.current.Past...) {
		for _, id := range in.Acting {
			if o.heard != nil && !slices.Contains(o.heard, id) && !slices.Contains(asked, id) {
				o.Send(id, Message{Type: "query", Epoch: o.current.Epoch})
				asked = append(asked, id)
			}
		}
	}
	for _, id := range o.current.Acting {
		if o.acked != nil && o.acked[id] < o.state.Seq {
			o.Send(id, Message{Type: "state", Epoch: o.current.Epoch, State: &o.state}) // to itself too
		}
	}
}

// peer activates the PG once a member of every past interval has answered.
func (o *OSD) peer() {
	for _, in := range o.current.Past {
		if len(in.Acting) >= o.current.MinSize && !slices.ContainsFunc(in.Acting, func(id int) bool { return slices.Contains(o.heard, id) }) {
			return
		}
	}
	o.heard, o.acked = nil, map[int]int{}
	o.state.Epoch, o.state.Seq = o.current.Epoch, 0
}

func (o *OSD) OnRequest(r Request) {
	if o.acked == nil {
		return
	}
	next := State{o.state.Epoch, o.state.Seq + 1, maps.Clone(o.state.Objects), maps.Clone(o.state.Executed)}
	if r.Op != "read" && r.ID > next.Executed[r.Client] {
		if r.Op == "write" {
			next.Objects[r.Object] = ""
		}
		next.Objects[r.Object] += r.Value
		next.Executed[r.Client] = r.ID
	}
	o.state, o.waiting = next, append(o.waiting, waiting{r, next.Seq, next.Objects[r.Object]})
	o.resend()
}

func (o *OSD) OnMessage(from int, m Message) {
	if m.Epoch != o.current.Epoch {
		return
	}
	if m.State != nil && m.State.isNewerThan(o.state) {
		o.state = *m.State
	}
	s := o.state
	switch {
	case m.Type == "query":
		o.Send(from, Message{Type: "info", Epoch: m.Epoch, State: &s})
	case m.Type == "info" && o.heard != nil:
		o.heard = append(o.heard, from)
		o.peer()
	case m.Type == "state":
		o.Store(map[string]any{"state": s})
		o.Sync(func() { o.Send(from, Message{Type: "ack", Epoch: m.Epoch, Seq: s.Seq}) })
	case m.Type == "ack":
		o.acked[from] = max(o.acked[from], m.Seq)
		for len(o.waiting) > 0 && !slices.ContainsFunc(o.current.Acting, func(id int) bool { return o.acked[id] < o.waiting[0].seq }) {
			o.Reply(o.waiting[0].Request, o.waiting[0].result)
			o.waiting = o.waiting[1:]
		}
	}
}
