package app

import (
	"encoding/json"
	"fmt"

	"zeph/pkg/cli/localfile"
	"zeph/pkg/cli/render"
)

// Print writes a result to stdout in the form of -o.
func (a *App) Print(r render.Result) error { return a.Output.Write(a.Stdout, r) }

// PrintDone prints the outcome of a change. For people it prints the text to stderr, for programs the JSON to stdout.
func (a *App) PrintDone(raw []byte, text string) error {
	if a.Output != render.FormatTable {
		if len(raw) == 0 {
			raw, _ = json.Marshal(map[string]string{"done": text})
		}
		return a.Print(Answer{Raw: raw})
	}
	if text != "" {
		fmt.Fprintln(a.Stderr, text)
	}
	return nil
}

// Summary is a result whose form for people is a single line.
type Summary struct {
	JSON any
	Line string
}

// PrintSummary prints what was done: for people as a line on stderr, for programs as a document on stdout.
func (a *App) PrintSummary(s Summary) error {
	if a.Output == render.FormatTable {
		_, err := fmt.Fprintln(a.Stderr, s.Line)
		return err
	}
	return a.Print(render.JSON{Value: s.JSON})
}

// WriteFile writes a file by localfile.Write, or to stdout for "-".
func (a *App) WriteFile(path string, content []byte) error {
	if path == "-" {
		_, err := a.Stdout.Write(content)
		return err
	}
	return localfile.Write(path, content)
}
