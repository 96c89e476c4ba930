package v1

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// isBreakAnnounced reports whether the changelog tells users that a flag or a Go name is gone or has changed. It
// does so in a paragraph that starts with "Removed or changed:".
func isBreakAnnounced(t *testing.T, name string) bool {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, "CHANGELOG.md"))
	must(t, err)
	for paragraph := range strings.SplitSeq(string(text), "\n\n") {
		if strings.HasPrefix(paragraph, "Removed or changed:") && strings.Contains(paragraph, "`"+name+"`") {
			return true
		}
	}
	return false
}
