package clustercmd

import (
	"bufio"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/osdmap"
)

// osdQueryCommand returns a command that queries an OSD directly. Given a CRUSH bucket, the command queries each OSD in
// the bucket.
func osdQueryCommand(a *app.App, name, short string, query func(context.Context, app.Commander, osdmap.OSDID) (render.Result, error)) *cobra.Command {
	return app.AddWatch(osdEachCommand(a, name, short, query))
}

// osdEachCommand is like osdQueryCommand, but has no --watch.
func osdEachCommand(a *app.App, name, short string, query func(context.Context, app.Commander, osdmap.OSDID) (render.Result, error)) *cobra.Command {
	cmd := cmdline.Verb(name+" OSD", short, cmdline.ExactArgs("OSD"), func(cmd *cobra.Command, args []string) error {
		return a.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) {
			m, err := c.Map(ctx)
			if err != nil {
				return nil, err
			}
			ids, err := reachableOSDs(a, cmd, m, args[0])
			if err != nil {
				return nil, err
			}
			if _, err := cmdline.OSDNumber(args[0]); err == nil {
				return query(ctx, c, ids[0])
			}
			var all resultList
			for _, id := range ids {
				r, err := query(ctx, c, id)
				if err != nil {
					return nil, err
				}
				all = append(all, r)
			}
			return all, nil
		})
	})
	cmd.ValidArgsFunction = a.CompleteOSDs
	return cmd
}

// reachableOSDs resolves word, an OSD or bucket name, to the OSDs that are up, and warns about any that it skips
// because they are down. It returns an error if all of them are down.
func reachableOSDs(a *app.App, cmd *cobra.Command, m *osdmap.Map, word string) ([]osdmap.OSDID, error) {
	ids, err := app.SelectOSDs(cmd, m, []string{word})
	if err != nil {
		return nil, err
	}
	var up, down []osdmap.OSDID
	for _, id := range ids {
		if m.Exists(id) && !m.IsUp(id) {
			down = append(down, id)
		} else {
			up = append(up, id)
		}
	}
	if len(down) == 0 {
		return up, nil
	}
	why := osdsText(down) + " is down, so it cannot reply"
	if len(down) > 1 {
		why = osdsText(down) + " are down, so they cannot reply"
	}
	if len(up) == 0 {
		return nil, cmdline.WithAdvice(fmt.Errorf("%s: %s", verbOf(cmd), why), "find out why: zeph health detail")
	}
	a.Warn("%s", why)
	return up, nil
}

// verbOf returns a command's name as the user types it after zeph, such as "osd stats".
func verbOf(cmd *cobra.Command) string { return cmd.CommandPath()[len(cmd.Root().Name())+1:] }

// resultList holds one result for each OSD in a bucket. Its JSON form is an array.
type resultList []render.Result

func (l resultList) WriteText(w *bufio.Writer) {
	for i, r := range l {
		if i > 0 {
			w.WriteString("\n")
		}
		r.WriteText(w)
	}
}
