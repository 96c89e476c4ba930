package serve

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"zeph/internal/view/browse"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// TestListAroundBlockedPGs lists a pool without replicas after one of its OSDs has died. All blocked PGs but one are
// known beforehand, so the lister has to find that one by waiting.
func TestListAroundBlockedPGs(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 2)
	c.Command(nil, "pool create", client.Args{"name": "app", "pg_num": "8", "size": "1", "yes": "true"})
	pool, err := c.Client().Pool(t.Context(), "app")
	if err != nil {
		t.Fatal(err)
	}
	var readable, blocked []string
	for i := range 40 {
		name := fmt.Sprint("object", i)
		if _, err := pool.Put(t.Context(), name, strings.NewReader("x"), client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
		var at status.PGMap
		c.Command(&at, "pg map", client.Args{"pool": "app", "object": name})
		if at.Acting[0] == 0 {
			readable = append(readable, name)
		} else if !slices.Contains(blocked, at.PG) {
			blocked = append(blocked, at.PG)
		}
	}
	c.Kill("osd.1")
	l := &lister{pool: pool, blocked: make(map[string]bool)}
	for _, pg := range blocked[1:] {
		l.blocked[pg] = true
	}
	page := browse.Page(l.objects(t.Context()), "")
	var listed []string
	for _, o := range page.Objects {
		listed = append(listed, o.Name)
	}
	for _, names := range [][]string{readable, blocked, listed, page.Blocked} {
		slices.Sort(names)
	}
	if !slices.Equal(listed, readable) || !slices.Equal(page.Blocked, blocked) || page.More || page.Trouble != "" {
		t.Errorf("the page is %+v, want only the objects %q, and the blocked PGs %q", page, readable, blocked)
	}
}
