package page

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"image"
	"image/color"
	"image/gif"
	"image/png"
	"maps"
	"os"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"
)

var animation = flag.String("animation", "", "write the README's animation to this file")

// TestAnimation generates the README's animation from a run: the primary dies when only one replica has a write.
func TestAnimation(t *testing.T) {
	if *animation == "" {
		t.Skip("make animation runs this")
	}
	const width, height = 720, 470
	p := newTab(t, 1366, 768)
	p.follow(serveSimulator(t).URL + "#lesson=one-pg&theme=dark")
	osds := p.osdsOfPG()
	p.press("w")
	p.rests("acknowledged")
	eval[any](p, fmt.Sprintf(`view.pause()
		const style = new CSSStyleSheet()
		style.replaceSync('#pgview { position: fixed; inset: 0; z-index: 9; width: %dpx; height: %dpx !important; border-radius: 0 }' +
			'.pg-head, .pg-controls { display: none } .pg-caption { height: 60px }')
		document.adoptedStyleSheets = [style]
		view.act({ do: 'hold', on: %q, from: %q }).then(() => view.put('B'))`, width, height, osds[0], osds[2]))

	var film gif.GIF
	var shots []image.Image
	shoot := func(phase float64, centiseconds int) {
		eval[any](p, fmt.Sprintf(`view.phase = %v, view.draw()`, phase))
		data, err := chromedp.Run(p.ctx, chromedp.CaptureScreenshot())
		if err != nil {
			t.Fatal(err)
		}
		shot, err := png.Decode(bytes.NewReader(data))
		if err != nil {
			t.Fatal(err)
		}
		shots, film.Delay = append(shots, shot), append(film.Delay, centiseconds)
	}
	playUntil := func(condition string, between int, rest int) {
		for !eval[bool](p, "!!("+condition+")") {
			eval[any](p, `view.next()`)
			for i := 1; i <= between && eval[bool](p, `view.moving.some(m => m.end_us <= view.to.us)`); i++ {
				shoot(float64(i)/float64(between+1), 7)
			}
			shoot(1, rest)
		}
		film.Delay[len(film.Delay)-1] = 150
	}
	shoot(1, 80)
	playUntil(logs+` === 'A durable,B durable|A durable,B durable|A durable' && view.moving.every(m => m.end_us <= view.to.us || m.to === '`+osds[2]+`')`, 4, 45)
	eval[any](p, fmt.Sprintf(`view.act({ do: 'kill', on: %q })`, osds[0]))
	shoot(1, 150)
	playUntil(`view.state.operations.at(-1).done`, 1, 14)
	film.Delay[len(film.Delay)-1] = 300

	film.Image = differences(shots, image.Rect(0, 0, width, height))
	film.Config = image.Config{ColorModel: film.Image[0].Palette, Width: width, Height: height}
	var file bytes.Buffer
	if err := gif.EncodeAll(&file, &film); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(*animation, file.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
}

// differences converts screenshots to the frames of a GIF, in which the pixels that have not changed are transparent.
func differences(shots []image.Image, area image.Rectangle) (frames []*image.Paletted) {
	palette := commonColors(shots, area)
	nearest := make(map[color.Color]uint8)
	shown := image.NewPaletted(area, palette)
	for _, shot := range shots {
		frame, changed := image.NewPaletted(area, palette), image.Rect(0, 0, 0, 0)
		for y := range area.Dy() {
			for x := range area.Dx() {
				c := shot.At(x, y)
				if nearest[c] == 0 {
					nearest[c] = uint8(1 + palette[1:].Index(c))
				}
				if shown.ColorIndexAt(x, y) != nearest[c] {
					shown.SetColorIndex(x, y, nearest[c])
					frame.SetColorIndex(x, y, nearest[c])
					changed = changed.Union(image.Rect(x, y, x+1, y+1))
				}
			}
		}
		frames = append(frames, frame.SubImage(cmp.Or(changed, image.Rect(0, 0, 1, 1))).(*image.Paletted))
	}
	return frames
}

// commonColors returns a transparent color, followed by the most frequent colors that are not too much alike. Few
// colors make a small file.
func commonColors(shots []image.Image, area image.Rectangle) color.Palette {
	const most, alike = 48, 14
	counts := make(map[color.RGBA]int)
	for i := 0; i < len(shots); i += 5 {
		for y := range area.Dy() {
			for x := range area.Dx() {
				counts[color.RGBAModel.Convert(shots[i].At(x, y)).(color.RGBA)]++
			}
		}
	}
	palette := color.Palette{color.RGBA{}}
	distance := func(a, b uint8) uint8 { return max(a, b) - min(a, b) }
	for i, c := range slices.SortedFunc(maps.Keys(counts), func(a, b color.RGBA) int { return counts[b] - counts[a] }) {
		isAlike := func(other color.Color) bool {
			o := other.(color.RGBA)
			return max(distance(c.R, o.R), distance(c.G, o.G), distance(c.B, o.B)) < alike
		}
		isBackground := i < 6
		if len(palette) < most && (isBackground || !slices.ContainsFunc(palette[1:], isAlike)) {
			palette = append(palette, c)
		}
	}
	return palette
}
