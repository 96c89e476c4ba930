package clustercmd

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/render"
	"zeph/pkg/status"
)

// unasked is a cluster that gets no commands.
type unasked struct{ app.Commander }

func (unasked) Close() error { return nil }

// The full-screen display fits the terminal, escapes names, and restores the screen when it is interrupted.
func TestTopOnScreen(t *testing.T) {
	r := new(topResult)
	for i := range 50 {
		r.top.PGs = append(r.top.PGs, status.TopPG{PG: fmt.Sprint("1.", i), Pool: "p"})
		r.top.Objects = append(r.top.Objects, status.TopObject{Pool: "p", Name: fmt.Sprint(i, "\x1b]0;\n", strings.Repeat("x", 1000))})
	}
	var out strings.Builder
	a := &app.App{Stdout: &out, Connect: func(context.Context, *app.App) (app.Commander, error) { return unasked{}, nil }}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	cmd := app.AddWatch(new(cobra.Command))
	cmd.SetContext(ctx)
	if err := cmd.Flags().Set("watch", "100ms"); err != nil {
		t.Fatal(err)
	}
	err := a.ShowFullScreen(cmd, func(context.Context, app.Commander) (render.Result, error) {
		if out.Len() > 0 {
			interrupt()
		}
		return r, nil
	})
	got := out.String()
	if err != nil || !strings.HasPrefix(got, "\x1b[?1049h") || !strings.HasSuffix(got, "\x1b[?1049l") || strings.Contains(got, "\x1b]") {
		t.Errorf("error %v, output %q", err, got)
	}
	if strings.Count(got, "\n") != 23 || !strings.Contains(got, `$'p/0\033]0;\nxx`) || strings.Contains(got, strings.Repeat("x", 80)) {
		t.Errorf("the output does not fill 24 rows of 80 columns:\n%s", got)
	}
}
