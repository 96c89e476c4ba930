package main

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// manPage returns a single man page that documents all of a binary's subcommands, so that users can search them all in
// one place.
func manPage(m manual, version string, at time.Time) []byte {
	p, root := new(page), m.command
	root.InitDefaultHelpFlag()
	p.line(`.TH %s %d %s "Zeph %s" "Zeph"`, strings.ToUpper(root.Name()), m.section, at.UTC().Format(time.DateOnly), version)
	p.line(".SH NAME\n%s %s", roff(root.Name()), roff("- "+lowerFirst(root.Short)))
	p.line(".SH SYNOPSIS\n.B %s\n.I COMMAND\n[\\fIOPTION\\fR ...] [\\fIARGUMENT\\fR ...]", roff(root.Name()))
	if root.Long != "" {
		p.line(".SH DESCRIPTION")
		p.text(root.Long)
	}
	if root.Example != "" {
		p.line(".SH EXAMPLES")
		p.text(root.Example)
	}
	p.line(".SH OPTIONS\nEach command accepts the options below that apply to it.")
	p.flags(root.LocalFlags())
	p.line(".SH COMMANDS")
	p.commands(root)
	p.line(".SH FILES")
	for i := 0; i < len(m.files); i += 2 {
		p.line(".TP\n.I %s\n%s", roff(m.files[i]), roff(m.files[i+1]))
	}
	p.line(".SH SEE ALSO\n.BR zeph (1),\n.BR zeph\\-mon (8),\n.BR zeph\\-osd (8)")
	return p.Bytes()
}

// page is a man page being written.
type page struct{ bytes.Buffer }

func (p *page) line(format string, args ...any) { fmt.Fprintf(p, format+"\n", args...) }

// commands documents all subcommands of cmd. A command that only groups other subcommands gets no section.
func (p *page) commands(cmd *cobra.Command) {
	for _, c := range cmd.Commands() {
		if !c.IsAvailableCommand() {
			continue
		}
		if c.HasAvailableSubCommands() {
			p.commands(c)
			continue
		}
		p.line(".SS %q", roff(strings.TrimSuffix(c.UseLine(), " [flags]")))
		if c.Long != "" {
			p.text(c.Long)
		} else {
			p.text(c.Short + ".")
		}
		p.flags(c.LocalNonPersistentFlags())
		if c.Example != "" {
			p.line(".PP\nFor example:")
			p.text(c.Example)
		}
	}
}

// text writes paragraphs. Indented lines are kept verbatim.
func (p *page) text(text string) {
	literal, gap := false, false
	for i, line := range strings.Split(strings.Trim(text, "\n"), "\n") {
		indented := strings.HasPrefix(line, " ")
		switch {
		case line == "":
			gap = true
			continue
		case indented && i == 0:
			p.line(".nf")
		case indented && !literal:
			p.line(".PP\n.nf")
		case indented && gap:
			p.line("")
		case literal && !indented:
			p.line(".fi\n.PP")
		case gap && !indented:
			p.line(".PP")
		}
		literal, gap = indented, false
		p.line("%s", roff(line))
	}
	if literal {
		p.line(".fi")
	}
}

func (p *page) flags(flags *pflag.FlagSet) {
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Hidden || f.Name == "help" {
			return
		}
		value, usage := pflag.UnquoteUsage(f)
		name := "--" + f.Name
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", " + name
		}
		if hasDefault := !slices.Contains([]string{"", "0", "0s", "false", "[]"}, f.DefValue); hasDefault && !strings.Contains(usage, "default") {
			usage += " (default " + f.DefValue + ")"
		}
		p.line(".TP\n\\fB%s\\fR \\fI%s\\fR\n%s", roff(name), roff(value), roff(usage))
	})
}

// roff escapes text for a man page.
func roff(text string) string {
	text = strings.NewReplacer(`\`, `\e`, "-", `\-`, "\n", " ").Replace(text)
	if strings.HasPrefix(text, ".") || strings.HasPrefix(text, "'") {
		text = `\&` + text
	}
	return text
}

func lowerFirst(text string) string {
	if text == "" {
		return ""
	}
	return strings.ToLower(text[:1]) + text[1:]
}
