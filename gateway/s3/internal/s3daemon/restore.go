package s3daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/gateway/s3/internal/api"
	"zeph/gateway/s3/internal/bucket"
	"zeph/internal/run/daemon"
	"zeph/internal/text/shell"
	"zeph/internal/text/units"
	"zeph/pkg/client"
)

// restore holds the flags and the result of the command "restore".
type restore struct {
	cluster
	out      output
	opt      bucket.RestoreOptions
	keepKeys []string
	yes      bool

	bucket.Restored
	RemovedKeys []string `json:"removed_keys"`
}

func restoreCommand() *cobra.Command {
	r := &restore{RemovedKeys: []string{}}
	cmd := &cobra.Command{
		Use:   "restore",
		Short: "Check the buckets after importing their pools, or roll them back to a snapshot",
		Long: "Check the buckets after importing their pools, or with --snap roll them back to a snapshot. Stop all gateways\n" +
			"first. The command fails if any object version has lost its data. If it is interrupted, repeat it.\n\n" +
			"A backup may contain access keys that have been removed since, so name the ones to keep. A rollback with\n" +
			"--snap leaves the access keys as they are now.",
		Example: "  zeph-s3 restore --keep-keys alice,bob    after zeph pool import\n" +
			"  zeph-s3 restore --snap monday --yes      in place",
		Args: daemon.NoArgs,
	}
	cmd.RunE = r.withPool(r.existingPool, r.run)
	f := cmd.Flags()
	r.flags(f)
	r.out.flag(cmd)
	f.StringVar(&r.opt.Snap, "snap", "", "roll all buckets back to the pool's snapshot `NAME`")
	f.BoolVar(&r.yes, "yes", false, "confirm that --snap discards all later changes")
	f.StringSliceVar(&r.keepKeys, "keep-keys", nil, "the access `keys` that are still valid, or all, or none; the others are removed")
	f.BoolVar(&r.opt.DropMissing, "drop-missing", false, "remove the object versions whose data is missing, even locked ones")
	f.BoolVar(&r.opt.DropUnreferenced, "drop-unreferenced", false,
		"remove the data that no bucket references")
	useEnvironment(cmd)
	return cmd
}

func (r *restore) run(cmd *cobra.Command, pool client.Pool, _ []string) error {
	ctx, keys := cmd.Context(), api.NewKeys(pool)
	if cmd.Flags().Changed("snap") && r.opt.Snap == "" {
		return daemon.Usage(errors.New("--snap: the snapshot's name is empty"))
	}
	if r.opt.Snap != "" && !r.yes {
		return daemon.Usage(fmt.Errorf("all buckets would lose their changes since snapshot %s, "+
			"including locked objects; to confirm, add --yes", r.opt.Snap))
	}
	remove, err := r.keysToRemove(ctx, keys)
	if err != nil {
		return err
	}
	shown := time.Now()
	r.opt.Progress = func(c bucket.Restored) {
		if time.Since(shown) >= progressEvery {
			shown = time.Now()
			fmt.Fprintf(cmd.ErrOrStderr(), "%d objects rolled back, %d versions checked\n", c.RolledBack, c.Versions)
		}
	}
	if r.Restored, err = bucket.Restore(ctx, pool, r.opt); err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	for _, key := range remove {
		if err := keys.RemoveListed(ctx, key); err == nil {
			r.RemovedKeys = append(r.RemovedKeys, key.AccessKey)
		} else if !errors.Is(err, api.ErrNoKey) {
			return fmt.Errorf("remove the access key %s: %w", key.AccessKey, err)
		}
	}
	if err := api.AdoptCopiedKeys(ctx, pool); err != nil {
		return fmt.Errorf("restore the encryption keys: %w", err)
	}
	for _, text := range r.Warnings {
		fmt.Fprintf(cmd.ErrOrStderr(), "zeph-s3: warning: %s\n", text)
	}
	if _, err := keys.All(ctx); err != nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "zeph-s3: warning: %v\n", err)
	}
	if r.opt.Snap == "" { // a rollback leaves the keys as they were
		if _, err := api.ReadSecrets(ctx, pool, func(error) {}); err != nil {
			return fmt.Errorf("the encrypted objects are unreadable: %w; zeph backup carries their keys to another cluster; "+
				"to give them up: zeph rm %s/kms --force", err, shell.Quote(pool.Name()))
		}
	}
	if err := r.out.print(cmd, r, r.writeText); err != nil || r.Missing == 0 || r.opt.DropMissing {
		return err
	}
	return fmt.Errorf("the data of %s is missing; import the data pools and repeat the command, "+
		"or add --drop-missing to remove them from their buckets", units.CountText(r.Missing, "version"))
}

// progressEvery is the interval between two progress lines.
const progressEvery = 5 * time.Second

// keysToRemove returns the access keys that --keep-keys leaves out.
func (r *restore) keysToRemove(ctx context.Context, keys api.Keys) ([]api.Key, error) {
	all, err := keys.List(ctx)
	if err != nil {
		return nil, err
	}
	switch only := strings.Join(r.keepKeys, ","); {
	case only == "all", only == "" && (r.opt.Snap != "" || len(all) == 0):
		return nil, nil
	case only == "":
		return nil, daemon.Usage(fmt.Errorf("the backup has %s, some of which may have been removed since; "+
			"list them with zeph-s3 key ls, and add --keep-keys with the valid ones, or all, or none",
			units.CountText(len(all), "access key")))
	case only == "none":
		return all, nil
	}
	for _, key := range r.keepKeys {
		if !slices.ContainsFunc(all, func(k api.Key) bool { return k.AccessKey == key }) {
			return nil, daemon.Usage(fmt.Errorf("--keep-keys: there is no access key %q; to list all: zeph-s3 key ls", key))
		}
	}
	return slices.DeleteFunc(all, func(k api.Key) bool { return slices.Contains(r.keepKeys, k.AccessKey) }), nil
}

func (r *restore) writeText(w io.Writer) {
	const shown = 20
	missing := "missing"
	if r.opt.DropMissing {
		missing = "dropped"
	}
	for _, m := range r.SomeMissing[:min(len(r.SomeMissing), shown)] {
		fmt.Fprintf(w, "%s\t%s\t%q\t%s\n", missing, m.Bucket, m.Key, m.Version+m.Upload)
	}
	if r.opt.Snap != "" {
		fmt.Fprintf(w, "rolled back the buckets to snapshot %s\n", r.opt.Snap)
	}
	fmt.Fprintf(w, "checked %s in %s: %d %s\n",
		units.CountText(r.Versions, "version"), units.CountText(r.Buckets, "bucket"), r.Missing, missing)
	if len(r.RemovedKeys) > 0 {
		fmt.Fprintf(w, "removed the access keys %s\n", strings.Join(r.RemovedKeys, ", "))
	}
	size := units.SizeText(r.UnreferencedBytes)
	if r.Unreferenced > 0 && r.opt.DropUnreferenced {
		fmt.Fprintf(w, "removed %s of unreferenced data\n", size)
	} else if r.Unreferenced > 0 {
		fmt.Fprintf(w, "no bucket references %s of data; to remove it, repeat with --drop-unreferenced\n", size)
	}
}
