package cmdline

import (
	"fmt"
	"io"
	"testing"
)

// TestErrors checks that an error's kind (usage error or not) and its advice text survive wrapping, and that the
// outermost advice takes precedence.
func TestErrors(t *testing.T) {
	t.Parallel()
	tree := Verb("tree", "", nil, nil)
	Group("zeph", "", Group("osd", "", tree))
	for _, c := range []struct {
		err          error
		text, advice string
		usage        bool
	}{
		{io.EOF, "EOF", "", false},
		{Usage(io.EOF), "EOF", "", true},
		{Usagef(tree, "bad"), "osd tree: bad", "see: zeph osd tree --help", true},
		{WithAdvice(Usagef(tree, "bad"), "try %d", 2), "osd tree: bad", "try 2", true},
		{fmt.Errorf("read: %w", WithAdvice(io.EOF, "retry")), "read: EOF", "retry", false},
		{AsUsage(tree, Usage(io.EOF)), "EOF", "", true},
	} {
		if c.err.Error() != c.text || Advice(c.err) != c.advice || IsUsage(c.err) != c.usage {
			t.Errorf("got %q, advice %q, usage %v; want %q, %q, %v", c.err, Advice(c.err), IsUsage(c.err), c.text, c.advice, c.usage)
		}
	}
}
