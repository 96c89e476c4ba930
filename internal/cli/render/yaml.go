package render

import (
	"bufio"
	"bytes"
	"encoding/json"
	"regexp"
	"strconv"
	"strings"
)

// writeYAML writes a result as YAML by converting its JSON form, so that both formats have the same keys in the same
// order. It quotes any string that a YAML parser might read as another type, such as "1e3" (a number) or "no" (a
// boolean). Quoted strings use JSON syntax, which is valid YAML and escapes control characters.
// yaml.JSONToYAML does neither, so it would change some object names.
func writeYAML(w *bufio.Writer, r Result) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	y := &yamlWriter{w: w, dec: json.NewDecoder(bytes.NewReader(text))}
	y.dec.UseNumber()
	return y.value(0, "")
}

type yamlWriter struct {
	w   *bufio.Writer
	dec *json.Decoder
	// Number of nested list items that begin on the next output line. Each one replaces a level of indentation with "-
	// ".
	bullets int
}

// value writes the next JSON value. lead is the prefix of its line: "key:", "-", or nothing.
func (y *yamlWriter) value(depth int, lead string) error {
	t, err := y.dec.Token()
	if err != nil {
		return err
	}
	switch t := t.(type) {
	case json.Delim:
		return y.inside(depth, lead, t)
	case string:
		y.line(depth, lead, yamlString(t))
	case nil:
		y.line(depth, lead, "null")
	case bool:
		y.line(depth, lead, strconv.FormatBool(t))
	case json.Number:
		y.line(depth, lead, t.String())
	}
	return nil
}

func (y *yamlWriter) line(depth int, lead, value string) {
	indent := strings.Repeat("  ", depth-y.bullets) + strings.Repeat("- ", y.bullets)
	y.bullets = 0
	y.w.WriteString(indent + strings.Trim(lead+" "+value, " ") + "\n")
}

// inside writes the elements of a JSON array or object. open is the opening bracket or brace, which has already been
// consumed.
func (y *yamlWriter) inside(depth int, lead string, open json.Delim) error {
	if !y.dec.More() {
		_, err := y.dec.Token()
		y.line(depth, lead, map[json.Delim]string{'[': "[]", '{': "{}"}[open])
		return err
	}
	switch lead {
	case "":
	case "-":
		y.bullets++
		depth++
	default:
		y.line(depth, lead, "")
		depth++
	}
	for y.dec.More() {
		next := "-"
		if open == '{' {
			key, err := y.dec.Token()
			if err != nil {
				return err
			}
			next = yamlString(key.(string)) + ":" // object keys are always strings, so the type assertion is safe
		}
		if err := y.value(depth, next); err != nil {
			return err
		}
	}
	_, err := y.dec.Token()
	return err
}

var (
	yamlPlain = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_./+-]*( [A-Za-z0-9_./+-]+)*$`)
	yamlWord  = regexp.MustCompile(`^(?i:true|false|null|yes|no|on|off|y|n)$`)
)

func yamlString(s string) string {
	if yamlPlain.MatchString(s) && !yamlWord.MatchString(s) {
		return s
	}
	var quoted bytes.Buffer
	enc := NewJSONEncoder(&quoted)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(s) // a string can always be encoded
	return strings.TrimRight(quoted.String(), "\n")
}
