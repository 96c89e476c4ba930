package cli

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
)

// TestLabOfNothing checks that lab flags such as --osds reject 0, which internally means "use the default".
func TestLabOfNothing(t *testing.T) {
	for _, flag := range []string{"--mons", "--osds", "--hosts", "--racks", "--size", "--pg-num"} {
		var stderr strings.Builder
		code := run(t.Context(), []string{"lab", "up", "--dir", filepath.Join(t.TempDir(), "lab"), flag, "0"}, io.Discard, &stderr)
		if code != cmdline.ExitUsage || !strings.Contains(stderr.String(), flag+" 0: expected at least 1") {
			t.Errorf("%s: exit code %d: %s", flag, code, &stderr)
		}
	}
}
