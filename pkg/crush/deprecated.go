package crush

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// Verdict is the 0.1 name of Outcome.
//
// Deprecated: use Outcome.
type Verdict = Outcome

// Judgement is a Decision with the field names of release 0.1.
//
// Deprecated: use Decision.
type Judgement struct {
	Position int
	Leaf     bool
	Item     ItemID
	Verdict  Verdict
}

// CheckKeys rejects JSON in which an object has the same key twice. It does not report syntax errors.
//
// Deprecated: the map parsers now detect conflicting keys themselves.
func CheckKeys(src []byte) error {
	dec := json.NewDecoder(bytes.NewReader(src))
	dec.UseNumber()
	var open []map[string]bool // the keys seen in each enclosing object; nil for an array
	for isKey := false; ; {
		token, err := dec.Token()
		if err != nil {
			return nil
		}
		if key, ok := token.(string); ok && isKey {
			if open[len(open)-1][key] {
				return fmt.Errorf("key %q appears twice in one object", key)
			}
			open[len(open)-1][key], isKey = true, false
			continue
		}
		switch token {
		case json.Delim('{'):
			open = append(open, map[string]bool{})
		case json.Delim('['):
			open = append(open, nil)
		case json.Delim('}'), json.Delim(']'):
			open = open[:len(open)-1]
		}
		isKey = len(open) > 0 && open[len(open)-1] != nil
	}
}
