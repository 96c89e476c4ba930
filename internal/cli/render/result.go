package render

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"strings"
)

// Format is the value of -o.
type Format int

// The output formats.
const (
	FormatTable Format = iota
	FormatJSON
	FormatYAML
)

// FormatNames holds the name of each Format.
var FormatNames = []string{FormatTable: "table", FormatJSON: "json", FormatYAML: "yaml"}

func (f Format) String() string { return FormatNames[f] }
func (f Format) Type() string   { return "FORMAT" }

// Set parses the value of -o. The human-readable format is called table, with text as an alias.
func (f *Format) Set(name string) error {
	if name == "text" {
		name = "table"
	}
	for i, known := range FormatNames {
		if name == known {
			*f = Format(i)
			return nil
		}
	}
	return fmt.Errorf("expected one of: %s", strings.Join(FormatNames, ", "))
}

// Result is the output of a command. Its JSON form comes from encoding/json, and YAML has the same content. Keys are in
// snake_case and must not change, because scripts depend on them.
type Result interface {
	// WriteText writes the human-readable form. Write errors surface when w is flushed.
	WriteText(w *bufio.Writer)
}

// Write writes a result in format f.
func (f Format) Write(out io.Writer, r Result) error {
	w := bufio.NewWriter(out)
	switch f {
	case FormatJSON:
		if err := writeJSON(w, r); err != nil {
			return err
		}
	case FormatYAML:
		if err := writeYAML(w, r); err != nil {
			return err
		}
	default:
		r.WriteText(w)
	}
	return w.Flush()
}

func writeJSON(w io.Writer, r Result) error {
	enc := NewJSONEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	return enc.Encode(r)
}

// JSON is a result that has no separate text form.
type JSON struct{ Value any }

func (r JSON) MarshalJSON() ([]byte, error) { return json.Marshal(r.Value) }

func (r JSON) WriteText(w *bufio.Writer) {
	text, err := json.Marshal(r.Value)
	if err == nil {
		w.Write(text)
		w.WriteByte('\n')
	}
}
