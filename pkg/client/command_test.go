package client

import (
	"errors"
	"strconv"
	"strings"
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

// forgetful is a monitor that loses every reply after its first page.
func forgetful(ev core.Received, cmd *wire.Command) core.Effect {
	if paged.IsLater(cmd) {
		return core.Fail{To: ev.Request, Err: wire.Overtaken.Errorf("gone")}
	}
	return core.Reply{To: ev.Request, Body: &wire.CommandReply{Size: 2, Checksum: 1}, Bulk: []byte("1")}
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
	c := connectTo(t, time.Hour, forgetful)
	c.cfg.Timeout = 50 * time.Millisecond
	if _, err := c.MonCommand(t.Context(), "echo", Args{"json": "12"}); !errors.Is(err, ErrTimeout) {
		t.Errorf("error %v", err)
	}
}
