package page

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
	"zeph/internal/view"
	"zeph/internal/web/ui"
)

// growth is what the web UI's cluster diagram shows while a pool is being split and rebalanced.
type growth struct {
	Resize string
	Bars   []float64 // fill level of each OSD's bar, in percent
	Rings  int
	Blocks []int // for each replica on osd.0, its position in the initial grid, as 100*row + column
}

const readGrowth = `(() => {
	const all = selector => [...document.querySelectorAll(selector)]
	const corners = selector => all(selector).flatMap(e => [...e.getAttribute('d').matchAll(/M(\d+) (\d+)/g)])
	const block = 18 * Math.sqrt(parseInt(document.querySelector('.total').innerText) / 16) // the side of one of the first 16 cells
	return {
		Resize: document.querySelector('#resizes').innerText.trim(),
		Bars: all('.load i').map(bar => parseFloat(bar.style.width)),
		Rings: corners('.osd .upmap').length,
		Blocks: corners('[data-osd="0"] .cell:not(.none)').map(([, x, y]) => Math.floor(y / block) * 100 + Math.floor(x / block)),
	}
})()`

// TestLessonSplitsAndBalances checks what the web UI shows for the split-and-balance scenario before the PG split,
// after it, and at the end.
func TestLessonSplitsAndBalances(t *testing.T) {
	text, err := scenario.Text("split-and-balance")
	if err != nil {
		t.Fatal(err)
	}
	s, err := scenario.Parse("split-and-balance", text)
	if err != nil {
		t.Fatal(err)
	}
	run := sim.NewLive(sim.Options{Seed: 1, Scenario: s})
	if err := run.Begin(); err != nil {
		t.Fatal(err)
	}
	seconds := []int{6, 10, 22}
	var frames []view.Frame
	for _, second := range seconds {
		run.Advance(time.Duration(second) * time.Second)
		frames = append(frames, *run.Frame(0, ""))
	}
	p := newTab(t, 1440, 900)
	p.open(record(t, ui.About{Name: s.Name}, frames...) + "#play=0")
	show := func(i int) growth {
		t.Helper()
		p.rewind(i)
		p.wait(fmt.Sprintf(`parseFloat(document.querySelector('.clock').innerText) === %d`, seconds[i]))
		p.picture(fmt.Sprint("second-", seconds[i]))
		return eval[growth](p, readGrowth)
	}
	before, split, balanced := show(0), show(1), show(2)

	if want := "pool sim: 16 → 64 PGs; 64 split, 16 placed; waits while the flag norebalance is set"; split.Resize != want {
		t.Errorf("the progress is %q, want %q", split.Resize, want)
	}
	want := slices.Sorted(slices.Values(slices.Repeat(before.Blocks, 4)))
	if slices.Sort(split.Blocks); len(want) == 0 || !slices.Equal(split.Blocks, want) {
		t.Errorf("the cells at %v have divided into %v", before.Blocks, split.Blocks)
	}
	if len(before.Bars) != 12 || slices.Max(before.Bars) < 60 || before.Rings > 0 {
		t.Errorf("before the split: %+v, want uneven bars and no upmaps", before)
	}
	if len(balanced.Bars) != 12 || slices.Max(balanced.Bars) > 51 || balanced.Rings == 0 || balanced.Resize != "" {
		t.Errorf("at the end: %+v, want even bars and upmaps", balanced)
	}
}
