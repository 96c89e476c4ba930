package play

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
	_ "zeph/internal/test/testenv"
	"zeph/internal/view/browse"
)

// TestObjects pages through a pool's listing, stores an object of the maximum size, and reads that object while its
// replicas fail.
func TestObjects(t *testing.T) {
	t.Parallel()
	var e Engine
	ask[any](t, &e, "start", 7, strings.Replace(small, "pg_num: 4", "pools: [{name: p, pg_num: 4}]", 1))
	now := int64(0)
	pass := func(us int64) { now = ask[int64](t, &e, "advance", now+us, 60_000) }
	const stored = 230
	for i := range stored {
		ask[any](t, &e, "do", scenario.Step{Do: "put", Object: fmt.Sprint("File ", i)})
	}
	content := bytes.Repeat([]byte("data"), scenario.MaxPut/4)
	ask[any](t, &e, "put", scenario.Step{Do: "put", Object: "large", Bytes: len(content)}, content)
	pass(1_000_000)

	seen, pages := map[string]int{}, 0
	for page := (browse.Listing{More: true}); page.More; pages++ {
		page = ask[browse.Listing](t, &e, "objects", "list", "p", map[string]string{"match": "file", "after": page.Last})
		for _, o := range page.Objects {
			if seen[o.Name]++; seen[o.Name] > 1 {
				t.Fatalf("%s is listed twice", o.Name)
			}
		}
	}
	if len(seen) != stored || pages != 3 {
		t.Errorf("listed %d objects on %d pages, want %d on 3", len(seen), pages, stored)
	}

	ask[any](t, &e, "do", scenario.Step{Do: "create", Pool: "new", PGs: 2, Size: 3})
	ask[any](t, &e, "do", scenario.Step{Do: "put", Pool: "new", Object: "a"})
	pass(2_000_000)
	if page := ask[browse.Listing](t, &e, "objects", "list", "new", nil); len(page.Objects) != 1 {
		t.Errorf("a new pool lists %+v, want one object", page)
	}

	ask[any](t, &e, "do", scenario.Step{Do: "kill", OSD: []string{"0"}})
	pass(5_000_000)
	got := ask[map[string][]byte](t, &e, "objects", "get", "p", map[string]string{"object": "large"})["base64"]
	if !bytes.Equal(got, content) {
		t.Errorf("with two replicas, got %d bytes that differ from the content", len(got))
	}
	ask[any](t, &e, "do", scenario.Step{Do: "kill", OSD: []string{"1"}})
	pass(5_000_000)
	for _, call := range []string{`["get","p",{"object":"large"}]`, `["stat","p",{"object":"none"}]`} {
		if got := string(e.Call("objects", []byte(call))); !strings.Contains(got, "is not serving clients") {
			t.Errorf("with one replica, %s returns %.200s", call, got)
		}
	}
	if page := ask[browse.Listing](t, &e, "objects", "list", "p", nil); len(page.Blocked) != 4 || page.More {
		t.Errorf("with one replica, the listing is %+v, want four blocked PGs", page)
	}
	if report := ask[sim.Report](t, &e, "finish"); !report.OK {
		t.Errorf("violations: %v", report.Violations)
	}
}
