package clustercmd

import (
	"bufio"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/core/osd"
	"zeph/pkg/osdmap"
)

// osdReleaseCommand returns the command that resolves OSD_KEPT_PGS.
func osdReleaseCommand(a *app.App) *cobra.Command {
	var yes bool
	short := "List the obsolete data that OSDs keep without proof of removal; remove it with --yes"
	cmd := osdEachCommand(a, "release", short, func(ctx context.Context, c app.Commander, id osdmap.OSDID) (render.Result, error) {
		name := "osd kept"
		if yes {
			name = "osd release"
		}
		raw, err := c.OSDCommand(ctx, id, name)
		if err != nil {
			return nil, err
		}
		return app.NewAnswer(raw, showRelease, new(osd.Release))
	})
	return cmdline.AddYes(cmd, &yes)
}

func showRelease(w *bufio.Writer, r *osd.Release) {
	pgs := strings.Trim(fmt.Sprint(r.PGs), "[]")
	switch {
	case len(r.PGs) == 0:
		fmt.Fprintf(w, "%v keeps no obsolete data\n", r.OSD)
	case r.Released:
		fmt.Fprintf(w, "%v is removing its obsolete data in PG %s\n", r.OSD, pgs)
	default:
		fmt.Fprintf(w, "%v keeps obsolete data in PG %s; to remove it permanently, add --yes\n", r.OSD, pgs)
	}
}
