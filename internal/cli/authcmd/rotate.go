package authcmd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/render"
	"zeph/internal/disk/private"
	"zeph/internal/net/auth"
	"zeph/internal/text/advice"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

func authRotateCommand(a *app.App) *cobra.Command {
	var out string
	cmd := entityCommand(a, "rotate NAME", "Give a client a new key and print its keyring; the old key stops working immediately", cmdline.ExactArgs("NAME"), func(cmd *cobra.Command, args []string) error {
		name := args[0]
		var own *ownKey
		if !cmd.Flags().Changed("out") {
			own = findOwnKey(a, name)
		}
		if own != nil {
			if err := own.checkReplaceable(); err != nil {
				err = fmt.Errorf("auth rotate: refused: this command may be using the key of %s, and could not store the new one: %w", name, err)
				return cmdline.WithAdvice(err, "to write it to another file, add --out FILE; to print it, add --out -")
			}
		} else if out != "-" {
			if err := localfile.CheckWritable(out); err != nil {
				err = fmt.Errorf("auth rotate: the key of %s is unchanged, because a new one could not be stored: %w", name, err)
				return cmdline.WithAdvice(err, "give --out another file; to print the key, use --out -")
			}
		}
		return a.WithCluster(cmd, func(ctx context.Context, c app.Commander) error { return rotate(ctx, a, c, name, out, own) })
	})
	cmd.Long = cmd.Short + `.

If this command itself uses that key, it also replaces the key in the file that it came from, unless
you give --out.`
	return addOut(cmd, &out)
}

// rotate gives an entity a new key, and writes its keyring to out. If own is not nil, it also replaces that key.
func rotate(ctx context.Context, a *app.App, c app.Commander, name, out string, own *ownKey) error {
	key := auth.NewKey()
	e, err := app.Ask[status.AuthEntity](ctx, c, "auth rotate", app.Arguments{"name": name, "key": key.Text()})
	if errors.Is(err, client.ErrUnknown) { // this process may hold the only valid key
		private.Output(a.Stdout)
		fmt.Fprintf(a.Stdout, "[%s]\n\tkey = %s\n", name, key.Text())
		return cmdline.WithAdvice(err, "if the old key is no longer accepted, replace it in its keyring with the printed key")
	}
	if err != nil {
		return err
	}
	warnOfDeadCaps(a, e)
	var storeErr error
	switch {
	case own != nil:
		if storeErr = own.replace(key); storeErr == nil {
			fmt.Fprintf(a.Stderr, "stored the new key of %s in %s; restart the programs that use the old one%s\n",
				render.Plain(name), render.OneLine(own.file), own.howToRestart)
		}
	case out != "-":
		if storeErr = writeKeyring(a, e, out); storeErr == nil {
			return nil
		}
	}
	// The causes are not wrapped, because a broken pipe would then end the command without a message.
	const changed = "auth rotate: the key of %s has changed, and the old one no longer works, but the new one could not be %s: %v"
	if err := writeKeyring(a, e, "-"); err != nil {
		return cmdline.WithAdvice(fmt.Errorf(changed, name, "printed", errors.Join(storeErr, err)),
			"to fetch it: zeph auth get %s; if no administrator's key is left, run that on a monitor's host with "+
				"--keyring DATA/keyring", shell.Quote(name))
	}
	if storeErr != nil {
		return cmdline.WithAdvice(fmt.Errorf(changed, name, "stored", storeErr),
			"it was printed to stdout; put it in place of the old key wherever that is used")
	}
	return nil
}

// ownKey is the key with which this command connects.
type ownKey struct {
	key          auth.Key
	file         string // a keyring, a key file or the cluster file
	howToRestart string // ends the advice to restart the programs that use the key; may be empty
}

// findOwnKey returns nil if this command does not connect with the key of the named entity. It leaves errors to the
// attempt to connect.
func findOwnKey(a *app.App, name string) *ownKey {
	selected := cmp.Or(a.Cluster, client.SelectedClusterFile())
	if info, err := os.Stat(selected); err == nil && info.Mode()&os.ModeNamedPipe != 0 { // only the connection may read it
		return &ownKey{file: selected}
	}
	cluster, path, err := a.ReadCluster()
	if err != nil {
		return nil
	}
	keys, o := &cluster.Keys, a.Options()
	if a.KeyFile == "" {
		o.Name = cmp.Or(o.Name, keys.OnlyClient())
	}
	if o.Entity() != name {
		return nil
	}
	if a.KeyFile != "" {
		return &ownKey{file: a.KeyFile}
	}
	if ring, err := auth.ReadKeyring(keys.Path); err == nil {
		if _, isMonitors := ring.Entry(auth.MonName); isMonitors { // the command connects with the cluster key
			return nil
		}
	}
	e, err := keys.Find(name)
	switch {
	case err != nil, len(e.Ticket) > 0: // a login does not depend on the entity's key
		return nil
	case e == keys.Inline:
		return &ownKey{e.Key, path, "; under Docker Compose: " + advice.ComposeRestoreKey}
	}
	for _, file := range keys.Files(name) {
		if ring, err := auth.ReadKeyring(file); err == nil {
			if _, ok := ring.Entry(name); ok {
				return &ownKey{key: e.Key, file: file}
			}
		}
	}
	return nil
}

// read returns the file's content, which has the key.
func (k *ownKey) read() ([]byte, error) {
	text, err := replacedContent(k.file)
	switch {
	case err != nil:
		return nil, localfile.Error(k.file, localfile.Cause(err))
	case k.key.IsZero() || !bytes.Contains(text, []byte(k.key.Text())):
		return nil, localfile.Error(k.file, errors.New("it is not a plain keyring or cluster file"))
	}
	return text, nil
}

// checkReplaceable returns an error if replace is known to fail.
func (k *ownKey) checkReplaceable() error {
	if _, err := k.read(); err != nil {
		return err
	}
	return localfile.CheckWritable(k.file)
}

// replace changes only the key. The rest of the file, its mode and its owner stay, because others may depend on them.
func (k *ownKey) replace(key auth.Key) error {
	text, err := k.read()
	if err != nil {
		return err
	}
	return localfile.Write(k.file, bytes.ReplaceAll(text, []byte(k.key.Text()), []byte(key.Text())))
}
