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

// The forms of output.
const (
	FormatTable Format = iota
	FormatJSON
	FormatYAML
)

// FormatNames has the name of each Format.
var FormatNames = []string{FormatTable: "table", FormatJSON: "json", FormatYAML: "yaml"}

func (f Format) String() string { return FormatNames[f] }
func (f Format) Type() string   { return "FORMAT" }

// Set parses the value of -o. The form for people is called table, and text is accepted as another name.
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

// Result is what a command prints. Its JSON form is that of encoding/json. Keys are in snake_case, and must not change, because
// scripts depend on them. YAML has the same content.
type Result interface {
	// WriteText writes the form for people. The writer returns errors when it is flushed.
	WriteText(w *bufio.Writer)
}

// Write writes a result in the form f.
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
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	return enc.Encode(r)
}

// JSON is a result that is only for programs.
type JSON struct{ Value any }

func (r JSON) MarshalJSON() ([]byte, error) { return json.Marshal(r.Value) }

func (r JSON) WriteText(w *bufio.Writer) {
	text, err := json.Marshal(r.Value)
	if err == nil {
		w.Write(text)
		w.WriteByte('\n')
	}
}
