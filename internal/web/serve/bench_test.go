package serve

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"zeph/internal/view"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// largeFrame returns the frame of a cluster with 1,000 OSDs and 32,768 PGs, of which one in a thousand has changed
// since the previous frame.
func largeFrame(n int, home map[string][]osdmap.OSDID) view.Frame {
	list := &status.PGList{Known: true, PGs: make([]status.PG, 0, 32_768)}
	for i := range 32_768 {
		ids := []osdmap.OSDID{osdmap.OSDID(i % 1000), osdmap.OSDID((i + 333) % 1000), osdmap.OSDID((i + 666) % 1000)}
		p := status.PG{PG: fmt.Sprintf("1.%x", i), Pool: "demo", State: "active+clean", Up: ids, Acting: ids, Primary: ids[0], Objects: 1000, Bytes: 4 << 30,
			Version: "1234'5678", Log: 1000, Interval: 1200, Clean: 1234, Epoch: 1234, Blocked: []osdmap.OSDID{}, ScrubMS: 1797796258654, DeepMS: 1797796258654, Seconds: int64(n)}
		if i%1000 == 0 {
			p.Objects += uint64(n)
		}
		list.PGs = append(list.PGs, p)
	}
	return view.Frame{PGs: list, Home: home}
}

// BenchmarkLargeCluster adds frames of a large cluster while a browser reads them.
func BenchmarkLargeCluster(b *testing.B) {
	first := largeFrame(0, map[string][]osdmap.OSDID{})
	for _, p := range first.PGs.PGs {
		first.Home[p.PG] = p.Up
	}
	answer, err := json.Marshal(first.PGs)
	if err != nil {
		b.Fatal(err)
	}
	two := [2]view.Frame{largeFrame(1, first.Home), largeFrame(2, first.Home)}
	f := newFeed()
	page, _ := f.open(0, owner)
	n, sent := 0, 0
	for b.Loop() {
		if err := json.Unmarshal(answer, new(status.PGList)); err != nil {
			b.Fatal(err)
		}
		if err := f.add(two[n%2], nil, time.UnixMilli(1e12+int64(n)*500)); err != nil {
			b.Fatal(err)
		}
		_, text, err := page.next(b.Context())
		if err != nil {
			b.Fatal(err)
		}
		n++
		for _, part := range text {
			sent += len(part)
		}
	}
	b.ReportMetric(float64(sent/n), "B/frame")
	b.ReportMetric(float64(f.bytes), "B/feed")
}
