// Package backupcmd implements "zeph backup". The logic is in the package backup.
package backupcmd

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"zeph/internal/backup"
	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/disk/diskspace"
)

// Command returns "zeph backup".
func Command(a *app.App) *cobra.Command {
	return cmdline.Group("backup", "Back up the whole cluster into a directory, and restore it",
		createCommand(a), lsCommand(a), verifyCommand(a), rmCommand(a), restoreCommand(a), abandonCommand(a))
}

// withCluster connects, and runs work.
func withCluster(cmd *cobra.Command, a *app.App, work func(*backup.Cluster, *reporter) error) error {
	c, err := a.Open(cmd.Context(), a)
	if err != nil {
		return err
	}
	defer c.Close()
	report := &reporter{a: a}
	defer report.end()
	opt := a.Options()
	flags := []string{"--cluster=" + opt.ClusterFile, "--keyring=" + opt.Keyring, "--name=" + opt.Name}
	return work(&backup.Cluster{Client: c, Gateway: backup.Gateway{Flags: flags}, Report: report}, report)
}

func createCommand(a *app.App) *cobra.Command {
	var keep int
	var yes bool
	var exclude []string
	cmd := cmdline.Verb("create DIR", "Write a new generation", cmdline.ExactArgs("DIR"), func(cmd *cobra.Command, args []string) error {
		if cmd.Flags().Changed("keep") && keep < 1 {
			return cmdline.Usagef(cmd, "--keep %d: expected at least 1", keep)
		}
		return withCluster(cmd, a, func(c *backup.Cluster, report *reporter) error {
			dir, err := c.Lock(args[0])
			if err != nil {
				return err
			}
			defer dir.Unlock()
			a.OnInterrupt("removing the unfinished generation and its snapshots",
				"leaves them until the next backup into this directory")
			g, err := dir.Create(cmd.Context(), exclude...)
			if diskspace.IsFull(err) {
				err = fmt.Errorf("%w; --keep removes old generations only afterwards, so make room for a new one with "+
					"zeph backup rm, and keep fewer", err)
			}
			if err != nil {
				return fmt.Errorf("no generation was written: %w", err)
			}
			out := created{shown: show(g)}
			if err = g.CheckComplete(); err != nil {
				advice := "to do without a pool, add --exclude POOL"
				if slices.ContainsFunc(g.Pools, func(p *backup.Pool) bool { return g.HasPartOf(p.Name) }) {
					advice = "replace or remove the unreadable objects; see zeph health detail"
				}
				err = fmt.Errorf("the backup is incomplete, and no older generation was removed: %w; %s", err, advice)
			} else if keep > 0 {
				out.Pruned, err = dir.Prune(g, keep, yes)
			}
			report.end()
			return errors.Join(a.Print(out), err)
		})
	})
	cmd.Long = `Write a generation, a dated directory in DIR with everything that a new cluster needs: all pools with
their settings, users with their keys and caps, and S3 buckets with the cluster's own encryption key.
An operator's master key is not included. Clients and gateways can keep running.

The generation gets its name only after it has been read back. Nothing is removed without --keep,
except what an interrupted run has left. If a pool or an object cannot be saved, the generation has
the others, no older one is removed, and the exit code is 1.`
	cmd.Example = "  zeph backup create /mnt/backup --keep 7"
	cmd.Flags().IntVar(&keep, "keep", 0, "afterwards, remove all but the newest `N` complete generations")
	cmd.Flags().StringArrayVar(&exclude, "exclude", nil, "leave out the pool `NAME`; repeatable")
	cmd.Flags().BoolVar(&yes, "yes", false, "let --keep remove a generation although a pool has lost most of its content since")
	return cmd
}

func lsCommand(a *app.App) *cobra.Command {
	return cmdline.Verb("ls DIR", "List the generations, or the pools of one; needs no cluster", cmdline.ExactArgs("DIR"),
		func(cmd *cobra.Command, args []string) error {
			all, err := backup.List(args[0])
			if err != nil {
				return err
			}
			out := listing{Generations: []shown{}, dir: args[0]}
			if err := backup.CheckOrder(all); err != nil {
				out.Warning = err.Error()
			}
			for _, g := range slices.DeleteFunc(all, (*backup.Generation).IsRemnant) {
				out.Generations = append(out.Generations, show(g))
			}
			return a.Print(out)
		})
}

func verifyCommand(a *app.App) *cobra.Command {
	return cmdline.Verb("verify DIR", "Read every object of all generations, or of one; needs no cluster", cmdline.ExactArgs("DIR"),
		func(cmd *cobra.Command, args []string) error {
			all, err := backup.Published(args[0])
			if err != nil {
				return err
			}
			report := &reporter{a: a}
			defer report.end()
			var out listing
			var errs []error
			for _, g := range all {
				s, err := show(g), g.Verify(cmd.Context(), report)
				if cmd.Context().Err() != nil {
					return err
				}
				s.State = "verified"
				if err != nil {
					s.State, s.Error, errs = "corrupt", err.Error(), append(errs, err)
				} else if err := g.CheckComplete(); err != nil {
					s.State, errs = stateIncomplete, append(errs, fmt.Errorf("%s is incomplete: %w", g.Path, err))
				}
				out.Generations = append(out.Generations, s)
			}
			report.end()
			return errors.Join(append(errs, a.Print(out))...)
		})
}

func restoreCommand(a *app.App) *cobra.Command {
	var opt backup.RestoreOptions
	var masterKeyFile string
	cmd := cmdline.Verb("restore DIR", "Fill a new cluster, or restore one pool or the S3 service", cmdline.ExactArgs("DIR"),
		func(cmd *cobra.Command, args []string) error {
			for _, name := range []string{"pool", "as", "master-key-file"} {
				if f := cmd.Flags().Lookup(name); f.Changed && f.Value.String() == "" {
					return cmdline.Usagef(cmd, "--%s is empty", name)
				}
			}
			if opt.Pool == "" && (opt.As != "" || opt.Overwrite) {
				return cmdline.Usagef(cmd, "--as and --overwrite need --pool")
			}
			g, err := backup.Newest(args[0], opt.Pool)
			if err != nil {
				return err
			}
			return withCluster(cmd, a, func(c *backup.Cluster, report *reporter) error {
				c.Gateway.MasterKeyFile = masterKeyFile
				a.OnInterrupt("stopping the restore; repeat the command to continue it",
					"may also leave chunks of unfinished objects, until zeph gc removes them")
				report.Note("restoring from %s, written at %s", g.Path, render.Stamp(g.Started))
				result, err := c.Restore(cmd.Context(), g, opt)
				report.end()
				if result == nil {
					return err
				}
				return errors.Join(a.Print(restored{result}), err)
			})
		})
	cmd.Long = `Restore a generation, or the newest one in DIR. Missing pools are created with their old settings; to
choose others, create them first. Without --pool, the pools must be empty.

--pool selects one pool, which gets the objects that it is missing. A pool with S3 buckets brings its
data pools, and they must all be new, so use --as beside the original. --as needs a new or empty pool,
and pauses the copy's lifecycle rules. S3 gateways that start meanwhile wait.

A missing or truncated archive stops the command before it writes. If another generation is beside
this one, any corruption does. Otherwise, or with --partial, the command restores what it can, and
fails if any object cannot be read or decrypted.
Repeat it to continue after an interruption, or give it up with zeph backup abandon.`
	cmd.Example = "  zeph backup restore /mnt/backup --credentials           into a new cluster\n" +
		"  zeph backup restore /mnt/backup --pool s3 --as drill    as drill and drill-data"
	f := cmd.Flags()
	f.StringVar(&opt.Pool, "pool", "", "restore only the pool `NAME`")
	f.StringVar(&opt.As, "as", "", "give that pool another `NAME`, which also starts the names of its data pools")
	f.BoolVar(&opt.Overwrite, "overwrite", false, "replace that pool's objects if they differ")
	f.BoolVar(&opt.Credentials, "credentials", false, "also restore users and S3 access keys, even if they were revoked later; only in a new cluster")
	f.BoolVar(&opt.Partial, "partial", false, "restore what is possible, even if files are corrupt or do not fit")
	f.BoolVar(&opt.RiskStaleObjects, "risk-stale-objects", false, "read past a long gap in an archive whose end is lost; see zeph pool import --help")
	f.BoolVar(&opt.PauseLifecycle, "pause-lifecycle", false, "pause the buckets' lifecycle rules even without --as")
	f.StringVar(&masterKeyFile, "master-key-file", "", "`FILE` with the operator's S3 master key (default $ZEPH_S3_MASTER_KEY_FILE)")
	f.BoolVar(&opt.Yes, "yes", false, "create erasure-coded pools even if that locks out older clients")
	return cmd
}
