package realtime

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml/ast"
)

// ScalarText returns a YAML scalar exactly as it was written. A YAML decoder would turn the name 007 into a number, and
// the name null into an empty value.
func ScalarText(n ast.Node) string {
	switch n := n.(type) {
	case *ast.StringNode:
		return n.Value
	case *ast.LiteralNode:
		return n.Value.Value
	case *ast.AnchorNode:
		return ScalarText(n.Value)
	case *ast.TagNode:
		return ScalarText(n.Value)
	case *ast.MappingKeyNode:
		return ScalarText(n.Value)
	}
	return n.GetToken().Value
}

// plainName matches names that need no quotes in YAML, unless they are listed in yamlWords.
var plainName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.-]*$`)

// yamlWords are the words that YAML 1.1 or 1.2 does not read as strings.
var yamlWords = map[string]bool{"null": true, "true": true, "false": true, "yes": true, "no": true, "on": true, "off": true, "y": true, "n": true}

// QuoteName formats a name as a YAML key, quoting it if a parser might not read it as a plain string.
func QuoteName(name string) string {
	if plainName.MatchString(name) && !yamlWords[strings.ToLower(name)] {
		return name
	}
	return strconv.Quote(name)
}
