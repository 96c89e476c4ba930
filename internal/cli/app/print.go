package app

import (
	"encoding/json"
	"fmt"
	"io"

	"zeph/internal/cli/localfile"
	"zeph/internal/cli/render"
	"zeph/internal/run/terminal"
)

// Print writes a result to stdout in the format selected with -o.
func (a *App) Print(r render.Result) error { return a.Output.Write(a.Stdout, r) }

// PrintLine prints one result of a stream, as a single line in JSON or as a separate document in YAML.
func (a *App) PrintLine(r render.Result) error {
	switch a.Output {
	case render.FormatJSON:
		return render.NewJSONEncoder(a.Stdout).Encode(r)
	case render.FormatYAML:
		if _, err := io.WriteString(a.Stdout, "---\n"); err != nil {
			return err
		}
	}
	return a.Print(r)
}

// PrintDone prints the outcome of a change: text on stderr by default, or JSON or YAML on stdout with -o.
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

// Summary is a result whose text form is a single line.
type Summary struct {
	JSON any
	Line string
}

// PrintSummary reports what was done: as a line on stderr by default, or as a document on stdout with -o.
func (a *App) PrintSummary(s Summary) error {
	if a.Output == render.FormatTable {
		_, err := fmt.Fprintln(a.Stderr, s.Line)
		return err
	}
	return a.Print(render.JSON{Value: s.JSON})
}

// WriteFile writes a file with localfile.Write, or writes to stdout if path is "-".
func (a *App) WriteFile(path string, content []byte) error {
	if path == "-" {
		_, err := terminal.Output(a.Stdout).Write(content)
		return err
	}
	return localfile.Write(path, content)
}

// IsStderrTerminal reports whether messages go to a terminal, and not into a log.
func (a *App) IsStderrTerminal() bool { return terminal.Is(a.rawStderr()) }
