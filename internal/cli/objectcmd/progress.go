package objectcmd

import (
	"io"

	"zeph/internal/cli/app"
)

// startTransfer starts the progress bar for an object's data. If that data is shown or typed on a terminal, the bar
// would be drawn into it, so it only counts.
func startTransfer(a *app.App, name string, size int64, onTerminal bool) *app.Progress {
	if onTerminal {
		size = 0 // StartProgress draws nothing for an empty task
	}
	return a.StartProgress(name, "", size)
}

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
