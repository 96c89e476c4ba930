package objecter

import (
	"fmt"
	"strings"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// watch executes the script command "watch". If the command has a "reply" argument, it first acknowledges the last
// notify with that reply.
func (p *play) watch(w []string) {
	if len(w) > 4 && w[3] == "reply" {
		p.watchState.Acknowledge(p.notified, []byte(w[4]))
	}
	p.step(Watch{Token: p.token(w[1]), Object: object(w[2]), State: &p.watchState})
}

// watchReply builds the reply for "ok N V [notify ID floor ID]".
func (p *play) watchReply(w []string, ev *core.Answered) {
	reply := &wire.WatchReply{Version: version(p.t, w[2])}
	if len(w) > 6 {
		p.notified = wire.Asker{GID: 9, Request: number(p.t, w[4])}
		reply.Notify, reply.Floor = p.notified, number(p.t, w[6])
	}
	ev.Body = reply
}

func showWatch(c core.Call, b *wire.Watch) string {
	s := fmt.Sprintf("watch id %d %s seen %v", c.ID, b.Object, b.Version)
	if b.Start {
		s += " start"
	}
	if b.Ack.Request != 0 {
		s += fmt.Sprintf(" ack %d %q", b.Ack.Request, c.Bulk)
	}
	return s
}

func showEvents(events []WatchEvent) string {
	var all []string
	for _, e := range events {
		if e.Kind == WatchNotified {
			all = append(all, fmt.Sprint(e.Kind, " ", e.Notify.Request))
		} else {
			all = append(all, fmt.Sprint(e.Kind, " ", e.Version))
		}
	}
	return "events [" + strings.Join(all, ", ") + "]"
}
