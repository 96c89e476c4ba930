package page

import (
	"fmt"
	"io/fs"
	"math"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"zeph/internal/web/ui"
)

// sights holds linear RGB matrices that simulate complete color vision deficiencies, from Machado, Oliveira and
// Fernandes (2009).
var sights = map[string][9]float64{
	"normal":       {1, 0, 0, 0, 1, 0, 0, 0, 1},
	"protanopia":   {0.152286, 1.052583, -0.204868, 0.114503, 0.786281, 0.099216, -0.003882, -0.048116, 1.051998},
	"deuteranopia": {0.367322, 0.860646, -0.227968, 0.280085, 0.672501, 0.047413, -0.011820, 0.042940, 0.968881},
	"tritanopia":   {1.255528, -0.076749, -0.178779, -0.078411, 0.930809, 0.147602, 0.004733, 0.691367, 0.303900},
}

// TestColours checks that the style sheet's PG state colors are distinguishable, and that text has enough contrast.
func TestColours(t *testing.T) {
	css, err := fs.ReadFile(ui.Files(), "style.css")
	if err != nil {
		t.Fatal(err)
	}
	// "unknown" is omitted, because it is distinguished by a dashed ring rather than by color.
	states := []string{"clean", "degraded", "recovering", "inactive", "inconsistent"}
	for _, theme := range []struct {
		name     string
		block    string
		distance float64
	}{
		{"dark", `:root \{[^}]*\}`, 17},
		{"light", `\[data-theme=light\] \{[^}]*\}`, 12},
	} {
		colours := map[string]colour{}
		for _, m := range regexp.MustCompile(`--([\w-]+): #([0-9a-f]{6})`).FindAllStringSubmatch(regexp.MustCompile(theme.block).FindString(string(css)), -1) {
			colours[m[1]] = parse(m[2])
		}
		texts := []string{"ink", "soft", "dim", "good", "busy", "warning", "error"}
		grounds := []string{"ground", "panel", "card"}
		for _, name := range slices.Concat(states, texts, grounds) {
			if _, found := colours[name]; !found {
				t.Fatalf("%s: the style sheet has no color --%s", theme.name, name)
			}
		}
		for name, sight := range sights {
			for i, a := range states {
				for _, b := range states[:i] {
					if d := distance(colours[a].seen(sight).lab(), colours[b].seen(sight).lab()); d < theme.distance {
						t.Errorf("%s, %s: %s and %s differ by %.1f, want %.0f", theme.name, name, a, b, d, theme.distance)
					}
				}
			}
		}
		for _, s := range states {
			if c := contrast(colours[s], colours["card"]); c < 3.2 {
				t.Errorf("%s: %s has a contrast of %.1f on a card, want 3.2", theme.name, s, c)
			}
		}
		for _, text := range texts {
			for _, ground := range grounds {
				if c := contrast(colours[text], colours[ground]); c < 4.5 {
					t.Errorf("%s: text in %s has a contrast of %.2f on %s, want 4.5", theme.name, text, c, ground)
				}
			}
		}
	}
}

// TestDistance checks distance against the published CIEDE2000 test data (Sharma, Wu and Dalal, 2005).
func TestDistance(t *testing.T) {
	for _, tt := range []struct {
		a, b [3]float64
		want float64
	}{
		{[3]float64{50, 2.6772, -79.7751}, [3]float64{50, 0, -82.7485}, 2.0425},
		{[3]float64{50, 2.5, 0}, [3]float64{73, 25, -18}, 27.1492},
		{[3]float64{60.2574, -34.0099, 36.2677}, [3]float64{60.4626, -34.1751, 39.4387}, 1.2644},
		{[3]float64{2.0776, 0.0795, -1.1350}, [3]float64{0.9033, -0.0636, -0.5514}, 0.9082},
	} {
		if got := distance(tt.a, tt.b); fmt.Sprintf("%.4f", got) != fmt.Sprintf("%.4f", tt.want) {
			t.Errorf("%v, %v: %.4f, want %.4f", tt.a, tt.b, got, tt.want)
		}
	}
}

// colour is linear RGB, from 0 to 1.
type colour [3]float64

func parse(hex string) colour {
	var c colour
	for i := range c {
		n, _ := strconv.ParseUint(hex[2*i:2*i+2], 16, 8)
		c[i] = float64(n) / 255
		if c[i] <= 0.04045 {
			c[i] /= 12.92
		} else {
			c[i] = math.Pow((c[i]+0.055)/1.055, 2.4)
		}
	}
	return c
}

// seen returns the color as perceived with the color vision deficiency that the matrix m simulates.
func (c colour) seen(m [9]float64) colour {
	var s colour
	for i := range s {
		s[i] = min(1, max(0, m[3*i]*c[0]+m[3*i+1]*c[1]+m[3*i+2]*c[2]))
	}
	return s
}

func (c colour) luminance() float64 { return 0.2126*c[0] + 0.7152*c[1] + 0.0722*c[2] }

// contrast returns the WCAG contrast ratio.
func contrast(a, b colour) float64 {
	x, y := a.luminance(), b.luminance()
	return (max(x, y) + 0.05) / (min(x, y) + 0.05)
}

// lab converts the color to CIELAB, using the D65 white point.
func (c colour) lab() [3]float64 {
	f := func(t float64) float64 {
		if t > 216.0/24389 {
			return math.Cbrt(t)
		}
		return (24389.0/27*t + 16) / 116
	}
	x := f((0.4124564*c[0] + 0.3575761*c[1] + 0.1804375*c[2]) / 0.95047)
	y := f(0.2126729*c[0] + 0.7151522*c[1] + 0.0721750*c[2])
	z := f((0.0193339*c[0] + 0.1191920*c[1] + 0.9503041*c[2]) / 1.08883)
	return [3]float64{116*y - 16, 500 * (x - y), 200 * (y - z)}
}

// distance returns the CIEDE2000 difference between two colors.
func distance(p, q [3]float64) float64 {
	const degree = math.Pi / 180
	pow7 := func(c float64) float64 { return math.Sqrt(math.Pow(c, 7) / (math.Pow(c, 7) + math.Pow(25, 7))) }
	g := 0.5 * (1 - pow7((math.Hypot(p[1], p[2])+math.Hypot(q[1], q[2]))/2))
	polar := func(c [3]float64) (chroma, hue float64) {
		a := c[1] * (1 + g)
		hue = math.Atan2(c[2], a) / degree
		if hue < 0 {
			hue += 360
		}
		return math.Hypot(a, c[2]), hue
	}
	c1, h1 := polar(p)
	c2, h2 := polar(q)
	dh, h := h2-h1, (h1+h2)/2
	switch {
	case c1*c2 == 0:
		dh, h = 0, h1+h2
	case dh > 180:
		dh -= 360
	case dh < -180:
		dh += 360
	}
	if c1*c2 != 0 && math.Abs(h2-h1) > 180 {
		if h < 180 {
			h += 180
		} else {
			h -= 180
		}
	}
	dL, dC, dH := q[0]-p[0], c2-c1, 2*math.Sqrt(c1*c2)*math.Sin(dh/2*degree)
	l, c := (p[0]+q[0])/2, (c1+c2)/2
	t := 1 - 0.17*math.Cos((h-30)*degree) + 0.24*math.Cos(2*h*degree) + 0.32*math.Cos((3*h+6)*degree) - 0.2*math.Cos((4*h-63)*degree)
	sl := 1 + 0.015*(l-50)*(l-50)/math.Sqrt(20+(l-50)*(l-50))
	sc, sh := 1+0.045*c, 1+0.015*c*t
	rt := -2 * pow7(c) * math.Sin(60*math.Exp(-math.Pow((h-275)/25, 2))*degree)
	return math.Sqrt(math.Pow(dL/sl, 2) + math.Pow(dC/sc, 2) + math.Pow(dH/sh, 2) + rt*dC/sc*dH/sh)
}
