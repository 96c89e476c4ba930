package cli

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"zeph/internal/cli/app"
	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/pkg/wire"
)

// The speed of a command on a directory of small files depends mostly on how many requests it sends for each.
func TestRequestsPerFile(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		const files = 20
		s, dir := newShell(t), t.TempDir()
		tree := filepath.Join(dir, "tree")
		for i := range files {
			makeFiles(t, tree, fmt.Sprintf("%d/%d", i%3, i))
		}
		for _, c := range []struct {
			want int
			args []string
		}{
			{1, []string{"put", "demo/a/", tree}},
			{1, []string{"get", "-r", "demo/a/", dir + "/got"}},
			{1, []string{"sync", tree, "demo/b/"}},
			{1, []string{"sync", "demo/b/", dir + "/synced"}},
			{1, []string{"sync", "demo/b/", dir + "/synced"}},
			{2, []string{"cp", "-r", "demo/a/", "demo/c/"}},
			{1, []string{"rm", "-r", "--yes", "demo/c/"}},
		} {
			var output bytes.Buffer
			counter, out := holdRequest(s.c.Transport(), 0), &lockedWriter{w: &output}
			a := &app.App{Stdout: out, Stderr: out, Open: func(ctx context.Context, _ *app.App) (*client.Client, error) {
				return client.Connect(ctx, client.Config{Cluster: s.c.File(), Transport: counter})
			}}
			if code := runApp(t.Context(), a, c.args); code != 0 {
				t.Fatalf("%q: exit code %d\n%s", c.args, code, &output)
			}
			isOther := func(r sentRequest) bool { return r.Type != wire.TypeRead && r.Type != wire.TypeWrite }
			if got := len(slices.DeleteFunc(counter.sent, isOther)); got != c.want*files {
				t.Errorf("%q: %d requests for %d files, want %d for each", c.args, got, files, c.want)
			}
		}
		if got, want := treeOf(t, dir+"/synced"), treeOf(t, tree); got != want {
			t.Errorf("got\n%swant\n%s", got, want)
		}
	})
}
