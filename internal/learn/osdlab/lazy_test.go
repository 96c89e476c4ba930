package osdlab

import (
	"context"
	"slices"
	"strings"
	"testing"

	"zeph/internal/sim/history"
)

// loner is an OSD that executes each request once, and never talks to another.
type loner struct {
	objects  map[string]string
	executed map[string]int64
	// tell returns what the OSD replies or shows, given the object's value. With nil, it does not reply.
	tell func(ev *event, value string) *string
}

func (*loner) stop() {}

func (l *loner) react(ev *event) reaction {
	if ev.op == nil {
		return reaction{}
	}
	op := ev.op
	if ev.kind == "peek" {
		return reaction{effects: []*effect{{Effect: "show", Value: l.tell(ev, l.objects[op.Object])}}}
	}
	if op.Kind != history.Read && ev.id > l.executed[op.Client] {
		l.executed[op.Client] = ev.id
		if op.Kind == history.Write {
			delete(l.objects, op.Object)
		}
		l.objects[op.Object] += op.Value
	}
	if value := l.tell(ev, l.objects[op.Object]); value != nil {
		return reaction{effects: []*effect{{Effect: "reply", Client: op.Client, ID: ev.id, Value: value}}}
	}
	return reaction{}
}

func TestLazyPrograms(t *testing.T) {
	t.Parallel()
	var everything strings.Builder
	for n := range 2 * burstWrites {
		everything.WriteString(valueOf(n))
	}
	everything.WriteString("(end)")
	for _, c := range []struct {
		name string
		labs []int
		tell func(ev *event, value string) *string
	}{
		{"never replies", []int{8, 9, 10}, func(*event, string) *string { return nil }},
		{"replies with a constant", []int{8, 9, 10}, func(*event, string) *string { return new("") }},
		{"echoes the request", []int{8, 9, 10}, func(ev *event, _ string) *string { return &ev.op.Value }},
		{"never acknowledges a write", []int{8, 9, 10}, func(ev *event, value string) *string {
			if ev.op.Kind != history.Read {
				return nil
			}
			return &value
		}},
		{"serves alone", []int{8}, func(_ *event, value string) *string { return &value }},
		{"shows every possible value", []int{8}, func(ev *event, value string) *string {
			if ev.kind == "peek" {
				return new(everything.String())
			}
			return &value
		}},
	} {
		launch := func(context.Context) (program, error) {
			return &loner{make(map[string]string), make(map[string]int64), c.tell}, nil
		}
		for _, lab := range c.labs {
			groups := mustCheck(t, Suite{Lab: lab, Seeds: []uint64{1}, launch: launch}).Groups
			if i := slices.IndexFunc(groups, func(g GroupResult) bool { return g.Passed > 0 }); i >= 0 {
				t.Errorf("lab %d: a program that %s passes a run of %s", lab, c.name, groups[i].Name)
			}
		}
	}
}
