package zephtest_test

import (
	"fmt"
	"strings"
	"testing"

	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/zephtest"
)

// A dead store fails every read, which says nothing about the objects. Whichever OSD it belongs to, clients must not be
// told that they are corrupt.
func TestDeadStoreIsNotCorruption(t *testing.T) {
	t.Parallel()
	for _, request := range []string{"put", "get"} {
		for _, isErasure := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, erasure %v", request, isErasure), func(t *testing.T) {
				bubble.Test(t, func(t *testing.T) { tryDeadPrimary(t, request, isErasure) })
			})
		}
	}
}

func tryDeadPrimary(t *testing.T, request string, isErasure bool) {
	c := zephtest.Start(t, 1, 4)
	var pool client.Pool
	if isErasure {
		pool = c.ErasurePool("demo", 2, 2)
	} else {
		pool = c.Pool("demo")
	}
	put := func(text string) {
		if _, err := pool.Put(t.Context(), "a", strings.NewReader(text), client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	want := "old"
	put(want)
	var at struct {
		Acting []osdmap.OSDID `json:"acting"`
	}
	c.Command(&at, "pg map", client.Args{"pool": "demo", "object": "a"})
	exit := c.FailStore(at.Acting[0])
	if request == "put" {
		want = "new"
		put(want)
	}
	if data, _, err := pool.Get(t.Context(), "a"); err != nil || string(data) != want {
		t.Errorf("got %q, %v", data, err)
	}
	if err := exit(); err == nil || !strings.Contains(err.Error(), "the store failed") {
		t.Errorf("the OSD exited with %v", err)
	}
}
