package mon

import (
	"strings"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// The time without a leader starts at the last contact, and not when the election timeout has expired.
func TestElectionLineIncludesTheSilence(t *testing.T) {
	c := New(Config{Name: "a"})
	c.Step(core.Time{Mono: time.Second}, core.Leading{Term: 1, Leader: entityOf("b")})
	c.Step(core.Time{Mono: 2 * time.Second}, core.Leading{Term: 1, Silence: 600 * time.Millisecond})
	c.Step(core.Time{Mono: 2100 * time.Millisecond}, core.Leading{Term: 2, Me: true})
	if text := c.lead.electionText(); !strings.HasSuffix(text, "after 0.7 s without a leader") {
		t.Error(text)
	}
}

// A leader logs neither the events that the log has, nor the ones that it may have had before it was trimmed.
func TestFaultEventsAreLoggedOnce(t *testing.T) {
	c := New(Config{Name: "a"})
	for range keptLines - 1 {
		c.st.lines = c.st.lines.appended(wire.LogLine{Time: 100})
	}
	c.st.lines = c.st.lines.appended(wire.LogLine{Time: 300, Who: faultsAuthor, Text: "logged"})
	c.faultEvents = []FaultEvent{{50, "trimmed"}, {200, "logged"}, {250, "new"}}
	d := &draft{st: c.st}
	for _, want := range []verdict{planned, done} {
		if got := (faultLines{}).plan(&leader{c: c}, d); got != want || len(d.story) != 1 || d.story[0].Text != "new" {
			t.Errorf("got %v with %+v, want %v", got, d.story, want)
		}
	}
}
