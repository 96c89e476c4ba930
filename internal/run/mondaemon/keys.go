package mondaemon

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/disk/durable"
	"zeph/internal/net/auth"
	"zeph/internal/run/daemon"
	"zeph/internal/run/realtime"
)

// keyFlags are the flags of commands that generate a cluster's keys.
type keyFlags struct {
	realtime.NewKeys
}

// write writes the keyring files and prints their names.
func (k *keyFlags) write(stdout io.Writer) error {
	if err := k.checkLeftovers(); err != nil {
		return err
	}
	made, err := k.Write()
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%w: it may belong to a running cluster; --keep leaves it alone and adds the missing files", err)
	}
	if err == nil && made > 0 {
		files := k.Files()
		for _, name := range realtime.KeyNames {
			fmt.Fprintf(stdout, "key of %s in %s\n", strings.TrimSuffix(name, "."), files[name])
		}
	}
	return err
}

// checkLeftovers returns an error if a client's keyring has outlived the monitors' keyring, because it would not match
// new keys. An interruption cannot cause that, since the monitors' keyring is written first. The old file is not
// replaced, because its cluster may still exist.
func (k *keyFlags) checkLeftovers() error {
	files := k.Files()
	if _, err := os.Lstat(files[auth.MonName]); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, name := range realtime.KeyNames {
		if _, err := os.Lstat(files[name]); err == nil {
			return fmt.Errorf("%s is left from an earlier cluster, whose %s is gone; to keep that cluster, "+
				"copy DATA/keyring from one of its monitors to that path; to start a new one, delete all of the old "+
				"one's files, or under Docker Compose: docker compose --profile demo --profile h4 down -v",
				files[name], files[auth.MonName])
		}
	}
	return nil
}

// checkNotStrict returns an error if an earlier keyring of the monitors would make a new cluster require authentication.
func (k *keyFlags) checkNotStrict() error {
	file := k.Files()[auth.MonName]
	ring, err := auth.ReadKeyring(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if e, ok := ring.Entry(auth.MonName); ok && slices.Contains(slices.Collect(maps.Values(e.Settings)), realtime.AuthCephx) {
		return fmt.Errorf("the monitors would find %s, which requires authentication: move it away, or pass --auth %s",
			file, realtime.AuthCephx)
	}
	return nil
}

// keysCommand returns the command that generates keys for a cluster that has none.
func keysCommand() *cobra.Command {
	var k keyFlags
	cmd := &cobra.Command{
		Use:   "new-keys --out DIR",
		Short: "Generate keys for a cluster that has none",
		Long: `Generate keys for a cluster that has none, and write them to a directory.

Copy the monitors' keyring next to each monitor's cluster file, and restart the monitors one at a time. Then copy
the client.bootstrap-osd keyring next to each OSD's cluster file, and restart the OSDs.`,
		Args: daemon.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if k.Dir == "" {
				return daemon.Usage(errors.New("--out: expected a directory"))
			}
			if err := durable.MkdirAll(k.Dir, 0o700); err != nil {
				return err
			}
			k.Cluster = filepath.Join(k.Dir, filepath.Base(k.Cluster))
			return k.write(cmd.OutOrStdout())
		},
	}
	f := cmd.Flags()
	f.StringVar(&k.Dir, "out", "", "the `directory` to write to")
	f.StringVar(&k.Cluster, "cluster", "zeph.yaml", "the cluster `file`, whose name is the prefix of the keyring file names")
	f.BoolVar(&k.Keep, "keep", false, "keep existing files instead of failing, and add the missing ones")
	return cmd
}
