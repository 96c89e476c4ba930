package mon

import (
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/wire"
)

// watchHealth runs the health checks once a second, logs those that are raised or cleared, and expires mutes. It
// also continues the story.
func (l *leader) watchHealth(v *softstate.View) {
	second := l.c.now.Mono / time.Second
	if second == l.watchedSecond {
		return
	}
	l.watchedSecond = second
	l.tellStory(v)
	mutes := l.c.st.mutes()
	l.soft.ForgetMoves(v.History)
	// omit object names, because all clients can read the cluster log
	h := l.checker.Health(v, mutes, func(string) bool { return false })
	lines, ended := l.watch.Compare(v, h, mutes)
	for _, m := range ended {
		stored := configEdit{Who: muteTarget, Name: m.Code, Value: l.c.st.setFor(m.Code, muteTarget)}
		l.enqueue(&endMute{stored, m.Why}, gathered)
	}
	if len(lines) > 0 {
		l.enqueue(&logMessages{lines}, gathered)
	}
}

// logMessages is an intent (a queued state change) that only appends lines to the cluster log.
type logMessages struct {
	lines []wire.LogLine
}

func (n *logMessages) absorb(_ *leader, other intent) bool {
	o, ok := other.(*logMessages)
	if ok {
		n.lines = append(n.lines, o.lines...)
	}
	return ok
}

func (*logMessages) cancel(*leader, *wire.Error) {}

func (n *logMessages) plan(_ *leader, d *draft) verdict {
	if d.st.m == nil {
		return done
	}
	d.lines = append(d.lines[:len(d.lines):len(d.lines)], n.lines...)
	return planned
}
