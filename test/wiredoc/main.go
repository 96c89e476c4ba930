// Command wiredoc generates docs/reference/wire.cddl, and the tables and the example in docs/reference/wire.md, from
// the values, struct tags and comments of package wire.
//
//	go generate ./pkg/wire
//
// In wire.md it replaces the text between <!-- generated: NAME --> and <!-- end -->. The rest is written by hand.
package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
)

func main() {
	root := flag.String("root", ".", "top of the source tree")
	flag.Parse()
	if err := run(*root); err != nil {
		fmt.Fprintln(os.Stderr, "wiredoc:", err)
		os.Exit(1)
	}
}

// The files that wiredoc writes, relative to the top of the source tree.
const (
	pageFile   = "docs/reference/wire.md"
	schemaFile = "docs/reference/wire.cddl"
)

func run(root string) error {
	files, err := generate(root)
	if err != nil {
		return err
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(root, name), text, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// generate returns the up-to-date contents of both files, keyed by name.
func generate(root string) (map[string][]byte, error) {
	src, err := readSource(root)
	if err != nil {
		return nil, err
	}
	page, err := os.ReadFile(filepath.Join(root, pageFile))
	if err != nil {
		return nil, err
	}
	if page, err = fill(src, page); err != nil {
		return nil, fmt.Errorf("%s: %w", pageFile, err)
	}
	return map[string][]byte{pageFile: page, schemaFile: []byte(cddl(src))}, nil
}

var section = regexp.MustCompile(`(?s)<!-- generated: ([a-z ]+) -->\n.*?<!-- end -->`)

// fill replaces the generated sections of a page. Each section must appear exactly once.
func fill(src *source, page []byte) ([]byte, error) {
	made := sections(src)
	seen := make(map[string]bool)
	for _, m := range section.FindAllSubmatch(page, -1) {
		name := string(m[1])
		if made[name] == "" || seen[name] {
			return nil, fmt.Errorf("section %q is duplicated or unknown", name)
		}
		seen[name] = true
	}
	for name := range made {
		if !seen[name] {
			return nil, fmt.Errorf("<!-- generated: %s --> is missing", name)
		}
	}
	return section.ReplaceAllFunc(page, func(old []byte) []byte {
		name := string(section.FindSubmatch(old)[1])
		return fmt.Appendf(nil, "<!-- generated: %s -->\n\n%s\n<!-- end -->", name, made[name])
	}), nil
}

func sections(src *source) map[string]string {
	return map[string]string{
		"header":   headerTable(src),
		"modes":    modeTable(src),
		"flags":    flagTable(src),
		"need":     needTable(src),
		"kinds":    kindTable(src),
		"classes":  classTable(src),
		"types":    typeTable(src),
		"codes":    codeTable(src),
		"outcomes": outcomeTable(src),
		"steps":    stepTable(src),
		"limits":   limitTable(src),
		"example":  example(src),
	}
}
