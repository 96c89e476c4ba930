// Package svg draws plots that are legible on both light and dark backgrounds.
package svg

import (
	"bytes"
	"fmt"
	"html"
	"io"
	"os"
	"strconv"
)

// style is a style sheet for both light and dark backgrounds. Classes c0 to c5 select the colours of fills and lines.
const style = `<style>
text { font: 12px system-ui, sans-serif; fill: #24292f }
.title { font-size: 15px; font-weight: 600 }
.size { font-weight: 600 }
.small { font-size: 9px; fill: #57606a }
.share { stroke: #ffffff; stroke-width: 3; paint-order: stroke }
.grid { stroke: #d0d7de; stroke-width: 1 }
.bare { stroke: #24292f; stroke-width: 1.5; stroke-dasharray: 5 3 }
.ground { fill: #ffffff }
.c0 { color: #0969da } .c1 { color: #bc4c00 } .c2 { color: #1a7f37 } .c3 { color: #8250df } .c4 { color: #9a6700 } .c5 { color: #6e7781 }
.c0, .c1, .c2, .c3, .c4, .c5 { fill: currentColor }
.line { fill: none; stroke: currentColor; stroke-width: 2 }
@media (prefers-color-scheme: dark) {
text { fill: #e6edf3 }
.small { fill: #9da7b3 }
.share { stroke: #0d1117 }
.grid { stroke: #30363d }
.bare { stroke: #e6edf3 }
.ground { fill: #0d1117 }
.c0 { color: #58a6ff } .c1 { color: #f0883e } .c2 { color: #3fb950 } .c3 { color: #bc8cff } .c4 { color: #d29922 } .c5 { color: #8b949e }
}
</style>
`

// WriteFile calls draw and writes the resulting image to a file. If draw fails, the file is left unchanged.
func WriteFile(file string, draw func(io.Writer) error) error {
	var b bytes.Buffer
	if err := draw(&b); err != nil {
		return err
	}
	return os.WriteFile(file, b.Bytes(), 0o644)
}

// Begin starts an image of the given size, with a title for screen readers.
func Begin(w io.Writer, width, height int, title string) {
	fmt.Fprintf(w, "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %d %d\" role=\"img\" aria-labelledby=\"t\">\n", width, height)
	fmt.Fprintf(w, "<title id=\"t\">%s</title>\n", html.EscapeString(title))
	io.WriteString(w, style)
	fmt.Fprintf(w, "<rect class=\"ground\" width=\"%d\" height=\"%d\"/>\n", width, height)
}

// End finishes the image. It returns an error if a write to w failed.
func End(w io.Writer) error {
	_, err := io.WriteString(w, "</svg>\n")
	return err
}

// Colour returns the CSS class for the i-th colour.
func Colour(i int) string { return "c" + strconv.Itoa(i%6) }

// Text draws the string s at (x, y). The anchor is start, middle or end.
func Text(w io.Writer, x, y int, class, anchor, s string) {
	fmt.Fprintf(w, "<text x=\"%d\" y=\"%d\" class=\"%s\" text-anchor=\"%s\">%s</text>\n", x, y, class, anchor, html.EscapeString(s))
}
