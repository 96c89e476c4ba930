package report

import (
	"bytes"
	_ "embed"
	"encoding/base64"
	"html/template"
	"strings"
	"sync"
)

// Page is a report. All of its text is plain text.
type Page struct {
	Title    string
	Sections []Section
}

// Section is a part of a page. Its fields are optional, and appear in this order.
type Section struct {
	Heading string
	Folded  bool     // show only the heading until the reader opens the section
	Text    []string // paragraphs
	Figures []Figure
	Table   *Table
	Code    string // preformatted, such as commands or a file
}

// Table is a table with a cell for each heading in each row.
type Table struct {
	Heads []string // a column is right-aligned unless its heading ends in "<", as in render.Columns
	Rows  [][]string
}

//go:embed page.html
var pageText string

var pageTemplate = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("page").Funcs(template.FuncMap{"image": imageURL, "column": columnOf}).Parse(pageText))
})

// HTML returns the page as a single file that loads nothing else and has no scripts.
func (p *Page) HTML() ([]byte, error) {
	var out bytes.Buffer
	err := pageTemplate().Execute(&out, p)
	return out.Bytes(), err
}

// imageURL returns a figure as a data URL, which lets the reader save it as an SVG file.
func imageURL(f Figure) (template.URL, error) {
	svg, err := f.Render("svg")
	return template.URL("data:image/svg+xml;base64," + base64.StdEncoding.EncodeToString(svg)), err
}

type column struct {
	Head string
	Left bool
}

func columnOf(t *Table, i int) (c column) {
	c.Head, c.Left = strings.CutSuffix(t.Heads[i], "<")
	return c
}
