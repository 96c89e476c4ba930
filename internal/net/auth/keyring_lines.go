package auth

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"zeph/internal/text/textfile"
)

// This file handles the syntax of keyrings, which is the syntax of ceph.conf. python/zeph/_keyring.py accepts the same
// files, and both implementations are tested against testdata/keyrings.txt.

// line is a logical line of a keyring: a physical line together with its continuation lines.
type line struct {
	number  int    // line number of the first physical line, counted from 1
	raw     string // the original text, without the final line ending
	section string // the section that the line opens or belongs to
	kind    lineKind

	name, value string // set for an assignment; words in the name are separated by single spaces
	comment     string // trailing comment after an assignment's value, including the whitespace before it
}

type lineKind int

const (
	blankLine lineKind = iota // empty, or only a comment
	headingLine
	assignmentLine
	invalidLine
)

const blanks = " \t\v\f"

var (
	continued = regexp.MustCompile(`^(?:[^\\#;]|\\.)*\\$`)
	heading   = regexp.MustCompile(`^\[(.*?)\][ \t]*(?:[#;].*)?$`)
	escape    = regexp.MustCompile(`\\(.)`)
	// valueForms match an assignment's value and trailing comment, with one pattern per quoting style. The first
	// pattern that matches is used.
	valueForms = []*regexp.Regexp{
		regexp.MustCompile(`^"((?:[^\\"]|\\.)*)"([ \t]*(?:[#;].*)?)$`),
		regexp.MustCompile(`^'((?:[^\\']|\\.)*)'([ \t]*(?:[#;].*)?)$`),
		regexp.MustCompile(`^"(.*)"()$`), // a double-quoted value that contains unescaped quotes
		regexp.MustCompile(`^((?:[^\\#;]|\\.)*?)([ \t]*(?:[#;].*)?)$`),
	}
)

// splitKeyring returns the logical lines of a keyring file, and its line ending.
func splitKeyring(src []byte) (lines []line, newline string, err error) {
	if len(src) > maxKeyring {
		return nil, "", fmt.Errorf("not a keyring: larger than %d KiB", maxKeyring>>10)
	}
	text, err := textfile.Text(src)
	if err != nil {
		return nil, "", fmt.Errorf("not a keyring: %w", err)
	}
	newline = "\n"
	if strings.Contains(string(text), "\r\n") {
		newline = "\r\n"
	}
	physical := strings.Split(strings.TrimSuffix(strings.ReplaceAll(string(text), "\r\n", "\n"), "\n"), "\n")
	section := ""
	for first, last := 0, 0; first < len(physical); first = last + 1 {
		var joined strings.Builder
		for last = first; last+1 < len(physical) && continued.MatchString(physical[last]); last++ {
			joined.WriteString(strings.TrimSuffix(physical[last], `\`))
		}
		l := line{number: first + 1, raw: strings.Join(physical[first:last+1], newline), section: section}
		l.parse(strings.Trim(joined.String()+physical[last], blanks))
		lines, section = append(lines, l), l.section
	}
	return lines, newline, nil
}

func (l *line) parse(text string) {
	if text == "" || text[0] == '#' || text[0] == ';' {
		return
	}
	l.kind = invalidLine
	if text[0] == '[' {
		l.section = "" // if the heading is invalid, the lines after it do not belong to the previous section
		if m := heading.FindStringSubmatch(text); m != nil {
			l.kind, l.section = headingLine, strings.Trim(m[1], blanks)
		}
		return
	}
	name, value, ok := strings.Cut(text, "=")
	if !ok || l.section == "" {
		return
	}
	for _, form := range valueForms {
		if m := form.FindStringSubmatch(strings.TrimLeft(value, blanks)); m != nil {
			l.kind, l.name, l.comment = assignmentLine, strings.Join(fields(name, blanks+"_"), " "), m[2]
			l.value = strings.Trim(string(textfile.PlainSpaces([]byte(escape.ReplaceAllString(m[1], "$1")))), blanks)
			return
		}
	}
}

func fields(text, separators string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(separators, r) })
}

// errSyntax reports a malformed keyring line. It does not quote the line, which may contain a secret.
var errSyntax = errors.New("expected a section such as [client.app], then lines such as key = …")

// UpdateKeyring returns the text of a keyring file with e's section updated. The keys and ticket are always replaced,
// and the caps are replaced unless e's caps are nil. It adds a section for e if the file has none, and comments out
// invalid lines in e's section. All other sections, lines and comments are kept, even if they are invalid. It returns
// false if old is not a keyring.
func UpdateKeyring(old []byte, e *Entry) (text []byte, ok bool) {
	lines, newline, err := splitKeyring(old)
	hasSection := slices.ContainsFunc(lines, func(l line) bool { return l.kind == headingLine })
	hasText := slices.ContainsFunc(lines, func(l line) bool { return l.kind != blankLine })
	if err != nil || len(old) == 0 || (hasText && !hasSection) {
		return nil, false
	}
	fresh, _, _ := splitKeyring((&Keyring{Entries: []Entry{*e}}).Encode())
	title, unwritten := fresh[0], fresh[1:]
	replaced := []string{"key", "cluster", "ticket"}
	if e.Caps != nil {
		replaced = append(replaced, "caps mon", "caps osd")
	}
	var out []string
	end := -1 // the position in out after the last line of e's section
	for _, l := range lines {
		switch {
		case l.section != e.Name || l.kind == blankLine || l.kind == headingLine:
		case slices.Contains(replaced, l.name):
			indent := l.raw[:len(l.raw)-len(strings.TrimLeft(l.raw, blanks))]
			replacement := ""
			if i := slices.IndexFunc(unwritten, func(f line) bool { return f.name == l.name }); i >= 0 {
				replacement = strings.TrimLeft(unwritten[i].raw, blanks) + l.comment
				unwritten = slices.Delete(unwritten, i, i+1)
			}
			if replacement = cmp.Or(replacement, strings.TrimLeft(l.comment, blanks)); replacement == "" {
				continue
			}
			l.raw = indent + replacement
		case l.kind == invalidLine || (&Entry{Name: e.Name}).set(l.name, l.value) != nil:
			l.raw = "# " + strings.ReplaceAll(l.raw, "\n", "\n# ")
		}
		out = append(out, l.raw)
		if l.section == e.Name && l.kind != blankLine {
			end = len(out)
		}
	}
	if end < 0 {
		out = append(out, "", title.raw)
		end = len(out)
	}
	for i, l := range unwritten {
		out = slices.Insert(out, end+i, l.raw)
	}
	return []byte(strings.Join(out, newline) + newline), true
}
