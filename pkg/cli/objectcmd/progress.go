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
	bar   *pb.ProgressBar // nil: there is no terminal, or nothing to transfer
	out   io.Writer       // the terminal
	begun time.Time
	bytes atomic.Int64
}

// Templates of the progress line: with bar, amount, speed and remaining time; or, if the total is unknown, with amount, speed
// and elapsed time.
const (
	progressLine = `{{string . "prefix"}} {{bar . "[" "=" ">" " " "]"}} {{counters . }} {{speed . "%s/s" "…"}} {{rtime . "%s left" "%s" ""}}`
	endlessLine  = `{{string . "prefix"}} {{counters . }} {{speed . "%s/s" "…"}} {{etime .}}`
	counterLine  = `{{string . "prefix"}}: {{counters . }} objects, {{etime .}}`
)

// startProgress starts to show the transfer of total bytes; -1 means that the total is unknown.
func startProgress(a *app.App, what string, total int64) *progress {
	line := progressLine
	if total < 0 {
		line = endlessLine
	}
	return newProgress(a, what, line, total)
}

// startCounter starts to show how many objects were counted.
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

// add counts bytes. Several goroutines may call it.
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

// clear clears the bar's line, so that other text can be printed there. The bar appears again below that text.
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
