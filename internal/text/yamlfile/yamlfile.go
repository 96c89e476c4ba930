// Package yamlfile parses YAML configuration files. It accepts the text encodings that editors and shells produce, and
// rejects input that the YAML library would silently ignore: additional documents, duplicate keys and unknown tags.
package yamlfile

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"

	"zeph/internal/text/textfile"
)

// MaxSize is the size in bytes of the largest file that Parse accepts.
const MaxSize = 1 << 20

// maxNodes limits the size of a document after alias expansion, which can grow exponentially.
const maxNodes = 100_000

// maxDepth limits the nesting depth of brackets, because parse time is quadratic in the depth.
const maxDepth = 100

// Error is an error at a position in a file.
type Error struct {
	Line, Column int // counted from 1
	Text         string
}

func (e *Error) Error() string { return fmt.Sprintf("[%d:%d] %s", e.Line, e.Column, e.Text) }

// Errorf returns an Error at the position of a node.
func Errorf(n ast.Node, format string, args ...any) error {
	return errorAt(n.GetToken(), fmt.Sprintf(format, args...))
}

func errorAt(t *token.Token, text string) *Error {
	if t == nil || t.Position == nil {
		return &Error{1, 1, text}
	}
	return &Error{t.Position.Line, t.Position.Column, text}
}

// Parse returns the only document of a file, or nil if the file is empty. Aliases are replaced by their values, and
// anchors and tags are removed. The error is an *Error.
func Parse(src []byte) (body ast.Node, err error) {
	if len(src) > MaxSize {
		return nil, errorAt(nil, fmt.Sprintf("the file is larger than %d KiB", MaxSize>>10))
	}
	text, err := textfile.Text(src)
	if err != nil {
		return nil, errorAt(nil, "not a text file: expected YAML in UTF-8")
	}
	defer func() {
		if recover() != nil { // the library panics on some invalid files
			body, err = nil, errorAt(nil, "invalid YAML")
		}
	}()
	tokens, err := onlyDocument(lexer.Tokenize(strings.ReplaceAll(string(text), "\r\n", "\n")))
	if err != nil {
		return nil, err
	}
	file, err := parser.Parse(tokens, 0)
	if e := yaml.Error(nil); errors.As(err, &e) {
		return nil, errorAt(e.GetToken(), "invalid YAML: "+e.GetMessage())
	} else if err != nil {
		return nil, errorAt(nil, "invalid YAML: "+err.Error())
	}
	for _, doc := range file.Docs {
		if _, directive := doc.Body.(*ast.DirectiveNode); doc.Body != nil && !directive {
			return (&resolver{anchors: make(map[string]anchored)}).resolve(doc.Body)
		}
	}
	return nil, nil
}

// onlyDocument returns the tokens up to the end of the first non-empty document, and rejects any content after that
// document. It works on tokens because the parser silently discards everything that follows an empty document.
func onlyDocument(all token.Tokens) (token.Tokens, error) {
	start, end, depth, directiveLine := -1, len(all), 0, 0
	for i, t := range all {
		switch t.Type {
		case token.DirectiveType:
			directiveLine = t.Position.Line
		case token.SequenceStartType, token.MappingStartType:
			if depth++; depth > maxDepth {
				return nil, errorAt(t, "brackets are nested too deeply")
			}
		case token.SequenceEndType, token.MappingEndType:
			depth--
		}
		switch {
		case t.Type == token.CommentType, t.Position.Line == directiveLine:
		case t.Type == token.DocumentHeaderType, t.Type == token.DocumentEndType:
			if start >= 0 {
				end = min(end, i)
			}
		case i > end:
			return nil, errorAt(t, "a second document: expected only one")
		case start < 0:
			start = i
		}
	}
	if start < 0 {
		return nil, nil
	}
	return all[start:end], nil
}

// resolver expands a document's aliases.
type resolver struct {
	anchors map[string]anchored
	nodes   int // number of nodes so far, with aliases expanded
}

type anchored struct {
	value ast.Node
	nodes int
}

// plainTags are the tags that do not change the text of a value.
var plainTags = []string{"!!str", "!!int", "!!float", "!!bool", "!!seq", "!!map"}

func (r *resolver) resolve(n ast.Node) (_ ast.Node, err error) {
	if r.nodes++; r.nodes > maxNodes {
		return nil, Errorf(n, "the file has more than %d values", maxNodes)
	}
	switch n := n.(type) {
	case *ast.AnchorNode:
		before := r.nodes
		value, err := r.resolve(n.Value)
		r.anchors[n.Name.GetToken().Value] = anchored{value, r.nodes - before}
		return value, err
	case *ast.AliasNode:
		a, ok := r.anchors[n.Value.GetToken().Value]
		if !ok {
			return nil, Errorf(n, "alias *%s: no such anchor comes before it", n.Value.GetToken().Value)
		}
		if r.nodes += a.nodes; r.nodes > maxNodes {
			return nil, Errorf(n, "the file has more than %d values", maxNodes)
		}
		return a.value, nil
	case *ast.TagNode:
		if !slices.Contains(plainTags, n.Start.Value) {
			return nil, Errorf(n, "the tag %s is not supported; quote a value that starts with !", n.Start.Value)
		}
		if null, ok := n.Value.(*ast.NullNode); ok && n.Start.Value == "!!str" {
			return ast.String(null.GetToken()), nil
		}
		return r.resolve(n.Value)
	case *ast.MappingKeyNode:
		return r.resolve(n.Value)
	case *ast.SequenceNode:
		for i := 0; i < len(n.Values) && err == nil; i++ {
			n.Values[i], err = r.resolve(n.Values[i])
		}
	case *ast.MappingNode:
		err = r.resolvePairs(n.Values)
	case *ast.MappingValueNode:
		err = r.resolvePairs([]*ast.MappingValueNode{n})
	}
	return n, err
}

func (r *resolver) resolvePairs(pairs []*ast.MappingValueNode) error {
	seen := make(map[string]bool)
	for _, p := range pairs {
		key, err := r.resolve(p.Key)
		if err != nil {
			return err
		}
		scalar, ok := key.(ast.ScalarNode)
		if !ok {
			return Errorf(p.Key, "expected a name as key")
		}
		name := scalar.GetToken().Value
		if seen[name] {
			return Errorf(p.Key, "the key %q is repeated", name)
		}
		seen[name], p.Key = true, scalar
		if p.Value, err = r.resolve(p.Value); err != nil {
			return err
		}
	}
	return nil
}
