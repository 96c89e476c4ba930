package store

// Page counts the items of a listing to decide when a page is full.
type Page struct {
	left  int
	bytes int
}

// NewPage returns an empty page for at most max items. If max is 0 or less, the limit is MaxPage.
func NewPage(max int) Page {
	if max <= 0 || max > MaxPage {
		max = MaxPage
	}
	return Page{left: max}
}

// Full reports whether the page accepts no further items.
func (p *Page) Full() bool { return p.left == 0 || p.bytes >= MaxPageBytes }

// Add counts an item of the given size in bytes.
func (p *Page) Add(bytes int) {
	p.left--
	p.bytes += bytes
}
