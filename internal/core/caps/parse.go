package caps

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

// MaxText is the maximum length of a caps string in bytes.
const MaxText = 1 << 10

// Parse parses the caps for a service. An empty string permits nothing.
func Parse(s Service, text string) (*Caps, error) {
	c, err := parse(s, text)
	if err != nil {
		return nil, fmt.Errorf("%s caps %.100q: %w", s, text, err)
	}
	return c, nil
}

func parse(s Service, text string) (*Caps, error) {
	if s != Mon && s != OSD {
		return nil, fmt.Errorf("unknown service; expected %s or %s", Mon, OSD)
	}
	if len(text) > MaxText {
		return nil, fmt.Errorf("%d bytes, at most %d are allowed", len(text), MaxText)
	}
	if i := strings.IndexFunc(text, isControl); i >= 0 || !utf8.ValidString(text) {
		return nil, errors.New("control characters are not allowed")
	}
	c, p := new(Caps), parser{service: s}
	var err error
	if p.words, err = split(text); err != nil || len(p.words) == 0 {
		return c, err
	}
	for {
		g, err := p.grant()
		if err != nil {
			return nil, err
		}
		c.grants = append(c.grants, g)
		if len(p.words) == 0 {
			return c, nil
		}
		if !p.take(",") && !p.take(";") {
			return nil, fmt.Errorf("unexpected %q; a comma separates grants", p.words[0].text)
		}
	}
}

// word is a token: a word, or one of the punctuation marks "=", "," and ";".
type word struct {
	text string
	sign bool
}

const spaces = " \t\r\n"

func isControl(r rune) bool { return (r < ' ' && !strings.ContainsRune(spaces, r)) || r == 0x7f }

// isSpecial reports whether a word that contains r must be quoted.
func isSpecial(r rune) bool { return strings.ContainsRune(spaces+`=,;"'`, r) }

// split tokenizes text into words and punctuation.
func split(text string) (words []word, err error) {
	for {
		text = strings.TrimLeft(text, spaces)
		if text == "" {
			return words, nil
		}
		switch first := text[0]; first {
		case '=', ',', ';':
			words, text = append(words, word{text[:1], true}), text[1:]
		case '"', '\'':
			w, rest, ok := strings.Cut(text[1:], text[:1])
			if !ok {
				return nil, fmt.Errorf("the quote %c is not closed", first)
			}
			words, text = append(words, word{text: w}), rest
		default:
			end := strings.IndexFunc(text, isSpecial)
			if end < 0 {
				end = len(text)
			}
			words, text = append(words, word{text: text[:end]}), text[end:]
		}
	}
}

type parser struct {
	service Service
	words   []word
}

// take consumes the next token if it is the given punctuation mark.
func (p *parser) take(sign string) bool {
	if len(p.words) == 0 || p.words[0] != (word{sign, true}) {
		return false
	}
	p.words = p.words[1:]
	return true
}

// next consumes and returns the next word. It returns "" at the end of the text or at a punctuation mark.
func (p *parser) next() string {
	if len(p.words) == 0 || p.words[0].sign {
		return ""
	}
	w := p.words[0].text
	p.words = p.words[1:]
	return w
}

func (p *parser) peek() string {
	if len(p.words) == 0 || p.words[0].sign {
		return ""
	}
	return p.words[0].text
}

func (p *parser) grant() (g grant, err error) {
	first := p.next()
	if first == "profile" || (first == "allow" && p.peek() == "profile") {
		if first == "allow" {
			p.next()
		}
		return p.profile()
	}
	if first != "allow" {
		return g, fmt.Errorf("a grant starts with allow or profile, not %q", first)
	}
	if err := p.matches(&g); err != nil {
		return g, err
	}
	if err := p.permissions(&g); err != nil {
		return g, err
	}
	return g, p.matches(&g)
}

func (p *parser) profile() (grant, error) {
	p.take("=")
	name := p.next()
	if p.service == Mon && (name == ProfileOSD || name == ProfileBootstrap) {
		return grant{profile: name}, nil
	}
	if p.service == OSD {
		return grant{}, fmt.Errorf("profile %q: osd caps have no profiles here; write what it permits, such as allow rwx pool=NAME", name)
	}
	return grant{}, fmt.Errorf("profile %q: expected %s or %s; for clients write allow r or allow rw", name, ProfileOSD, ProfileBootstrap)
}

func (p *parser) permissions(g *grant) error {
	switch w := p.next(); {
	case w == "*" || w == "all":
		g.all, g.perm = true, All
		return nil
	case w == "command" && p.service == Mon:
		p.take("=")
		g.command = p.next()
		if g.command == "" {
			return errors.New(`expected a command, such as allow command "osd out"`)
		}
		return nil
	case w == "class-read" || w == "class-write" || w == "class":
		return fmt.Errorf("%q has no meaning here: there are no object classes", w)
	case w == "":
		return errors.New("the permissions are missing: expected *, or letters of rwx")
	default:
		for _, letter := range w {
			i := strings.IndexRune("rwx", letter)
			if i < 0 {
				return fmt.Errorf("permissions %q: expected *, or letters of rwx", w)
			}
			g.perm |= 1 << i
		}
		return nil
	}
}

func (p *parser) matches(g *grant) error {
	for {
		var to **string
		name := p.peek()
		switch name {
		case "pool":
			to = &g.pool
		case "namespace":
			to = &g.namespace
		case "object_prefix":
			to = &g.prefix
		case "tag", "network", "with":
			return fmt.Errorf("%q has no meaning here", name)
		default:
			return nil
		}
		if p.service == Mon {
			return fmt.Errorf("%q: only osd caps name pools, namespaces and objects", name)
		}
		p.next()
		p.take("=")
		if len(p.words) == 0 || p.words[0].sign {
			return fmt.Errorf("%s: the value is missing", name)
		}
		if *to != nil {
			return fmt.Errorf("%s is given twice", name)
		}
		w := p.next()
		*to = &w
	}
}
