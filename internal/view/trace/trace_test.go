package trace

import (
	"encoding/json"
	"testing"
	"time"

	_ "zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

const ms = time.Millisecond

// traced returns a 1 ms write that osd.3 replicates to osd.1 and osd.5.
func traced(change func(c *client.Traced)) *Trace {
	c := &client.Traced{
		PG: osdmap.PGID{Pool: 1, Seed: 3}, Acting: []osdmap.OSDID{3, 1, 5}, Object: "a.zeph-trace.1", Total: 1100 * time.Microsecond, Took: ms, Sends: 1,
		Primary: &wire.Times{Total: 800, Inbox: 10, Wait: 10, Read: 10, Commit: 500, Copies: []wire.CopyTimes{
			{OSD: 1, Sent: 30, Took: 600, Total: 500, Inbox: 10, Commit: 450},
			{OSD: 5, Sent: 30, Took: 700, Total: 600, Inbox: 10, Commit: 550},
		}},
	}
	change(c)
	return newTrace("a", false, c)
}

// grow adds the given duration to the operation's latency, as measured by both the client and the primary.
func grow(c *client.Traced, by time.Duration) {
	c.Total, c.Took = c.Total+by, c.Took+by
	c.Primary.Total += wire.MicrosOf(by)
}

func TestSlowestPartIsNamed(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		change func(c *client.Traced)
		want   string
	}{
		{"nothing is slow", func(*client.Traced) {}, "the disk of osd.5 took 0.55 ms of 1.10 ms"},
		{"disk of the primary", func(c *client.Traced) {
			grow(c, 300*ms)
			c.Primary.Commit += 300_000
		}, "the disk of osd.3 took 300 ms of 301 ms"},
		{"disk of a copy", func(c *client.Traced) {
			grow(c, 300*ms)
			c.Primary.Copies[0].Commit += 300_000
			c.Primary.Copies[0].Total += 300_000
			c.Primary.Copies[0].Took += 300_000
		}, "the disk of osd.1 took 300 ms of 301 ms"},
		{"slow disks that nothing waits for are not named", func(c *client.Traced) {
			grow(c, 300*ms)
			c.Primary.Commit += 200_000
			c.Primary.Copies[1].Took += 300_000
		}, "the network between osd.3 and osd.5 took 300 ms of 301 ms"},
		{"way to the primary", func(c *client.Traced) { c.Total, c.Took = 51*ms, 50*ms }, "the network between client and osd.3 took 49.2 ms of 51.0 ms"},
		{"a busy primary", func(c *client.Traced) {
			grow(c, 20*ms)
			c.Primary.Inbox += 20_000
			c.Primary.Copies[0].Sent += 20_000
			c.Primary.Copies[1].Sent += 20_000
		}, "osd.3 was busy: the write waited there for 20.0 ms of 21.1 ms"},
		{"a busy copy", func(c *client.Traced) {
			grow(c, 20*ms)
			c.Primary.Copies[1].Inbox += 20_000
			c.Primary.Copies[1].Total += 20_000
			c.Primary.Copies[1].Took += 20_000
		}, "osd.5 was busy: the write waited there for 20.0 ms of 21.1 ms"},
		{"a lease, or another write to the object", func(c *client.Traced) {
			grow(c, 20*ms)
			c.Primary.Wait += 20_000
			c.Primary.Copies[0].Sent += 20_000
			c.Primary.Copies[1].Sent += 20_000
		}, "the write waited in pg 1.3 on osd.3 for 20.0 ms of 21.1 ms"},
		{"a primary that is late", func(c *client.Traced) { grow(c, 20*ms) }, "osd.3 was busy: the write waited there for 20.1 ms of 21.1 ms"},
		{"the client", func(c *client.Traced) { c.Total, c.Sends = 2*time.Second, 3 }, "the client sent the request 3 times, which cost 1999 ms of 2000 ms"},
		{"an old copy", func(c *client.Traced) {
			grow(c, 300*ms)
			c.Primary.Copies[0] = wire.CopyTimes{OSD: 1, Sent: 30, Took: 300_000}
		}, "osd.1 took 300 ms of 301 ms; its release does not report a breakdown"},
		{"an old primary", func(c *client.Traced) { c.Primary = nil }, "osd.3 took 1.00 ms of 1.10 ms; its release does not report a breakdown"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			got := traced(tt.change)
			if got.Text != tt.want {
				t.Errorf("got  %s\nwant %s\n%s", got.Text, tt.want, got.Draw())
			}
			for _, s := range got.Stages {
				if s.TookUS < 0 || s.StartUS < 0 || s.StartUS+s.TookUS > got.TotalUS {
					t.Errorf("a stage outside of the operation: %+v", s)
				}
			}
		})
	}
}

func TestDraw(t *testing.T) {
	t.Parallel()
	got := traced(func(c *client.Traced) {
		grow(c, 300*ms)
		c.Primary.Copies[1].Commit += 300_000
		c.Primary.Copies[1].Total += 300_000
		c.Primary.Copies[1].Took += 300_000
	}).Draw()
	const want = `
            client             osd.3 (primary)    osd.1              osd.5
  0.10 ms   ├── write ────────▶│                  │                  │
  0.23 ms   │                  ├── sub-write ────▶│                  │
  0.23 ms   │                  ├── sub-write ───────────────────────▶│
  0.73 ms   │                  ● disk 0.50 ms     │                  │
  0.74 ms   │                  │                  ● disk 0.45 ms     │
  0.83 ms   │                  │◀─ done ──────────┤                  │
   301 ms   │                  │                  │                  ◆ disk 301 ms
   301 ms   │                  │◀─ done ─────────────────────────────┤
   301 ms   │◀─ done ──────────┤                  │                  │
`
	if "\n"+got != want {
		t.Errorf("got\n%s\nwant%s", got, want)
	}
}

// Other programs parse these JSON keys, so they must not change.
func TestJSON(t *testing.T) {
	t.Parallel()
	b, err := json.Marshal(traced(func(*client.Traced) {}).Messages[:2])
	const want = `[{"from":"client","to":"osd.3","type":"write","object":"a","request":1,"sent_us":100,"at_us":200},` +
		`{"from":"osd.3","to":"client","type":"write","reply":true,"object":"a","request":1,"sent_us":1000,"at_us":1100}]`
	if err != nil || string(b) != want {
		t.Errorf("got  %s, %v\nwant %s", b, err, want)
	}
}
