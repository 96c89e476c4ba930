package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/render"
	"zeph/internal/disk/durable"
	"zeph/internal/disk/private"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

func monBackupCommand(a *app.App) *cobra.Command {
	cmd := cmdline.Verb("backup FILE|-", "Back up the monitors' state, including all keys, to a file", cmdline.ExactArgs("FILE"), func(cmd *cobra.Command, args []string) error {
		return a.WithCluster(cmd, func(ctx context.Context, c app.Commander) error {
			raw, _, err := c.MonCommand(ctx, "mon backup", nil)
			if errors.Is(err, wire.NoAccess) {
				return cmdline.WithAdvice(err, "a backup contains the keys of all clients: use a client with the mon caps \"allow *\", such as client.admin")
			}
			if err != nil {
				return err
			}
			var b status.MonBackup
			if err := app.UnmarshalAnswer(raw, &b); err != nil {
				return err
			}
			if args[0] == "-" {
				private.Output(a.Stdout)
				return a.WriteFile("-", append(raw, '\n'))
			}
			if err := localfile.WriteSecret(args[0], append(raw, '\n')); err != nil {
				return err
			}
			if errors.Is(durable.SyncDir(filepath.Dir(args[0])), durable.ErrNoDirSync) { // WriteSecret allows that silently
				a.Warn("a power failure may remove %s, because %v", client.QuoteName(args[0]), durable.ErrNoDirSync)
			}
			protection := "it is readable only by its owner"
			if !localfile.IsPrivate(args[0]) {
				protection = "keep it in a directory that only you can read"
			}
			return a.PrintSummary(app.Summary{
				JSON: map[string]any{"file": args[0], "fsid": b.FSID, "epoch": b.Epoch, "time": render.Stamp(time.UnixMilli(int64(b.TimeMS))), "bytes": len(raw) + 1},
				Line: fmt.Sprintf("%s  %s, maps up to epoch %d; it contains keys, so %s",
					client.QuoteName(args[0]), render.Size(uint64(len(raw)+1)), b.Epoch, protection),
			})
		})
	})
	cmd.Long = `Write a consistent snapshot of the monitors' state to a file: maps, pools, settings, clients with
their keys and caps, and the cluster log. Objects are not included. If all monitors are lost,
"zeph-mon recover --backup FILE" restores one of them.

The file contains keys, so it is created with mode 0600, and only clients with the mon caps
"allow *" can take a backup. Also keep the cluster file and zeph.mon.keyring, which holds the
monitors' own key.`
	return cmd
}
