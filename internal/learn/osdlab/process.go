package osdlab

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"time"

	"zeph/internal/run/lineproc"
)

// Limits on a student's program. protocol.md states them.
const (
	mostLine    = lineproc.MaxLine  // bytes in one effect
	mostDebug   = lineproc.MaxDebug // bytes of debug output for one event
	mostEffects = 2000              // for one event
)

// eventTimeout is how long a program may take for one event, in real time. Tests shorten it.
var eventTimeout = 10 * time.Second

// process is a program that runs as a process of the operating system.
type process struct {
	*lineproc.Process
	ctx        context.Context
	release    func() // gives up its directory
	hasCrashed bool
}

// startProcess starts cmd. It calls release once the process has been stopped.
func startProcess(ctx context.Context, cmd *exec.Cmd, release func()) (program, error) {
	started, err := lineproc.Start(ctx, cmd)
	if err != nil {
		release()
		return nil, err
	}
	return &process{Process: started, ctx: ctx, release: release}, nil
}

// stop kills the process and its children.
func (p *process) stop() {
	p.Stop()
	p.release()
}

// react sends an event, and reads the effects and the debug output.
func (p *process) react(ev *event) reaction {
	input := ev.encode()
	p.Write(input, eventTimeout)
	re := p.readEffects(ev)
	debug, err := p.ReadDebug()
	if err != nil {
		re.failure = p.explainRead(err, ev)
	}
	if re.failure != nil && p.hasCrashed { // probably with a stack trace
		re.failure.Output, debug = stackTrace(debug), nil
	}
	re.debug = debug
	re.bytes += len(input)
	for _, text := range debug {
		re.bytes += len(text) + 100 // about the size of a Line
	}
	return re
}

// readEffects reads the effects of an event.
func (p *process) readEffects(ev *event) (re reaction) {
	for isPeek := ev.kind == "peek"; ; {
		line, err := p.ReadLine()
		if p.ctx.Err() != nil {
			return reaction{}
		}
		if err != nil {
			re.failure = p.explainRead(err, ev)
			return re
		}
		if line = bytes.TrimSpace(line); len(line) == 0 {
			line = []byte("(an empty line)")
		}
		re.bytes += len(line)
		e, err := parseEffect(line)
		switch {
		case err != nil:
		case e.Effect == "done" && p.HasMore():
			err = errors.New("more output follows it, but it must be the last effect of an event")
		case e.Effect == "done" && isPeek && len(re.effects) != 1, e.Effect != "done" && isPeek != (e.Effect == "show"):
			err = errors.New("a peek event must have exactly one effect, show, which no other event may have")
		case e.Effect == "done":
			return re
		case len(re.effects) == mostEffects || re.bytes > mostTraffic:
			re.failure = &Failure{
				Why: fmt.Sprintf("%s flooded its output: it wrote %d effects while handling %v, and was still not done.", nodeNames[ev.osd], len(re.effects), ev),
				Try: "Look for an endless loop. The last effect was " + shorten(string(line), 200), costly: true,
			}
			return re
		}
		if err != nil {
			re.failure = ev.brokeProtocol(string(line), err)
			return re
		}
		re.effects = append(re.effects, e)
	}
}

// stackTrace shortens a crashed program's last output.
func stackTrace(lines []string) []string {
	lines = lineproc.Excerpt(lines)
	for i := range lines {
		lines[i] = shorten(lines[i], 300)
	}
	return lines
}

// explainRead turns an error of ReadLine or ReadDebug into a failure.
func (p *process) explainRead(err error, ev *event) *Failure {
	f, name, during := &Failure{costly: true}, nodeNames[ev.osd], ev.String()
	switch err {
	case lineproc.ErrHung:
		f.Why = fmt.Sprintf("%s hung: it did not finish %s within %v of real time.", name, during, eventTimeout)
		f.Try = `Look for an endless loop or a sleep. After each event, write {"effect":"done"} and a newline, and flush standard output.`
	case lineproc.ErrLongLine:
		f.Why = fmt.Sprintf("%s flooded its output: it wrote a line of more than %d MiB while handling %s.", name, mostLine>>20, during)
	case lineproc.ErrFlood:
		f.Why = fmt.Sprintf("%s flooded its debug output: it wrote more than %d MiB while handling %s.", name, mostDebug>>20, during)
		f.Try = "Look for an endless loop that prints."
	default:
		status, isSuccess := p.ExitStatus()
		p.hasCrashed = true
		// A program that cannot even start, because of a syntax error for example, would fail every seed alike.
		f.Why, f.costly = fmt.Sprintf("Your program crashed on %s while handling %s (%s).", name, during, status), ev.kind == "start" && ev.now == 0
		if isSuccess {
			f.Try = "The program must keep reading events until its input ends."
		}
	}
	return f
}
