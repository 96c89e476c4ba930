package objectcmd

import (
	"io"

	"zeph/pkg/cli/app"
)

// counted is a Writer that counts bytes for the progress bar.
type counted struct {
	io.Writer
	p *app.Progress
}

func (c counted) Write(b []byte) (int, error) {
	n, err := c.Writer.Write(b)
	c.p.Add(n)
	return n, err
}
