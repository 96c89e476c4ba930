package authcmd

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/render"
	"zeph/internal/net/auth"
	"zeph/internal/net/clienttransport"
	"zeph/internal/net/messenger/zmq"
	"zeph/internal/run/realtime"
	"zeph/internal/text/shell"
	"zeph/internal/text/textfile"
	"zeph/pkg/client"
	"zeph/pkg/wire"
)

// loginResult is the result of zeph login.
type loginResult struct {
	Entity  string `json:"entity"`
	Login   string `json:"login"`   // the person or role
	Keyring string `json:"keyring"` // path of the keyring file
}

func (r loginResult) WriteText(w *bufio.Writer) {
	fmt.Fprintf(w, "%s is logged in as %s, with the keyring %s\n", render.OneLine(r.Login), r.Entity, r.Keyring)
}

func loginCommand(a *app.App) *cobra.Command {
	var token, out string
	cmd := cmdline.Verb("login NAME", "Log in through Okta, AWS or another identity provider", cmdline.ExactArgs("NAME"), func(cmd *cobra.Command, args []string) error {
		name, err := clientNamed(cmd, args[0])
		if err != nil {
			return err
		}
		cluster, _, err := a.ReadCluster()
		if err != nil {
			return err
		}
		if out == "" {
			if out, err = loginFile(cluster, name); err != nil {
				return err
			}
			if err := os.MkdirAll(filepath.Dir(out), 0o700); err != nil {
				return err
			}
		}
		l := client.Login{Show: func(page, code string) {
			fmt.Fprintf(a.Stderr, "Open %s and confirm the code %s\n", render.Plain(page), render.Plain(code))
		}}
		if token != "" {
			if l.Token, err = readToken(a, token); err != nil {
				return err
			}
		}
		if ring, err := auth.ReadKeyring(out); err == nil {
			if last, ok := ring.Entry(name); ok && len(last.Ticket) > 0 {
				l.Key = last.Key
			}
		}
		transport, err := clienttransport.New("", zmq.Settings{})
		if err != nil {
			return err
		}
		e, err := client.LogIn(cmd.Context(), client.Config{
			Name: strings.TrimPrefix(name, "client."), Cluster: cluster, Transport: transport, Timeout: a.Timeout, Software: "zeph " + app.ThisBuild().Version,
		}, l)
		if errors.Is(err, wire.NoAccess) {
			return cmdline.WithAdvice(err, "an administrator decides who may log in: zeph auth trust %s", shell.Quote(name))
		}
		if err != nil {
			return err
		}
		claims, err := auth.OpenTicket(e.Ticket, e.Cluster)
		if err != nil {
			return err
		}
		if err := saveKeyring(a, out, e); err != nil {
			return err
		}
		return a.Print(loginResult{name, claims.Login, out})
	})
	cmd.Long = `Log in as a client through Okta, AWS or another identity provider (see zeph auth trust).

Without --token, you confirm the login on the provider's website. A login lasts several hours and is
used by every command run with --name NAME, as well as by programs that connect as NAME. A service
stays logged in by repeating this command.`
	cmd.Example = "  zeph login client.app\n" +
		"  aws sts get-web-identity-token --audience zeph --signing-algorithm ES384 --query WebIdentityToken --output text | zeph login client.backup --token -"
	cmd.Flags().StringVar(&token, "token", "", "`FILE` containing an OIDC token from the provider, for services; - for stdin")
	cmd.Flags().StringVar(&out, "out", "", "write the keyring to `FILE`, readable only by its owner (default in $XDG_RUNTIME_DIR/zeph)")
	return cmd
}

func logoutCommand(a *app.App) *cobra.Command {
	return cmdline.Verb("logout NAME", "Remove a login's keyring", cmdline.ExactArgs("NAME"), func(cmd *cobra.Command, args []string) error {
		name, err := clientNamed(cmd, args[0])
		if err != nil {
			return err
		}
		cluster, _, err := a.ReadCluster()
		if err != nil {
			return err
		}
		file, err := loginFile(cluster, name)
		if err != nil {
			return err
		}
		err = os.Remove(file)
		if errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("not logged in as %s: there is no file %s", name, file)
		}
		return err
	})
}

// clientNamed returns a client's full name, such as client.app. The "client." prefix is optional.
func clientNamed(cmd *cobra.Command, name string) (string, error) {
	name = "client." + strings.TrimPrefix(name, "client.")
	if _, err := wire.ParseEntity(name); err != nil {
		return "", cmdline.Usagef(cmd, "%w", err)
	}
	return name, nil
}

// loginFile returns the path of the keyring file in which zeph login stores the named client's key.
func loginFile(cluster *realtime.Cluster, name string) (string, error) {
	file := realtime.LoginKeyring(cluster.FSID, name)
	if file == "" {
		return "", cmdline.WithAdvice(errors.New("there is no directory for the keyring: $XDG_RUNTIME_DIR is not set"), "name a file, and use it with --keyring or $ZEPH_KEYRING: zeph login %s --out FILE", shell.Quote(name))
	}
	return file, nil
}

// readToken reads a token from a file, or from stdin for "-".
func readToken(a *app.App, path string) (string, error) {
	const most = 64 << 10 // maximum bytes to read; larger than the monitors' limit on token size
	in := io.NopCloser(a.Stdin)
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return "", localfile.Error(path, localfile.Cause(err))
		}
		in = f
	}
	defer in.Close()
	text, err := io.ReadAll(io.LimitReader(in, most+1))
	switch token := textfile.Value(text); {
	case err != nil:
		return "", localfile.Error(path, localfile.Cause(err))
	case token == "":
		return "", localfile.Error(path, errors.New("it contains no token"))
	case len(text) > most:
		return "", localfile.Error(path, fmt.Errorf("a token cannot be larger than %d KiB", most>>10))
	default:
		return token, nil
	}
}
