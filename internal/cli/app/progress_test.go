package app

import (
	"testing"
	"time"

	_ "zeph/internal/test/testenv"
)

func TestProgressLine(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		label, unit string
		done, total int64
		want        string
	}{
		{"cat.jpg", "", 2 << 20, 8 << 20, "cat.jpg [==         ] 2.0 MiB / 8.0 MiB 1.0 MiB/s 6s left"},
		{"cat.jpg", "", 2 << 20, -1, "cat.jpg 2.0 MiB 1.0 MiB/s 2s"},
		{"demo:", "objects", 7, -1, "demo: 7 objects 2s"},
		{"grading", "runs", 0, 20, "grading [                                   ] 0 / 20 runs"},
		{"grown", "runs", 30, 20, "grown [====================================] 30 / 20 runs"},
		{"a name that is too long for the line", "", 2 << 20, 8 << 20, "a name that is too lo 2.0 MiB / 8.0 MiB 1.0 MiB/s 6s left"},
	} {
		p := Progress{label: c.label, unit: c.unit}
		p.Done.Store(c.done)
		p.Total.Store(c.total)
		if got := p.line(57, 2*time.Second); got != c.want {
			t.Errorf("got  %q\nwant %q", got, c.want)
		}
	}
}
