package authcmd

import (
	"bufio"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/core/caps"
	"zeph/internal/core/mon"
	"zeph/internal/disk/private"
	"zeph/internal/net/auth"
	"zeph/internal/text/shell"
	"zeph/internal/text/textfile"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

func authCommand(a *app.App) *cobra.Command {
	ls := app.AddWatch(cmdline.Verb("ls", "List all clients and daemons with their caps, but without their keys", cmdline.ExactArgs(), app.RunQuery(a, "auth ls", nil, showAuthList)))
	ls.Aliases = []string{"list"}
	return cmdline.Group("auth", "Manage keys and caps",
		ls,
		authGetCommand(a),
		authKeyCommand(a),
		authCreateCommand(a),
		authCapsCommand(a),
		authRotateCommand(a),
		authRemoveCommand(a),
		authTrustCommand(a),
		authUntrustCommand(a),
	)
}

// capsHelp explains caps to users.
const capsHelp = `
Caps use Ceph's syntax:

  mon 'allow r'                           read the cluster's state; every client needs this
  mon 'allow rw'                          also change it
  mon 'allow *'                           also manage keys
  osd 'allow rw pool=app'                 read and write the objects in a pool
  osd 'allow rw pool=app namespace=prod'  only in one namespace; prod* matches a prefix
  osd 'allow r pool=app object_prefix=x'  only objects whose names start with x`

func authGetCommand(a *app.App) *cobra.Command {
	var out string
	cmd := entityCommand(a, "get NAME", "Print the keyring of a client or daemon", cmdline.ExactArgs("NAME"), func(cmd *cobra.Command, args []string) error {
		return printKeyring(a, cmd, "auth get", app.Arguments{"name": args[0]}, out)
	})
	return addOut(cmd, &out)
}

func authKeyCommand(a *app.App) *cobra.Command {
	cmd := entityCommand(a, "get-key NAME", "Print only the key of a client or daemon", cmdline.ExactArgs("NAME"), func(cmd *cobra.Command, args []string) error {
		return printKey(a, cmd, "auth get", app.Arguments{"name": args[0]})
	})
	cmd.Aliases = []string{"print-key"}
	return cmd
}

// printKey sends a command that returns an entity and prints only its key.
func printKey(a *app.App, cmd *cobra.Command, name string, args app.Arguments) error {
	return a.WithCluster(cmd, func(ctx context.Context, c app.Commander) error {
		e, err := app.Ask[status.AuthEntity](ctx, c, name, args)
		if err != nil {
			return err
		}
		warnOfDeadCaps(a, e)
		if e.Key == "" {
			return noKeyOf(e)
		}
		private.Output(a.Stdout)
		_, err = fmt.Fprintln(a.Stdout, e.Key)
		return err
	})
}

func authCreateCommand(a *app.App) *cobra.Command {
	var out string
	var noKey, keyOnly bool
	cmd := entityCommand(a, "get-or-create NAME [mon CAPS] [osd CAPS]", "Create a client unless it exists, and print its keyring", cmdline.AtLeastOneArg("NAME"), func(cmd *cobra.Command, args []string) error {
		asked, err := capsArguments(a, cmd, args)
		if err != nil {
			return err
		}
		if noKey {
			asked["no_key"] = "true"
		} else {
			asked["key"] = auth.NewKey().Text()
		}
		if keyOnly {
			return printKey(a, cmd, "auth get-or-create", asked)
		}
		return printKeyring(a, cmd, "auth get-or-create", asked, out)
	})
	cmd.Long = cmd.Short + ".\n" + capsHelp
	cmd.Example = "  zeph auth get-or-create client.app mon 'allow r' osd 'allow rw pool=app' --out app.keyring"
	cmd.Flags().BoolVar(&noKey, "no-key", false, "create no key, because users and services will log in as NAME (see zeph auth trust)")
	cmd.Flags().BoolVar(&keyOnly, "key-only", false, "print only the key, not the keyring")
	addOut(cmd, &out)
	cmd.MarkFlagsMutuallyExclusive("key-only", "no-key")
	cmd.MarkFlagsMutuallyExclusive("key-only", "out")
	return cmd
}

func authCapsCommand(a *app.App) *cobra.Command {
	cmd := entityCommand(a, "caps NAME [mon CAPS] [osd CAPS]", "Replace a client's caps; any that are not given are removed", cmdline.AtLeastOneArg("NAME"), func(cmd *cobra.Command, args []string) error {
		asked, err := capsArguments(a, cmd, args)
		if err != nil {
			return err
		}
		if len(asked) == 1 {
			return cmdline.WithAdvice(cmdline.Usagef(cmd, "the caps are missing"), "to revoke all caps: zeph auth caps %s mon ''", shell.Quote(args[0]))
		}
		// Validate the caps here too, so that a mistake is a usage error.
		for _, service := range []caps.Service{caps.Mon, caps.OSD} {
			if text, ok := asked[string(service)]; ok {
				if asked[string(service)], err = mon.UsableCaps(service, text); err != nil {
					return cmdline.Usagef(cmd, "%w", err)
				}
			}
		}
		return runRevocation(a, cmd, "auth caps", asked)
	})
	cmd.Long = cmd.Short + ".\n" + capsHelp
	cmd.Example = "  zeph auth caps client.app mon 'allow r' osd 'allow r pool=app'"
	return addForce(cmd)
}

func authRemoveCommand(a *app.App) *cobra.Command {
	var yes bool
	cmd := entityCommand(a, "rm NAME --yes", "Remove a client or daemon, revoking its key", cmdline.ExactArgs("NAME"), func(cmd *cobra.Command, args []string) error {
		if err := cmdline.RequireYes(cmd, yes, "%s would lose access, and its key would be deleted", args[0]); err != nil {
			return err
		}
		return runRevocation(a, cmd, "auth rm", app.Arguments{"name": args[0], "yes": "true"})
	})
	cmd.Aliases = []string{"del"}
	return cmdline.AddYes(addForce(cmd), &yes)
}

func authTrustCommand(a *app.App) *cobra.Command {
	cmd := entityCommand(a, "trust NAME iss=URL aud=ID CLAIM=VALUE...", "Let users and services of an identity provider log in as NAME", cmdline.AtLeastOneArg("NAME"), func(cmd *cobra.Command, args []string) error {
		asked := app.Arguments{"name": args[0]}
		var claims []string
		for _, word := range args[1:] {
			name, value, ok := strings.Cut(word, "=")
			switch {
			case !ok || name == "" || value == "" || strings.Contains(word, "\n"):
				return cmdline.Usagef(cmd, "%q: expected CLAIM=VALUE, such as groups=writers", word)
			case name == "iss" && !strings.HasPrefix(value, "https://") && !strings.HasPrefix(value, "http://"):
				return cmdline.Usagef(cmd, "%q: expected the issuer's URL as it appears in its tokens, including https://", word)
			case name == "ttl" && asked["ttl"] != "":
				return cmdline.Usagef(cmd, "ttl is given twice")
			case name == "ttl":
				asked["ttl"] = value
			default:
				claims = append(claims, word)
			}
		}
		if len(claims) == 0 {
			return cmdline.Usagef(cmd, "CLAIM=VALUE is missing, such as groups=writers")
		}
		return a.RunChange(cmd, "auth trust", asked.With("claims", strings.Join(claims, "\n")))
	})
	cmd.Long = `Let users and services of an identity provider log in as NAME.

A token must carry all of the given claims: iss, aud, and at least one that selects users or
services. If a claim is a list, it must contain VALUE. A login lasts 8 hours unless the rule sets a
ttl, such as ttl=2h. A NAME can have several rules, of which one must match. Repeating a rule
replaces its ttl.

A rule on email requires the token's email_verified to be true. If the provider omits that claim, and
its users cannot choose their addresses, add email_verified=optional. A token whose azp differs from
its audience requires a rule with azp=VALUE.`
	cmd.Example = "  zeph auth trust client.app iss=https://example.okta.com/oauth2/default aud=0oa1 groups=app-writers ttl=2h"
	return cmd
}

func authUntrustCommand(a *app.App) *cobra.Command {
	return addForce(entityCommand(a, "untrust NAME [ISSUER]", "Remove the rules added by zeph auth trust, and revoke all logins as NAME", cmdline.ArgRange(1, "NAME", "ISSUER"), func(cmd *cobra.Command, args []string) error {
		return runRevocation(a, cmd, "auth untrust", app.Arguments{"name": args[0], "iss": strings.TrimPrefix(cmdline.Optional(args, 1), "iss=")})
	}))
}

// addForce adds --force to a command that calls runRevocation.
func addForce(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().Bool("force", false, "proceed even if that locks out the last administrator")
	return cmd
}

// runRevocation sends a command that can take an entity's access away.
func runRevocation(a *app.App, cmd *cobra.Command, name string, args app.Arguments) error {
	force, err := cmd.Flags().GetBool("force")
	if err != nil {
		return err
	}
	return a.RunChange(cmd, name, args.With("force", app.BoolArg(force)))
}

// entityCommand returns a command whose first argument is the name of an entity, such as client.app.
func entityCommand(a *app.App, use, short string, check cobra.PositionalArgs, run func(*cobra.Command, []string) error) *cobra.Command {
	cmd := cmdline.Verb(use, short, check, func(cmd *cobra.Command, args []string) error {
		if _, err := wire.ParseEntity(args[0]); err != nil {
			return cmdline.Usagef(cmd, "%w", err)
		}
		return run(cmd, args)
	})
	cmd.ValidArgsFunction = a.CompleteEntities
	return cmd
}

func addOut(cmd *cobra.Command, out *string) *cobra.Command {
	cmd.Flags().StringVar(out, "out", "-", "write the keyring to `FILE`, readable only by its owner")
	return cmd
}

// capsArguments parses an entity name followed by pairs of service and caps, as in ceph auth.
func capsArguments(a *app.App, cmd *cobra.Command, args []string) (app.Arguments, error) {
	asked := app.Arguments{"name": args[0]}
	for pairs := args[1:]; len(pairs) > 0; pairs = pairs[2:] {
		service := pairs[0]
		if service == "mgr" || service == "mds" {
			a.Warn("caps for %s have no meaning in Zeph and are ignored", service)
		} else if service != "mon" && service != "osd" {
			return nil, cmdline.Usagef(cmd, "%q: expected mon or osd, followed by caps such as 'allow r'", service)
		}
		if len(pairs) == 1 {
			return nil, cmdline.Usagef(cmd, "the caps for %s are missing, such as 'allow r'", service)
		}
		if service == "mgr" || service == "mds" {
			continue
		}
		if _, twice := asked[service]; twice {
			return nil, cmdline.Usagef(cmd, "caps for %s are given twice: separate grants with commas", service)
		}
		c, err := caps.Parse(caps.Service(service), string(textfile.PlainSpaces([]byte(pairs[1]))))
		if err != nil {
			return nil, cmdline.Usagef(cmd, "%w", err)
		}
		asked[service] = c.String()
	}
	return asked, nil
}

// warnOfDeadCaps warns if an entity's stored caps can never permit anything. Such caps can exist because older releases
// stored them.
func warnOfDeadCaps(a *app.App, e *status.AuthEntity) {
	for _, service := range []caps.Service{caps.Mon, caps.OSD} {
		stored := e.Caps[string(service)]
		if usable, err := mon.UsableCaps(service, stored); err != nil {
			a.Warn("%v", err)
		} else if usable != stored {
			a.Warn("%s caps %q name Ceph's commands, which permits nothing; set them again to translate them: zeph auth caps", service, stored)
		}
	}
}

func noKeyOf(e *status.AuthEntity) error {
	if e.HasKey {
		return fmt.Errorf("the monitors do not know the key of %s: only its owner has it", render.Plain(e.Entity))
	}
	return fmt.Errorf("%s has no key: users and services log in as it", render.Plain(e.Entity))
}

// printKeyring sends a command that returns an entity, and writes that entity's keyring.
func printKeyring(a *app.App, cmd *cobra.Command, name string, args app.Arguments, out string) error {
	return a.WithCluster(cmd, func(ctx context.Context, c app.Commander) error {
		e, err := app.Ask[status.AuthEntity](ctx, c, name, args)
		if err != nil {
			return err
		}
		warnOfDeadCaps(a, e)
		return writeKeyring(a, e, out)
	})
}

// writeKeyring writes an entity's keyring to a file, or to stdout for "-".
func writeKeyring(a *app.App, e *status.AuthEntity, out string) error {
	entry, err := entryOf(e)
	if err != nil {
		return err
	}
	if out == "-" {
		private.Output(a.Stdout)
		return a.Print(keyringResult{e, (&auth.Keyring{Entries: []auth.Entry{*entry}}).Encode()})
	}
	if err := saveKeyring(a, out, entry); err != nil {
		return err
	}
	fmt.Fprintf(a.Stderr, "wrote the keyring of %s to %s\n", render.Plain(e.Entity), out)
	return nil
}

// keyringResult is an entity with its key. Its text form is a keyring file.
type keyringResult struct {
	*status.AuthEntity
	ring []byte
}

func (k keyringResult) WriteText(w *bufio.Writer) { w.Write(k.ring) }

// entryOf returns an entity's keyring section.
func entryOf(e *status.AuthEntity) (*auth.Entry, error) {
	entry := auth.Entry{Name: e.Entity, Caps: make(map[caps.Service]string)}
	if e.Key != "" {
		k, err := auth.ParseKey(e.Key)
		if err != nil {
			return nil, fmt.Errorf("unexpected reply: %w", err)
		}
		entry.Key = k
	} else if e.HasKey {
		return nil, noKeyOf(e)
	}
	for _, text := range strings.Fields(e.Cluster) {
		p, err := auth.ParseClusterPublic(text)
		if err != nil {
			return nil, fmt.Errorf("unexpected reply: %w", err)
		}
		entry.Cluster = append(entry.Cluster, p)
	}
	for service, text := range e.Caps {
		entry.Caps[caps.Service(service)] = text
	}
	return &entry, nil
}

func showAuthList(w *bufio.Writer, l *status.AuthList) {
	for _, e := range l.Entities {
		fmt.Fprintln(w, render.Plain(e.Entity))
		line := func(what, text string) { fmt.Fprintf(w, "  %-8s %s\n", what, render.OneLine(text)) }
		for _, service := range slices.Sorted(maps.Keys(e.Caps)) {
			line(render.Plain(service), e.Caps[service])
		}
		if len(e.Caps) == 0 {
			line("caps", "none")
		}
		if !e.HasKey {
			line("key", "none")
		}
		for _, r := range e.Trust {
			var claims []string
			for _, name := range slices.Sorted(maps.Keys(r.Claims)) {
				claims = append(claims, name+"="+r.Claims[name])
			}
			line("login", strings.Join(claims, " ")+", for "+units.SecondsText(r.TTL))
		}
		if e.Changed > 0 {
			line("changed", render.Moment(osdmap.UnixMilli(e.Changed))+" by "+e.By)
		}
		used := render.Moment(osdmap.UnixMilli(e.LastUsed))
		if e.LastUsed != 0 {
			used = "in the hour from " + used
		}
		line("used", used)
	}
}
