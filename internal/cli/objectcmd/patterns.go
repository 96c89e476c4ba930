package objectcmd

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync/atomic"
)

// patterns holds the values of --exclude.
type patterns []*pattern

type pattern struct {
	glob       string
	expression *regexp.Regexp
	hasMatched atomic.Bool
}

// match reports whether a pattern matches a relative path with slashes, or one of its directories. The path of a
// directory ends in a slash. It records which patterns have matched, for unmatched.
func (ps patterns) match(path string) (isExcluded bool) {
	for _, p := range ps {
		if p.expression.MatchString(path) {
			p.hasMatched.Store(true)
			isExcluded = true
		}
	}
	return isExcluded
}

// unmatched returns the patterns that have matched no path so far.
func (ps patterns) unmatched() (globs []string) {
	for _, p := range ps {
		if !p.hasMatched.Load() {
			globs = append(globs, p.glob)
		}
	}
	return globs
}

func parsePatterns(globs []string) (ps patterns, err error) {
	for _, glob := range globs {
		p, err := parsePattern(glob)
		if err != nil {
			return nil, fmt.Errorf("%q: %w", glob, err)
		}
		ps = append(ps, &pattern{glob: glob, expression: p})
	}
	return ps, nil
}

// patternToken matches the next part of a pattern: an escaped character, a character class, a wildcard or a character.
var patternToken = regexp.MustCompile(`(?s)\\.|\[[!^]?[^]]+\]|\*\*/?|.`)

// parsePattern translates a pattern, in the syntax that the help of zeph sync describes.
func parsePattern(glob string) (*regexp.Regexp, error) {
	start, end := `(?s)(?:^|/)`, `(?:/|$)`
	if strings.HasPrefix(glob, "/") || strings.HasPrefix(glob, "./") {
		start, glob = `(?s)^`, glob[strings.Index(glob, "/")+1:]
	}
	if rest, ok := strings.CutSuffix(glob, "/"); ok {
		end, glob = `/`, rest
	}
	var b strings.Builder
	braces := 0
	for _, token := range patternToken.FindAllString(glob, -1) {
		wildcard := map[string]string{"*": `[^/]*`, "?": `[^/]`, "**": `.*`, "**/": `(?:.*/)?`}[token]
		switch {
		case wildcard != "":
			b.WriteString(wildcard)
		case token == "{":
			b.WriteString("(?:")
			braces++
		case token == "," && braces > 0:
			b.WriteString("|")
		case token == "}" && braces > 0:
			b.WriteString(")")
			braces--
		case onWindows && token[0] == '\\' && !strings.ContainsAny(token, "[]{},"):
			// Nothing else in a file's name needs an escape. Ignoring this one would let --delete remove what was meant.
			return nil, errors.New(`separate the directories of a pattern with /, not with \`)
		case token == "[" || token == `\`:
			return nil, fmt.Errorf(`%s is incomplete; to match it literally, write \%[1]s`, token)
		case strings.HasPrefix(token, "[!") || strings.HasPrefix(token, "[^"):
			b.WriteString("[^/" + token[2:])
		case token[0] == '[':
			b.WriteString(token)
		default:
			b.WriteString(regexp.QuoteMeta(strings.TrimPrefix(token, `\`)))
		}
	}
	p, err := regexp.Compile(start + b.String() + end)
	if err != nil || glob == "" {
		return nil, errors.New("expected a pattern such as '*.tmp', 'cache/' or '/logs/**.{gz,zst}'")
	}
	return p, nil
}
