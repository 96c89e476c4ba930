//go:build !windows

package labcmd

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/lab"
	"zeph/internal/text/shell"
)

// dirOfTemporary returns the directory that the user has chosen for a lab with --rm, or "" if it needs a new one. Unlike
// dirToStart, it never finds an existing lab unless a flag names it.
func (f *labFlags) dirOfTemporary() (string, error) {
	if f.dir != "" || f.app.Cluster != "" {
		return f.dirToStart()
	}
	return emptyClusterDir(), nil
}

// emptyClusterDir returns the directory of $ZEPH_CLUSTER if it is empty, as in a new container, and otherwise "".
func emptyClusterDir() string {
	file := os.Getenv("ZEPH_CLUSTER")
	if dir := filepath.Dir(file); filepath.Base(file) == "zeph.yaml" && lab.IsEmpty(dir) {
		return dir
	}
	return ""
}

// upTemporary is like upUntilSignal, but creates a new lab and removes it at the end.
func upTemporary(cmd *cobra.Command, a *app.App, opts lab.Options) error {
	if opts.Dir == "" {
		dir, err := os.MkdirTemp("", "zeph-lab-")
		if err != nil {
			return cmdline.WithAdvice(err, "choose the lab's directory: --dir DIR")
		}
		defer os.Remove(dir) // this succeeds only if the lab has left it empty
		opts.Dir = dir
		if file := os.Getenv("ZEPH_CLUSTER"); file != "" {
			a.Warn("other commands use %s, not this lab; to use it, set ZEPH_CLUSTER=%s", file, shell.Quote(filepath.Join(dir, "zeph.yaml")))
		}
	}
	err := upUntilSignal(cmd.Context(), a, opts)
	if errors.Is(err, lab.ErrExists) {
		err = cmdline.Usagef(cmd, "--rm removes only a lab that this command creates, and %s already has one", opts.Dir)
		return cmdline.WithAdvice(err, "omit --rm to use that lab, or choose another --dir")
	}
	return err
}
