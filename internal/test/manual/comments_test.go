package manual

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	quoted  = regexp.MustCompile(`\\.|'[^']*'|"(\\.|[^"\\])*"`)
	comment = regexp.MustCompile(`(^|[\s;&|(])#`)
)

// commentedCommands returns the numbers of a page's lines that a reader may paste into a shell, and that have a comment.
// Unlike parseBlocks, it accepts the indented and unnamed blocks of pages outside the guide.
func commentedCommands(text string) []int {
	var found []int
	var marker, language string
	for i, line := range strings.Split(text, "\n") {
		m := fence.FindStringSubmatch(line)
		isCommand := false
		switch {
		case m != nil && marker == "":
			marker, language = m[2], m[3]
		case m != nil && strings.HasPrefix(m[2], marker):
			marker, language = "", ""
		case marker != "" && strings.HasPrefix(line, "#!"):
			language = "script" // to be saved as a file
		case slices.Contains([]string{"sh", "bash", "zsh", "shell"}, language):
			isCommand = true
		case language == "" || language == "console":
			isCommand = typed.MatchString(line)
		}
		if isCommand && comment.MatchString(quoted.ReplaceAllString(line, "x")) {
			found = append(found, i+1)
		}
	}
	return found
}

// An interactive zsh, which is the default shell of macOS, passes a comment to the command as arguments.
func TestCommandsHaveNoComments(t *testing.T) {
	for page, text := range documents(t) {
		for _, line := range commentedCommands(text) {
			t.Errorf("%s:%d: a comment fails when it is pasted into zsh; say it in the text around the block", page, line)
		}
	}
}

func TestCommentedCommands(t *testing.T) {
	for page, want := range map[string][]int{
		"# Title\n```sh\nls # all\n# next\nls;#x\n```\n# Title":    {3, 4, 5},
		"1. a\n   ```bash\n   ls # it's 'all'\n   ```":             {3},
		"```\nmake test # quick\n```\n\n    zeph ls # all":         {2, 5},
		"```console\n$ zeph ls # all\n# output\n```":               {2},
		"```sh\necho ' # ' \" # \" \\# a#b ${#x} $#\n```":          nil,
		"```sh\n#!/bin/sh\nls # all\n```\n```sh\nls # all\n```":    {6},
		"```yaml\nimage: zeph # ours\n```\n```python\n# note\n```": nil,
	} {
		if got := commentedCommands(page); !slices.Equal(got, want) {
			t.Errorf("%q: got lines %v, want %v", page, got, want)
		}
	}
}
