package objectcmd

import (
	"io"
	"sync/atomic"
	"time"

	"github.com/cheggaaa/pb/v3"

	"zeph/pkg/cli/app"
	"zeph/pkg/cli/render"
)

// progress shows the progress of a transfer on a terminal: a bar with speed and remaining time.
type progress struct {
	bar   *pb.ProgressBar // nil without a terminal, or if there is nothing to transfer
	out   io.Writer       // the terminal
	begun time.Time
	bytes atomic.Int64
}

// Templates for the progress line. If the total is known, it shows a bar, the amount, the speed and the remaining time;
// otherwise it shows the amount, the speed and the elapsed time.
const (
	progressLine = `{{string . "prefix"}} {{bar . "[" "=" ">" " " "]"}} {{counters . }} {{speed . "%s/s" "…"}} {{rtime . "%s left" "%s" ""}}`
	endlessLine  = `{{string . "prefix"}} {{counters . }} {{speed . "%s/s" "…"}} {{etime .}}`
	counterLine  = `{{string . "prefix"}}: {{counters . }} objects, {{etime .}}`
)

// startProgress starts a progress bar for total bytes, or for an unknown amount if total is -1.
func startProgress(a *app.App, what string, total int64) *progress {
	line := progressLine
	if total < 0 {
		line = endlessLine
	}
	return newProgress(a, what, line, total)
}

// startCounter starts a progress line that counts objects.
func startCounter(a *app.App, what string) *progress { return newProgress(a, what, counterLine, -1) }

func newProgress(a *app.App, what, line string, total int64) *progress {
	p := &progress{begun: time.Now()}
	out := io.Writer(a.Stderr)
	if w, ok := out.(render.PlainWriter); ok {
		out = w.Writer // render.PlainWriter would escape the control characters that draw the bar
	}
	if !render.IsTerminal(out) || total == 0 {
		return p
	}
	p.out = out
	p.bar = pb.ProgressBarTemplate(line).New(0).SetTotal(max(total, 0)).SetWriter(out).
		SetRefreshRate(100*time.Millisecond).SetMaxWidth(100).
		Set(pb.Bytes, line != counterLine).Set(pb.Terminal, true).Set(pb.CleanOnFinish, true).Set("prefix", render.OneLine(what)).Start()
	return p
}

// add advances the progress by n bytes. It is safe for concurrent use.
func (p *progress) add(n int) {
	p.bytes.Add(int64(n))
	if p.bar != nil {
		p.bar.Add(n)
	}
}

// label replaces the text before the bar.
func (p *progress) label(what string) {
	if p.bar != nil {
		p.bar.Set("prefix", render.OneLine(what))
	}
}

// clear erases the bar so that other text can be printed. The bar is then redrawn below that text.
func (p *progress) clear() {
	if p != nil && p.bar != nil {
		io.WriteString(p.out, "\r\x1b[K")
	}
}

// end removes the bar.
func (p *progress) end() {
	if p.bar != nil {
		p.bar.Finish()
	}
}

// counted is a Writer that counts bytes for the progress bar.
type counted struct {
	io.Writer
	p *progress
}

func (c counted) Write(b []byte) (int, error) {
	n, err := c.Writer.Write(b)
	c.p.add(n)
	return n, err
}
