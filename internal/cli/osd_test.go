package cli

import (
	"context"
	"strings"
	"testing"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// withOSDDown is the fake cluster "recorded" with osd.1 marked down.
type withOSDDown struct{ recorded }

func (c withOSDDown) Map(ctx context.Context) (*osdmap.Map, error) {
	m, err := c.recorded.Map(ctx)
	if err != nil {
		return nil, err
	}
	return placement.Imagine(m, "osd down 1")
}

func (withOSDDown) OSDCommand(context.Context, osdmap.OSDID, string) ([]byte, error) {
	panic("an OSD that is down was asked")
}

func TestOSDThatIsDownIsNotAsked(t *testing.T) {
	t.Chdir("testdata")
	for _, question := range []string{"osd ops", "osd stats", "osd config show"} {
		var out strings.Builder
		a := &app.App{Stdout: &out, Stderr: &out, Connect: func(context.Context, *app.App) (app.Commander, error) { return withOSDDown{}, nil }}
		code := runApp(t.Context(), a, append(strings.Fields(question), "1"))
		if code != cmdline.ExitFailed || !strings.Contains(out.String(), "osd.1 is down, so it cannot reply") {
			t.Errorf("zeph %s 1: exit code %d: %s", question, code, out.String())
		}
	}
}
