package experiment

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"zeph/internal/sim/scenario"
	"zeph/internal/text/yamlfile"
)

// node is a YAML value that can be edited and written back. Scalars keep their text, because the scenario's decoder
// interprets it. A nil node is null. Nodes are never modified, so points share them.
type node struct {
	kind   nodeKind
	text   string   // of a scalar
	keys   []string // of a mapping
	values []*node  // of a mapping or a list
}

type nodeKind int

const (
	scalar nodeKind = iota
	mapping
	list
)

func parseNode(text []byte) (*node, error) {
	body, err := yamlfile.Parse(text)
	return nodeOf(body), err
}

func nodeOf(from ast.Node) *node {
	switch from := from.(type) {
	case nil, *ast.NullNode:
		return nil
	case *ast.MappingValueNode:
		return nodeOf(&ast.MappingNode{Values: []*ast.MappingValueNode{from}})
	case *ast.MappingNode:
		n := &node{kind: mapping}
		for _, pair := range from.Values {
			n.keys, n.values = append(n.keys, pair.Key.GetToken().Value), append(n.values, nodeOf(pair.Value))
		}
		return n
	case *ast.SequenceNode:
		n := &node{kind: list}
		for _, v := range from.Values {
			n.values = append(n.values, nodeOf(v))
		}
		return n
	case *ast.LiteralNode:
		return &node{text: strings.TrimSpace(from.Value.Value)}
	case *ast.StringNode:
		return &node{text: from.Value}
	}
	return &node{text: from.GetToken().Value}
}

// keyPattern matches a key such as settings.osd_max_backfills or steps[1].after.
var keyPattern = regexp.MustCompile(`^[\w-]+(\.[\w-]+|\[(0|[1-9]\d{0,5})\])*$`)

// pathOf splits a key into names and list indexes, which keep their brackets.
func pathOf(key string) []string { return strings.Split(strings.ReplaceAll(key, "[", ".["), ".") }

// get returns the value at a path, or nil.
func (n *node) get(path []string) *node {
	for _, key := range path {
		if n == nil {
			return nil
		}
		i := slices.Index(n.keys, key)
		if index, err := strconv.Atoi(strings.Trim(key, "[]")); err == nil && n.kind == list {
			i = index
		}
		if i < 0 || i >= len(n.values) {
			return nil
		}
		n = n.values[i]
	}
	return n
}

// with returns a copy of n in which the value at path is replaced. Missing mappings are created, but missing list items
// are not. name is the key of n itself, for errors.
func (n *node) with(name string, path []string, value *node) (*node, error) {
	if len(path) == 0 {
		return value, nil
	}
	n, err := n.spelledOut(name)
	if err != nil {
		return nil, err
	}
	edited := &node{kind: n.kind, keys: slices.Clone(n.keys), values: slices.Clone(n.values)}
	i, inner := slices.Index(n.keys, path[0]), strings.TrimPrefix(name+"."+path[0], ".")
	switch isIndex := strings.HasPrefix(path[0], "["); {
	case isIndex && n.kind != list:
		return nil, fmt.Errorf("the scenario has no list %s", name)
	case isIndex:
		i, _ = strconv.Atoi(strings.Trim(path[0], "[]")) // keyPattern has checked it
		inner = name + path[0]
		if i >= len(n.values) {
			return nil, fmt.Errorf("the scenario has no %s: the list has %d items, counted from 0", inner, len(n.values))
		}
	case n.kind == list:
		return nil, fmt.Errorf("%s is a list: select an item, such as %s[0]", name, name)
	case n.kind == scalar:
		return nil, fmt.Errorf("%s is %q, which has no keys", name, n.text)
	case i < 0:
		i = len(n.keys)
		edited.keys, edited.values = append(edited.keys, path[0]), append(edited.values, nil)
	}
	edited.values[i], err = edited.values[i].with(inner, path[1:], value)
	return edited, err
}

// spelledOut returns the mapping that an absent value or a shorthand stands for, and otherwise n itself.
func (n *node) spelledOut(name string) (*node, error) {
	switch {
	case n == nil:
		return &node{kind: mapping}, nil
	case n.kind == scalar && strings.HasSuffix(name, ".disk"):
		return &node{kind: mapping, keys: []string{"preset"}, values: []*node{n}}, nil
	case n.kind == scalar && name == "hardware":
		text, err := readHardware(n.text)
		if err == nil {
			_, err = scenario.ParseHardware(n.text, text)
		}
		if err != nil {
			return nil, err
		}
		return parseNode(text)
	}
	return n, nil
}

// file returns a mapping as a file, with a line for each key and for each item of a top-level list.
func (n *node) file() []byte {
	var b []byte
	for i, v := range n.values {
		if v == nil || v.kind != list || len(v.values) == 0 {
			b = fmt.Appendf(b, "%s: %v\n", quoted(n.keys[i]), v)
			continue
		}
		b = fmt.Appendf(b, "%s:\n", quoted(n.keys[i]))
		for _, item := range v.values {
			b = fmt.Appendf(b, "  - %v\n", item)
		}
	}
	return b
}

// String returns the value on one line.
func (n *node) String() string {
	if n == nil {
		return "null"
	}
	var items []string
	for i, v := range n.values {
		items = append(items, v.String())
		if n.kind == mapping {
			items[i] = quoted(n.keys[i]) + ": " + items[i]
		}
	}
	switch n.kind {
	case mapping:
		return "{" + strings.Join(items, ", ") + "}"
	case list:
		return "[" + strings.Join(items, ", ") + "]"
	}
	return quoted(n.text)
}

// plain matches text that YAML reads back unchanged without quotes.
var plain = regexp.MustCompile(`^\w([\w ./%+-]*[\w%])?$`)

func quoted(text string) string {
	if plain.MatchString(text) && !strings.EqualFold(text, "null") {
		return text
	}
	return strconv.Quote(text)
}
