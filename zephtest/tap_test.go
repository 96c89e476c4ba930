package zephtest_test

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"zeph/internal/net/messenger"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// Every daemon's messages can be tapped, including those of a monitor that is not the leader. A tapped write shows its
// object name and result, but not its data.
func TestTap(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 3, 3)
	pool, cl := c.Pool("demo"), c.Client()
	read := func(daemon, from string) (got messenger.Tapped) {
		t.Helper()
		var answer *client.Answer
		var err error
		if mon, ok := strings.CutPrefix(daemon, "mon."); ok {
			answer, err = cl.MonCommand(t.Context(), "tap", client.Args{"from": from, "mon": mon})
		} else {
			answer, err = cl.OSDCommand(t.Context(), osdmap.OSDID(daemon[len("osd.")]-'0'), "tap", client.Args{"from": from})
		}
		if err == nil {
			err = json.Unmarshal(answer.JSON, &got)
		}
		if err != nil {
			t.Fatal(err)
		}
		if bytes.Contains(answer.JSON, []byte("miaow")) {
			t.Errorf("%s shows the content of an object", daemon)
		}
		return got
	}
	daemons := []string{"osd.0", "osd.1", "osd.2", "mon.a", "mon.b", "mon.c"}
	for _, d := range daemons {
		read(d, "0")
	}
	if _, err := pool.Put(t.Context(), "cat.jpg", strings.NewReader("miaow"), client.PutOptions{}); err != nil {
		t.Fatal(err)
	}
	c.Command(nil, "osd tree", nil)
	written := false
	for _, d := range daemons {
		var got messenger.Tapped
		c.Wait(d+" shows a message", func(*status.Status) bool { // a follower may be idle until the next Raft heartbeat
			got = read(d, "1")
			return len(got.Messages) > 0
		})
		for _, m := range got.Messages {
			if m.Self != d || m.Command == "tap" {
				t.Errorf("%s shows %+v", d, m)
			}
			written = written || m.Type == "write" && m.Object == "cat.jpg" && m.PG != "" && m.Result == "ok" && m.Took > 0
		}
	}
	if !written {
		t.Error("no daemon shows the answer to the write")
	}
}
