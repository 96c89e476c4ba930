package health

import (
	"fmt"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// advice is one step of a check's advice. Its commands and facts accompany the text as values, so that no client has to
// find them in a sentence that contains users' names.
type advice struct {
	text     string
	commands []string // in the order in which they appear in text, or in InLab
	status.Remedy
}

// say returns a step that has no command yet.
func say(format string, args ...any) advice { return advice{}.say(format, args...) }

// run returns a step that consists of a shell command.
func run(format string, args ...any) advice { return advice{}.command(format, args...) }

// endingIn returns a step whose text was composed elsewhere, with the command that it contains, if any.
func endingIn(text, command string) advice {
	if command == "" {
		return advice{text: text}
	}
	return advice{text: text, commands: []string{command}}
}

// say continues the step's text.
func (a advice) say(format string, args ...any) advice {
	return a.within("", fmt.Sprintf(format, args...))
}

// run continues the step with a colon and a shell command.
func (a advice) run(format string, args ...any) advice { return a.say(": ").command(format, args...) }

// command continues the step with a shell command.
func (a advice) command(format string, args ...any) advice {
	command := fmt.Sprintf(format, args...)
	a.commands = append(slices.Clip(a.commands), command)
	return a.within("", command)
}

// within returns the advice with more text around it.
func (a advice) within(before, after string) advice {
	a.text = before + a.text + after
	if a.InLab != "" {
		a.InLab = before + a.InLab + after
	}
	return a
}

// orInLab takes a continuation of the step for installed daemons, and adds the command for a lab as an alternative.
func (a advice) orInLab(installed advice, format string, args ...any) advice {
	both := installed.say(", or in a lab").run(format, args...)
	both.InLab = a.run(format, args...).text
	return both
}

// or returns the advice, or the other one if it is empty.
func (a advice) or(other advice) advice {
	if a.text == "" {
		return other
	}
	return a
}

// isSame reports whether two steps read the same.
func (a advice) isSame(other advice) bool { return a.text == other.text }

// waitAdvice returns advice such as "wait: recovery is in progress".
func waitAdvice(wait, reason string) advice {
	return advice{text: wait + ": " + reason, Remedy: status.Remedy{Kind: status.Await, Wait: wait, Reason: reason}}
}

// reviveAdvice returns advice to bring back OSDs.
func reviveAdvice(text string, ids ...osdmap.OSDID) advice {
	a := advice{text: text, Remedy: status.Remedy{Kind: status.Revive}}
	return a.about(ids[:min(len(ids), maxDetails)])
}

// about adds the OSDs that a step concerns to its facts.
func (a advice) about(ids []osdmap.OSDID) advice {
	for _, id := range ids {
		a.Daemons = append(a.Daemons, id.String())
	}
	return a
}

// check is a status.Check while it is being composed.
type check struct {
	Code, Severity string
	Summary, Why   string
	Detail         []string
	Next           []advice
	Count          int
	Shortage       *status.Shortage
	SlowPings      *status.SlowPings
}

// report returns the check as clients get it.
func (c *check) report() status.Check {
	r := status.Check{
		Code: c.Code, Severity: c.Severity, Summary: c.Summary, Why: c.Why, Detail: c.Detail, Next: []string{},
		Count: max(c.Count, countOf(c.Detail), 1), Shortage: c.Shortage, SlowPings: c.SlowPings,
		Remedies: []status.Remedy{{Kind: status.Inspect}}, // see text.go
	}
	if r.Detail == nil {
		r.Detail = []string{}
	}
	for step, a := range c.Next {
		r.Next = append(r.Next, a.text)
		for _, command := range a.commands {
			r.Commands = append(r.Commands, status.Command{Step: step, Text: command})
		}
		if a.Kind != "" || a.InLab != "" || a.Daemons != nil {
			a.Step = step
			r.Remedies = append(r.Remedies, a.Remedy)
		}
	}
	return r
}
