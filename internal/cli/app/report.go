package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"zeph/internal/cli/cmdline"
	"zeph/internal/net/auth"
	"zeph/internal/run/realtime"
	"zeph/internal/text/advice"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
	"zeph/pkg/wire"
)

// Report prints the error, if any, and returns the exit code.
func (a *App) Report(err error) int {
	switch {
	case err == nil:
		return cmdline.ExitDone
	case errors.As(err, new(cmdline.ExitError)):
		var code cmdline.ExitError
		errors.As(err, &code)
		return int(code)
	case errors.Is(err, syscall.EPIPE), errors.Is(err, io.ErrClosedPipe):
		return cmdline.ExitFailed // the process reading our output has exited, so print no error
	case errors.Is(err, context.Canceled):
		err = errors.New("interrupted")
	}
	denied := client.WantsKey(err) || errors.Is(err, wire.NoAccess)
	if denied {
		err = a.adviseOnKeys(err)
	}
	if e, ok := errors.AsType[*wire.Error](err); ok && e.Privileged {
		err = cmdline.WithAdvice(err, "%s", privilegedAdvice)
	}
	isTimeout := errors.Is(err, wire.NoQuorum) || errors.Is(err, wire.Expired) || errors.Is(err, client.ErrTimeout) ||
		errors.Is(err, context.DeadlineExceeded)
	if isTimeout {
		a.nameActiveFaults()
	}
	text := err.Error()
	// The code Denied also stands for invalid values, where its name would suggest a missing permission.
	if e, ok := errors.AsType[*wire.Error](err); ok && e.Code == wire.Denied && e.Text != "" && !denied {
		text = strings.Replace(text, e.Error(), e.Text, 1)
	}
	fmt.Fprintf(a.Stderr, "zeph: %s\n", text)
	if next := cmdline.Advice(err); next != "" {
		fmt.Fprintf(a.Stderr, "  %s\n", next)
	}
	switch {
	case cmdline.IsUsage(err):
		return cmdline.ExitUsage
	case denied:
		return cmdline.ExitDenied
	case isTimeout:
		return cmdline.ExitNoAnswer
	}
	return cmdline.ExitFailed
}

const privilegedAdvice = "select the administrator's keyring: --keyring FILE\n" +
	"  under Docker Compose, add the key to your cluster file: " + advice.ComposeClusterFile

// adviseOnKeys suggests a next step for a request that was rejected because of a missing key or insufficient caps.
func (a *App) adviseOnKeys(err error) error {
	rejection, _ := errors.AsType[*wire.Error](err)
	switch {
	case rejection != nil && rejection.UnknownKey:
		return cmdline.WithAdvice(err, "%s", a.staleKeyAdvice())
	case client.WantsKey(err) && a.ClientName() == auth.AdminName:
		return cmdline.WithAdvice(err, "select its keyring: --keyring FILE; if the key is lost, print it on a monitor's host: zeph --keyring DATA/keyring auth get %s", auth.AdminName)
	case client.WantsKey(err):
		return cmdline.WithAdvice(err, "select a keyring: --keyring FILE; an administrator can create one: zeph auth get-or-create %s mon 'allow r' osd 'allow rw pool=POOL'", shell.Quote(a.ClientName()))
	case cmdline.Advice(err) != "":
		return err
	}
	return cmdline.WithAdvice(err, "to see your caps: zeph whoami; an administrator can change them: zeph auth caps")
}

// staleKeyAdvice says how to replace a key that the monitors have rejected, without using that key.
func (a *App) staleKeyAdvice() string {
	const generic = "select a current keyring: --keyring FILE"
	cluster, path, err := a.ReadCluster()
	if err != nil {
		return generic
	}
	o := a.Options()
	o.Name = cmp.Or(o.Name, cluster.Keys.OnlyClient())
	if o.Entity() != auth.AdminName {
		return generic + "; an administrator prints one: zeph auth get " + shell.Quote(o.Entity())
	}
	const fetch = "zeph --cluster %s --keyring %s auth get " + auth.AdminName + " --out %s"
	mons, own := realtime.KeyringOf(path, auth.MonName), realtime.KeyringOf(path, auth.AdminName)
	if _, err := os.Stat(mons); err == nil && cluster.Keys.Inline == nil {
		own = cluster.Keys.Files(auth.AdminName)[0]
		return "to restore it: " + fmt.Sprintf(fetch, shell.Quote(path), shell.Quote(mons), shell.Quote(own))
	}
	return "to restore it, run this on a monitor's host: " + fmt.Sprintf(fetch, "FILE", "DATA/keyring", filepath.Base(own)) +
		"\n  under Docker Compose: " + advice.ComposeRestoreKey
}

// ClientName returns the name that this client uses.
func (a *App) ClientName() string {
	o := a.Options()
	return o.Entity()
}
