package main

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestCompare(t *testing.T) {
	const (
		crash    = -1
		allClear = "No event is consistently worse"
		finding  = "reboot:light: data moved: 30.0 MiB instead of 1.00 MiB"
		rerun    = "Run them with -events reboot:light\n"
	)
	for name, c := range map[string]struct {
		moved []int64 // MiB in each reboot of the subject; every other run moves 1 MiB
		limit time.Duration
		sides []int // of all runs, which take a minute each
		want  string
	}{
		"equal":      {[]int64{1}, time.Hour, []int{0, 1, 1, 0}, allClear},
		"outlier":    {[]int64{30, 1}, time.Hour, []int{0, 1, 1, 0, 1, 0}, allClear},
		"regression": {[]int64{20, 50, 30}, time.Hour, []int{0, 1, 1, 0, 1, 0, 0, 1}, finding},
		"no time":    {[]int64{30, 30}, 7 * time.Minute, []int{0, 1, 1, 0, 1, 0}, rerun},
		"failed run": {[]int64{crash}, time.Hour, []int{0, 1, 0}, rerun},
	} {
		synctest.Test(t, func(t *testing.T) {
			var sides []int
			script := c.moved
			measure := func(_ context.Context, tr trial, side int) (reading, error) {
				time.Sleep(time.Minute)
				sides = append(sides, side)
				moved := int64(1)
				if tr.event == "reboot" && side == subject {
					moved, script = script[0], script[1:]
				}
				if moved == crash {
					return reading{}, errors.New("an OSD has crashed")
				}
				return reading{osds: usage{moved: moved << 20}}, nil
			}
			runner := comparer{measure: measure, deadline: time.Now().Add(c.limit), progress: io.Discard}
			results, err := runner.compare(t.Context(), []trial{{"reboot", "light"}, {"join", "light"}})
			if (err != nil) != slices.Contains(c.moved, crash) || !slices.Equal(sides, c.sides) {
				t.Errorf("%s: ran the sides %v, want %v; error: %v", name, sides, c.sides, err)
			}
			var report strings.Builder
			printReport(&report, [2]string{"new", "old"}, results)
			for _, line := range []string{allClear, finding, rerun} {
				if strings.Contains(report.String(), line) != (line == c.want) {
					t.Errorf("%s: want only the conclusion %q:%s", name, c.want, &report)
				}
			}
		})
	}
}
