package osd

import (
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// Each OSD reports a traced request's waiting time and disk time.
func TestTracedWrite(t *testing.T) {
	t.Parallel()
	m := newMini(t, 3)
	m.begin()
	m.write(1) // warm up, so that the traced write finds the object's state cached
	pool, _ := m.atlas.newest().Pool(1)
	id := placement.Object{Name: "o0"}.PG(&pool)
	client, _ := wire.ParseEntity("client.a")
	const waited = 5 * time.Millisecond
	var got *wire.Times
	m.reqs++
	m.asked[m.reqs] = func(body any, _ []byte, err error) {
		if err != nil {
			t.Fatal(err)
		}
		got = body.(*wire.WriteReply).Times
	}
	epoch := m.atlas.newest().Epoch()
	m.post(m.primary(id), core.Received{
		From: core.Peer{Entity: client, GID: 78}, Session: 1, Class: wire.Data, Epoch: epoch, Request: m.reqs, ID: 1, Type: wire.TypeWrite,
		Trace: &core.Trace{ID: 7, Arrived: m.now + miniHop - waited},
		Body:  &wire.Write{Target: wire.Target{PG: wire.PG(id), Object: "o0"}, Steps: []wire.Step{{Op: wire.StepWriteFull}}, Floor: wire.PGVersion{Epoch: epoch}},
	})
	m.run("traced write", time.Second, func() bool { return got != nil })
	if got.Inbox.Duration() != waited || got.Commit.Duration() != miniDisk || len(got.Copies) != 2 || got.Total < got.Inbox+got.Commit {
		t.Errorf("the primary reports %+v", got)
	}
	for _, c := range got.Copies {
		if c.Commit.Duration() != miniDisk || c.Took != wire.MicrosOf(2*miniHop)+c.Total || c.Total != c.Read+c.Commit {
			t.Errorf("a copy reports %+v", c)
		}
	}
}
