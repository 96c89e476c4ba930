//go:build unix

package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A generated block of a page lies between two lines that browsers do not show.
const (
	startFormat = "<!-- make bench-figures writes this block: %s -->\n"
	endLine     = "<!-- end of the block -->\n"
)

// fillPages returns the text of each page with new blocks. Every block must have exactly one place.
func fillPages(root string, blocks map[string]string) ([]string, error) {
	texts := make([]string, len(pages))
	for i, name := range pages {
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			return nil, fmt.Errorf("%w; run make bench-figures at the root of the source tree", err)
		}
		texts[i] = string(text)
	}
	for _, name := range slices.Sorted(maps.Keys(blocks)) {
		if err := fill(texts, name, blocks[name]); err != nil {
			return nil, fmt.Errorf("%s: %w", strings.Join(pages, " and "), err)
		}
	}
	return texts, nil
}

// fill replaces a block in the text that has it.
func fill(texts []string, name, block string) error {
	start := fmt.Sprintf(startFormat, name)
	if n := strings.Count(strings.Join(texts, ""), start); n != 1 {
		return fmt.Errorf("expected the line %q once, but found it %d times", strings.TrimSpace(start), n)
	}
	i := slices.IndexFunc(texts, func(text string) bool { return strings.Contains(text, start) })
	before, rest, _ := strings.Cut(texts[i], start)
	old, after, isClosed := strings.Cut(rest, endLine)
	if !isClosed || strings.Contains(old, "<!--") {
		return fmt.Errorf("the block %s must end with the line %q", name, strings.TrimSpace(endLine))
	}
	texts[i] = before + start + "\n" + block + "\n" + endLine + after
	return nil
}
