package objectcmd

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"iter"
	"slices"

	"zeph/internal/cli/render"
)

// listSyntax is how a format writes a list that is a top-level field. Each %s is the field's key.
type listSyntax struct {
	empty       string // the field's line if the list is empty, after the preceding newline
	open, close string // what surrounds the items otherwise
	separator   string // what is between two items
}

var listSyntaxes = map[render.Format]listSyntax{
	render.FormatJSON: {empty: "\n  \"%s\": []", open: "\n  \"%s\": [\n", close: "\n  ]", separator: ",\n"},
	render.FormatYAML: {empty: "\n%s: []", open: "\n%s:\n", separator: "\n"},
}

// itemsPerBatch is how many items of a long list are encoded at a time.
const itemsPerBatch = 1000

// writeLongList writes a document as JSON or YAML, with items in place of the empty list in its field key. The encoders
// hold several copies of a document in memory, so it gives them the items in batches, and splices the results together.
func writeLongList[T any](out io.Writer, format render.Format, document any, key string, items iter.Seq[T]) error {
	syntax := listSyntaxes[format]
	empty, open := fmt.Appendf(nil, syntax.empty, key), fmt.Appendf(nil, syntax.open, key)
	frame, err := encodeOnNewLine(format, document)
	if err != nil {
		return err
	}
	w := bufio.NewWriter(out)
	head, tail, _ := bytes.Cut(frame, empty)
	lead, started := slices.Concat(head, open)[1:], false
	for batch := range batches(items) {
		text, err := encodeOnNewLine(format, map[string][]T{key: batch})
		if err != nil {
			return err
		}
		_, text, _ = bytes.Cut(text, open)
		w.Write(lead)
		if _, err := w.Write(text[:bytes.LastIndex(text, []byte(syntax.close+"\n"))]); err != nil {
			return err
		}
		lead, started = []byte(syntax.separator), true
	}
	if started {
		w.WriteString(syntax.close)
		w.Write(tail)
	} else {
		w.Write(frame[1:])
	}
	return w.Flush()
}

// encodeOnNewLine encodes a value after a newline, so that its first line can be found like any other.
func encodeOnNewLine(format render.Format, value any) ([]byte, error) {
	text := bytes.NewBufferString("\n")
	err := format.Write(text, unescapedJSON{render.JSON{Value: value}})
	return text.Bytes(), err
}

// unescapedJSON is like render.JSON, but does not escape the characters that are special in HTML.
type unescapedJSON struct{ render.JSON }

func (r unescapedJSON) MarshalJSON() ([]byte, error) {
	var text bytes.Buffer
	enc := render.NewJSONEncoder(&text)
	enc.SetEscapeHTML(false)
	err := enc.Encode(r.Value)
	return text.Bytes(), err
}

// batches groups items into slices of up to itemsPerBatch. Each slice is valid until the next one is requested.
func batches[T any](items iter.Seq[T]) iter.Seq[[]T] {
	return func(yield func([]T) bool) {
		var batch []T
		for item := range items {
			batch = append(batch, item)
			if len(batch) == itemsPerBatch {
				if !yield(batch) {
					return
				}
				batch = batch[:0]
			}
		}
		if len(batch) > 0 {
			yield(batch)
		}
	}
}
