package client

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/paged"
	"zeph/internal/run/realtime"
	"zeph/pkg/wire"
)

// connectTo returns a client of a monitor that passes its commands to a function.
func connectTo(t *testing.T, timeout time.Duration, command func(core.Received, *wire.Command) core.Effect) *Client {
	f := newFake(t)
	w := f.run("mon.b", f.cluster.FSID, []string{"control"}, func(ev core.Received) core.Effect {
		if cmd, ok := ev.Body.(*wire.Command); ok {
			return command(ev, cmd)
		}
		return f.mon(ev)
	})
	f.cluster.Mons = []realtime.ClusterMon{{Name: "b", Control: w.Addrs()[0].Addr}}
	return f.connect(func(c *Config) { c.Timeout = timeout })
}

// oldMonitor pages as release 0.11 does, which keeps only the client's latest reply to a command.
type oldMonitor struct {
	kept   string
	losses int // how many more replies it loses before their second page
}

func (m *oldMonitor) command(ev core.Received, cmd *wire.Command) core.Effect {
	text, isLater := cmd.Arg("offset")
	switch {
	case !isLater:
		m.kept, _ = cmd.Arg("json")
	case m.losses > 0:
		m.losses--
		return core.Fail{To: ev.Request, Err: wire.Overtaken.Errorf("gone")}
	}
	from, _ := strconv.Atoi(text)
	return core.Reply{To: ev.Request, Body: &wire.CommandReply{Size: uint64(len(m.kept))}, Bulk: []byte(m.kept[from : from+1])}
}

func TestPagesOfAnOldMonitor(t *testing.T) {
	t.Parallel()
	c := connectTo(t, time.Hour, (&oldMonitor{losses: 2}).command)
	var wg sync.WaitGroup
	for i := range 10 {
		wg.Go(func() {
			want := strings.Repeat(strconv.Itoa(i), 8)
			if a, err := c.MonCommand(t.Context(), "echo", Args{"json": want}); err != nil || string(a.JSON) != want {
				t.Errorf("got %v, %v; want %s", a, err, want)
			}
		})
	}
	wg.Wait()
	if len(c.turns.byName) != 0 {
		t.Errorf("turns are left: %v", c.turns.byName)
	}
}

func TestCommandStartsAgainAfterAnElection(t *testing.T) {
	t.Parallel()
	cache, requests := paged.NewCache(1<<30), 0
	c := connectTo(t, time.Hour, func(ev core.Received, cmd *wire.Command) core.Effect {
		requests++
		if requests == 2 {
			cache = paged.NewCache(1 << 30)
		}
		var page paged.Page
		var err *wire.Error
		if paged.IsLater(cmd) {
			page, err = cache.Later(0, ev.From, cmd)
		} else {
			page, err = cache.First(0, ev.From, cmd, []byte(strings.Repeat(strconv.Itoa(requests), 2*paged.PageBytes)))
		}
		if err != nil {
			return core.Fail{To: ev.Request, Err: err}
		}
		return core.Reply{To: ev.Request, Body: &wire.CommandReply{Size: page.Size, Checksum: page.Checksum}, Bulk: page.Bulk}
	})
	a, err := c.MonCommand(t.Context(), "pg ls", nil)
	if err != nil {
		t.Fatal(err)
	}
	if len(a.JSON) != 2*paged.PageBytes || a.JSON[0] == '1' || a.JSON[0] != a.JSON[len(a.JSON)-1] {
		t.Errorf("%d bytes, from %c to %c", len(a.JSON), a.JSON[0], a.JSON[len(a.JSON)-1])
	}
}

func TestRestartsEnd(t *testing.T) {
	t.Parallel()
	c := connectTo(t, time.Hour, (&oldMonitor{losses: 1 << 30}).command)
	c.cfg.Timeout = 50 * time.Millisecond
	if _, err := c.MonCommand(t.Context(), "echo", Args{"json": "12"}); !errors.Is(err, ErrTimeout) {
		t.Errorf("error %v", err)
	}
}

func TestWaitForATurnEnds(t *testing.T) {
	t.Parallel()
	var turns commandLocks
	turn, err := turns.take(t.Context(), "a", false, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer turn.release()
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := turns.take(canceled, "a", true, time.Hour); !errors.Is(err, context.Canceled) {
		t.Errorf("with a canceled context: %v", err)
	}
	if _, err := turns.take(t.Context(), "a", true, 0); !errors.Is(err, ErrTimeout) {
		t.Errorf("without time: %v", err)
	}
	if _, err := turns.take(t.Context(), "a", false, 0); err != nil {
		t.Errorf("after the others have given up: %v", err)
	}
	if turn.keepAlone() {
		t.Error("a command that has overlapped with another counts as alone")
	}
}
