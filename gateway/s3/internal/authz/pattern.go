package authz

import (
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"
)

// glob is a wildcard pattern. Wildcards are encoded as negative runes, so that the pattern can also contain a literal *
// or ?.
type glob []rune

const (
	anyText rune = -1 - iota // *
	anyRune                  // ?
)

// globOf returns the pattern in which every * and ? of text is a wildcard.
func globOf(text string) glob {
	g := glob(text)
	for i, r := range g {
		switch r {
		case '*':
			g[i] = anyText
		case '?':
			g[i] = anyRune
		}
	}
	return g
}

// matches reports whether the pattern matches all of s. It backtracks only to the latest *, so the cost is at most the
// product of the two lengths.
func (g glob) matches(s string) bool {
	i, star, resume := 0, -1, ""
	for s != "" {
		r, size := utf8.DecodeRuneInString(s)
		switch {
		case i < len(g) && g[i] == anyText:
			star, resume = i, s
			i++
		case i < len(g) && (g[i] == r || g[i] == anyRune):
			i, s = i+1, s[size:]
		case star >= 0:
			_, size = utf8.DecodeRuneInString(resume)
			resume = resume[size:]
			i, s = star+1, resume
		default:
			return false
		}
	}
	for i < len(g) && g[i] == anyText {
		i++
	}
	return i == len(g)
}

// String returns the pattern as plain text, for condition operators that do not support wildcards.
func (g glob) String() string {
	var b strings.Builder
	for _, r := range g {
		switch r {
		case anyText:
			r = '*'
		case anyRune:
			r = '?'
		}
		b.WriteRune(r)
	}
	return b.String()
}

// template is a resource or a condition value, which may contain policy variables such as ${aws:username}.
type template []segment

// segment is a pattern, or a variable if key is set.
type segment struct {
	text     glob // for a variable, its default value
	key      Key
	optional bool // the variable has a default value
}

var (
	variable     = regexp.MustCompile(`\$\{[^}]*\}?`)
	variableBody = regexp.MustCompile(`^\$\{\s*([^,]*?)\s*(,\s*'([^']*)'\s*)?\}$`)
)

// template parses a value. Only version 2012-10-17 of the policy language has variables.
func (p *parser) template(text string) (template, error) {
	var t template
	for p.variables {
		at := variable.FindStringIndex(text)
		if at == nil {
			break
		}
		v, err := p.variable(text[at[0]:at[1]])
		if err != nil {
			return nil, err
		}
		t, text = append(t, segment{text: globOf(text[:at[0]])}, v), text[at[1]:]
	}
	return append(t, segment{text: globOf(text)}), nil
}

func (p *parser) variable(text string) (segment, error) {
	if m := variableBody.FindStringSubmatch(text); m != nil && !p.legacy {
		if m[2] == "" && (m[1] == "*" || m[1] == "?" || m[1] == "$") {
			return segment{text: glob(m[1])}, nil
		}
		if key, ok := parseKey(m[1]); ok && key.Name != RequestTagKeys {
			return segment{glob(m[3]), key, m[2] != ""}, nil
		}
	}
	return segment{}, fmt.Errorf("the policy variable %s is not supported", text)
}

// expand substitutes the request's values for the variables. Wildcards in those values are literal. It returns false if
// a variable has no value, in which case the template matches nothing.
func (t template) expand(r *Request) (glob, bool) {
	if len(t) == 1 {
		return t[0].text, true
	}
	var g glob
	for _, s := range t {
		if s.key.Name == "" {
			g = append(g, s.text...)
		} else if values := r.values(s.key); len(values) > 0 {
			g = append(g, glob(values[0])...)
		} else if s.optional {
			g = append(g, s.text...)
		} else {
			return nil, false
		}
	}
	return g, true
}
