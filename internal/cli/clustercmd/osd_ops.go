package clustercmd

import (
	"bufio"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/render"
	"zeph/internal/core/osd"
	"zeph/pkg/osdmap"
)

// osdOpsCommand returns the command that lists an OSD's in-flight requests.
func osdOpsCommand(a *app.App) *cobra.Command {
	cmd := osdQueryCommand(a, "ops", "List an OSD's in-flight operations and what each is waiting for", func(ctx context.Context, c app.Commander, id osdmap.OSDID) (render.Result, error) {
		raw, err := c.OSDCommand(ctx, id, "osd ops")
		if err != nil {
			return nil, err
		}
		return app.NewAnswer(raw, showOSDOps, new(osd.InProgress))
	})
	cmd.Long = `List an OSD's in-flight operations, oldest first, and what each is waiting for.

A sub-write is a write that a PG's primary has forwarded to a replica. If operations on one OSD are
waiting for another, list that OSD's operations to see what it is doing with them.`
	return cmd
}

func showOSDOps(w *bufio.Writer, p *osd.InProgress) {
	fmt.Fprintf(w, "%v  %s in progress, %d slow\n", p.OSD, render.Count(uint64(p.All)), p.Slow)
	if len(p.Requests) == 0 {
		return
	}
	w.WriteString("\n")
	t := render.Columns("AGE", "FROM<", "TYPE<", "PG<", "OBJECT<", "WAITS<")
	for i := range p.Requests {
		r := &p.Requests[i]
		name := render.Plain(r.Pool)
		if r.Object != "" {
			name += "/" + render.Object(r.Namespace, r.Object)
		}
		t.Row(render.Took(time.Duration(r.AgeMS)*time.Millisecond), render.Plain(r.From), render.Plain(r.Type), render.Plain(r.PG), name, render.OneLine(r.Waits))
	}
	t.Write(w)
	if more := p.All - len(p.Requests); more > 0 {
		fmt.Fprintf(w, "… and %s newer\n", render.Count(uint64(more)))
	}
}
