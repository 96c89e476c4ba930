package clustercmd

import (
	"bufio"
	"fmt"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/status"
)

func dfCommand(a *app.App) *cobra.Command {
	return app.AddWatch(cmdline.Verb("df", "Show used and free space, in total and per pool", cmdline.ExactArgs(), app.RunQuery(a, "df", nil, showDF)))
}

func showDF(w *bufio.Writer, d *status.DF) {
	fmt.Fprintf(w, "disks  %s, %s used (%s %%), %s free   objects %s%s, %s\n", render.Size(d.SizeBytes), render.Size(d.UsedBytes),
		d.Used.Percent(), render.Size(d.AvailBytes), render.Count(d.Objects), status.WithChunks, render.Size(d.StoredBytes))
	unknownNote(w, d.Known)
	if len(d.Pools) == 0 {
		return
	}
	w.WriteString("\n")
	t := render.Columns("ID", "POOL<", "PGS", "OBJECTS+CHUNKS", "STORED", "IN SNAPSHOTS", "USED", "%USED", "MAX AVAIL", "QUOTA")
	for _, p := range d.Pools {
		t.Row(fmt.Sprint(p.ID), render.Plain(p.Name), fmt.Sprint(p.PGs), render.Count(p.Objects), render.Size(p.StoredBytes), snapText(&p),
			render.Size(p.UsedBytes), p.Used.Percent(), render.Size(p.MaxAvail), quotaText(p.QuotaBytes, p.QuotaCount))
	}
	t.Drop("IN SNAPSHOTS", "-")
	t.Write(w)
}

// snapText returns how much of a pool's data is retained only by snapshots, or "-" if the pool has no snapshots.
func snapText(p *status.PoolUse) string {
	if p.Snapshots == 0 && p.Clones == 0 {
		return "-"
	}
	return render.Size(p.SnapBytes)
}

func quotaText(bytes, objects uint64) string {
	switch {
	case bytes > 0 && objects > 0:
		return render.Size(bytes) + ", " + render.CountOf(objects, "object", "objects") + status.WithChunks
	case bytes > 0:
		return render.Size(bytes)
	case objects > 0:
		return render.CountOf(objects, "object", "objects") + status.WithChunks
	}
	return "-"
}
