package v1

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// isRemovalAnnounced reports whether the changelog tells users that a flag or a Go name is gone. It does so in a
// paragraph that starts with "Removed:".
func isRemovalAnnounced(t *testing.T, name string) bool {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, "CHANGELOG.md"))
	must(t, err)
	for paragraph := range strings.SplitSeq(string(text), "\n\n") {
		if strings.HasPrefix(paragraph, "Removed:") && strings.Contains(paragraph, "`"+name+"`") {
			return true
		}
	}
	return false
}
