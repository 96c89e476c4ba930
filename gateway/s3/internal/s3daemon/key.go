package s3daemon

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"zeph/gateway/s3/internal/api"
	"zeph/internal/disk/private"
	"zeph/internal/run/daemon"
	"zeph/internal/text/shell"
	"zeph/internal/text/textfile"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// keyCommand returns the commands for access keys.
func keyCommand() *cobra.Command {
	key := &cobra.Command{Use: "key", Short: "Create, list and remove access keys", RunE: daemon.OneOf}
	key.AddCommand(keyAddCommand(), keyListCommand(), keyRemoveCommand())
	return key
}

// output is the value of the --output flag.
type output string

func (o *output) flag(cmd *cobra.Command) {
	*o = "table"
	cmd.Flags().VarP(o, "output", "o", "output `format`: table, json")
}

// String returns the format's name.
func (o *output) String() string { return string(*o) }

// Type returns the name of the flag's type in help texts.
func (o *output) Type() string { return "format" }

// Set selects a format.
func (o *output) Set(name string) error {
	if name != "table" && name != "json" {
		return errors.New("expected table or json")
	}
	*o = output(name)
	return nil
}

// print prints a value as JSON, or as a table using the given function.
func (o *output) print(cmd *cobra.Command, value any, table func(io.Writer)) error {
	if *o == "json" {
		e := json.NewEncoder(cmd.OutOrStdout())
		e.SetIndent("", "  ")
		return e.Encode(value)
	}
	w := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 0, 3, ' ', 0)
	table(w)
	return w.Flush()
}

// shownKey is an access key as the commands print it.
type shownKey struct {
	Entity    string    `json:"entity"` // empty for a gateway user
	AccessKey string    `json:"access_key"`
	SecretKey string    `json:"secret_key,omitempty"` // set only for a new key
	Created   time.Time `json:"created"`
	Encrypted bool      `json:"encrypted,omitempty"` // the secret is stored encrypted; set only when listing keys
}

// creatorRole is the role of a gateway user who may create buckets.
const creatorRole = "userplus"

func keyAddCommand() *cobra.Command {
	var c cluster
	var out output
	var existing string
	var user bool
	cmd := &cobra.Command{
		Use:   "add client.NAME",
		Short: "Create an access key for a cluster client, whose caps determine what it permits",
		Example: "  zeph auth get-or-create client.app --no-key mon 'allow r' osd 'allow rw pool=s3 namespace=photos'\n" +
			"  zeph-s3 key add client.app    client.app may use the bucket photos\n" +
			"  zeph-s3 key add --user alice  alice may create buckets of her own",
		Args: oneArg("client.NAME"),
		RunE: c.withKeys(c.findPool, func(ctx context.Context, cmd *cobra.Command, cl *client.Client, keys api.Keys, name string) error {
			key := api.NewKey(name)
			if !user {
				if err := checkEntity(ctx, cl, name, c.pool); err != nil {
					return err
				}
			} else if strings.HasPrefix(name, "client.") || (existing != "" && existing != name) {
				return daemon.Usage(errors.New("--user: a user's name is also its access key, " +
					"and cannot start with \"client.\""))
			} else {
				key.Entity, key.AccessKey, key.Role = "", name, creatorRole
			}
			if existing != "" {
				secret, err := bufio.NewReader(cmd.InOrStdin()).ReadBytes('\n')
				if err != nil && err != io.EOF {
					return fmt.Errorf("read the secret key: %w", err)
				}
				key.AccessKey, key.SecretKey = existing, textfile.Value(secret)
			}
			if err := keys.Add(ctx, key); err != nil {
				return fmt.Errorf("key add %s: %w", key.AccessKey, err)
			}
			if err := keys.CheckEncryption(ctx); err != nil {
				fmt.Fprintf(cmd.ErrOrStderr(), "zeph-s3: warning: %v\n", err)
			}
			shown := shownKey{Entity: key.Entity, AccessKey: key.AccessKey, SecretKey: key.SecretKey, Created: key.Created}
			private.Output(cmd.OutOrStdout())
			return out.print(cmd, shown, func(w io.Writer) {
				fmt.Fprintf(w, "access key\t%s\nsecret key\t%s\n", key.AccessKey, key.SecretKey)
			})
		}),
	}
	c.flags(cmd.Flags())
	out.flag(cmd)
	cmd.Flags().BoolVar(&user, "user", false, "create a gateway user, who has no caps but may create buckets")
	cmd.Flags().StringVar(&existing, "existing", "", "an existing access `key` to import; its secret is the first line of stdin (default: generate both)")
	useEnvironment(cmd)
	return cmd
}

func keyListCommand() *cobra.Command {
	var c cluster
	var out output
	cmd := &cobra.Command{
		Use:   "ls",
		Short: "List access keys, without secrets; keys with no entity belong to gateway users",
		Args:  daemon.NoArgs,
		RunE: c.withKeys(c.existingPool, func(ctx context.Context, cmd *cobra.Command, _ *client.Client, keys api.Keys, _ string) error {
			all, err := keys.List(ctx)
			if err != nil {
				return err
			}
			shown := []shownKey{}
			for _, k := range all {
				shown = append(shown, shownKey{Entity: k.Entity, AccessKey: k.AccessKey, Created: k.Created, Encrypted: k.Encrypted})
			}
			return out.print(cmd, shown, func(w io.Writer) {
				fmt.Fprintln(w, "ACCESS KEY\tENTITY\tCREATED")
				for _, k := range shown {
					fmt.Fprintf(w, "%s\t%s\t%s\n", k.AccessKey, cmp.Or(k.Entity, "-"), k.Created.Local().Format(time.DateTime))
				}
			})
		}),
	}
	c.flags(cmd.Flags())
	out.flag(cmd)
	useEnvironment(cmd)
	return cmd
}

func keyRemoveCommand() *cobra.Command {
	var c cluster
	cmd := &cobra.Command{
		Use:   "rm ACCESS-KEY",
		Short: "Remove an access key; servers reject it within seconds",
		Args:  oneArg("ACCESS-KEY"),
		RunE: c.withKeys(c.existingPool, func(ctx context.Context, _ *cobra.Command, _ *client.Client, keys api.Keys, accessKey string) error {
			if err := keys.Remove(ctx, accessKey); err != nil {
				return fmt.Errorf("key rm %s: %w; to list all: zeph-s3 key ls", accessKey, err)
			}
			return nil
		}),
	}
	c.flags(cmd.Flags())
	useEnvironment(cmd)
	return cmd
}

// oneArg returns a validator that requires exactly one argument.
func oneArg(name string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) != 1 {
			return daemon.Usage(fmt.Errorf("%s: expected one argument, %s", cmd.CommandPath(), name))
		}
		return nil
	}
}

// withKeys returns the run function for a command that operates on access keys. find supplies the pool that holds the
// keys, and arg is the command's argument.
func (c *cluster) withKeys(find func(context.Context, *client.Client) (client.Pool, error),
	f func(ctx context.Context, cmd *cobra.Command, cl *client.Client, keys api.Keys, arg string) error) func(*cobra.Command, []string) error {
	return c.withPool(find, func(cmd *cobra.Command, pool client.Pool, args []string) error {
		arg := ""
		if len(args) > 0 {
			arg = args[0]
		}
		return f(cmd.Context(), cmd, pool.Client(), api.NewKeys(pool), arg)
	})
}

// checkEntity returns an error if the cluster has no client entity with the given name.
func checkEntity(ctx context.Context, cl *client.Client, name, pool string) error {
	if !strings.HasPrefix(name, "client.") {
		return daemon.Usage(fmt.Errorf("%q: expected a client of the cluster, such as client.app", name))
	}
	answer, err := cl.MonCommand(ctx, "auth ls", nil)
	if err != nil {
		return err
	}
	var list status.AuthList
	if err := json.Unmarshal(answer.JSON, &list); err != nil {
		return fmt.Errorf("auth ls: %w", err)
	}
	if slices.ContainsFunc(list.Entities, func(e status.AuthEntity) bool { return e.Entity == name }) {
		return nil
	}
	return fmt.Errorf("%s does not exist; to create it: zeph auth get-or-create %s --no-key mon 'allow r' osd %s",
		name, shell.Quote(name), shell.Quote("allow rw pool="+pool+" namespace=BUCKET"))
}
