package scenario

import (
	"fmt"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"zeph/internal/yamlfile"
)

// Warnings returns the places where a scenario file is valid, but probably does not say what its author meant.
func Warnings(text []byte) []Problem {
	d := newDecoder(text)
	if body, err := yamlfile.Parse(text); err == nil && body != nil {
		d.decode(body, new(Scenario))
	}
	return d.warnings
}

// warnOfBareShare warns if value holds a percentage of at most 1 that text gives without its sign. The ratios under
// settings read the same number as a fraction, which is a hundred times as much.
func (d *decoder) warnOfBareShare(n ast.Node, path, text string, value any) {
	var share Percent
	switch v := value.(type) {
	case *Percent:
		share = *v
	case *Claim:
		share = v.Share
	}
	if share == 0 || share > 1_00 || strings.HasSuffix(strings.TrimSpace(text), "%") {
		return
	}
	key, _, _ := strings.Cut(lastKey(path), "[")
	at := position(n)
	advice := fmt.Sprintf("%s: %s means %v, not %v; add the percent sign to the one that you mean", key, text, share, 100*share)
	d.warnings = append(d.warnings, Problem{Line: at.Line, Column: at.Column, Text: advice})
}
