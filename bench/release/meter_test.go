package main

import (
	"testing"

	"zeph/internal/lab"
)

func TestTotalSpansRestarts(t *testing.T) {
	const killed, restarted, mon = 1, 2, 3
	m := meter{
		first: map[int]usage{killed: {lab.OSD, 100, 1000, 90}, mon: {lab.Mon, 0, 5, 70}},
		last: map[int]usage{
			killed: {lab.OSD, 101, 1010, 50}, restarted: {lab.OSD, 2, 20, 40}, mon: {lab.Mon, 0, 9, 70},
		},
	}
	if got, want := m.total(lab.OSD), (usage{moved: 3, written: 30, peak: 50}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
