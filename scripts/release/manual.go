package main

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"strings"
)

// markdownLink matches a link or an image. Its groups are the text and the target without its fragment.
var markdownLink = regexp.MustCompile(`\[([^\[\]]*)\]\(([^)\s#]*)[^)\s]*\)`)

// collectManual returns README.md and every file that can be reached from it by relative links. The files keep their
// paths, so the links also work in a release. A link to a directory becomes plain text, because following it would
// ship whole source trees.
func collectManual(tree fs.FS) ([]file, error) {
	var files []file
	queue, seen := []string{"README.md"}, map[string]bool{"README.md": true}
	for ; len(queue) > 0; queue = queue[1:] {
		name := queue[0]
		text, err := fs.ReadFile(tree, name)
		if err != nil {
			return nil, err
		}
		if path.Ext(name) == ".md" {
			var linked []string
			if text, linked, err = resolveLinks(tree, name, text); err != nil {
				return nil, err
			}
			for _, target := range linked {
				if !seen[target] {
					seen[target] = true
					queue = append(queue, target)
				}
			}
		}
		files = append(files, file{name: name, mode: 0o644, text: text})
	}
	return files, nil
}

// resolveLinks returns the text of a page with its directory links turned into plain text, and the paths of the files
// that the page links to.
func resolveLinks(tree fs.FS, page string, text []byte) (_ []byte, linked []string, err error) {
	text = markdownLink.ReplaceAllFunc(text, func(link []byte) []byte {
		m := markdownLink.FindSubmatch(link)
		target := string(m[2])
		if target == "" || strings.Contains(target, "://") {
			return link
		}
		target = path.Join(path.Dir(page), target)
		switch info, statErr := fs.Stat(tree, target); {
		case statErr != nil:
			err = fmt.Errorf("%s has a broken link: %w", page, statErr)
		case info.IsDir():
			return m[1]
		default:
			linked = append(linked, target)
		}
		return link
	})
	return text, linked, err
}
