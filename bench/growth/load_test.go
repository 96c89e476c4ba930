package main

import (
	"testing"

	_ "zeph/internal/test/testenv"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

func TestMovedBytes(t *testing.T) {
	was := []status.PG{{PG: "1.0", Acting: []osdmap.OSDID{0, 1}}, {PG: "1.1", Acting: []osdmap.OSDID{0, 1}}}
	is := []status.PG{{PG: "1.0", Acting: []osdmap.OSDID{1, 0}, Bytes: 100}, {PG: "1.1", Acting: []osdmap.OSDID{2, 1}, Bytes: 10}}
	if got := movedBytes(was, is); got != 10 {
		t.Errorf("%v, expected 10", got)
	}
}

func TestAdded(t *testing.T) {
	was := map[osdmap.OSDID]osdmap.Epoch{0: 3}
	if got := added(was, map[osdmap.OSDID]osdmap.Epoch{0: 9, 1: 7, 2: 7, 3: 8}); got != 2 {
		t.Errorf("%d epochs, expected 2", got)
	}
}
