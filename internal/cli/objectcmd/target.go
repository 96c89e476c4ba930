package objectcmd

import (
	"context"
	"errors"
	"path"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
)

// target is an object as the user writes it: POOL/NAME. The name may contain slashes, or be empty.
type target struct{ pool, name string }

func (t target) String() string { return t.pool + "/" + t.name }

// shown returns the target in a printable form that parseTarget accepts.
func (t target) shown() string { return t.pool + "/" + client.QuoteName(t.name) }

// parseTarget parses a target. The name may be quoted, as in the output of other commands.
func parseTarget(s string) target {
	pool, name := cmdline.SplitObject(s)
	return target{pool, name}
}

// objectTarget parses a target that must name an object.
func objectTarget(cmd *cobra.Command, s string) (target, error) { return parseTarget(s).named(cmd) }

// named returns t, or a usage error if t has no pool or no object name.
func (t target) named(cmd *cobra.Command) (target, error) {
	if t.pool == "" || t.name == "" {
		return t, cmdline.WithAdvice(cmdline.Usagef(cmd, "%q: the object name is missing", strings.TrimSuffix(t.String(), "/")), "expected POOL/NAME, such as demo/cat.jpg")
	}
	return t, nil
}

// wantsName reports whether the target is just a pool or ends in a slash, in which case the object's name is taken from
// the source's base name.
func (t target) wantsName() bool { return t.name == "" || strings.HasSuffix(t.name, "/") }

// directory returns the target's name as the prefix of a directory: empty, or ending in a slash.
func (t target) directory() string {
	if t.wantsName() {
		return t.name
	}
	return t.name + "/"
}

// namedAfter appends the base name of source to the target if the target is just a pool or ends in a slash.
func (t target) namedAfter(source string) target {
	if t.wantsName() {
		t.name += path.Base(source)
	}
	return t
}

// objects holds the flags shared by all object commands.
type objects struct {
	a         *app.App
	namespace string
	snap      string // name of the snapshot to read from, or ""
}

// objectCommand returns a command that works on objects.
func objectCommand(a *app.App, use, short string, args cobra.PositionalArgs, run func(*cobra.Command, *objects, []string) error) *cobra.Command {
	o := &objects{a: a}
	cmd := cmdline.Verb(use, short, args, func(cmd *cobra.Command, args []string) error {
		if err := o.readSnapFlag(cmd); err != nil {
			return err
		}
		return run(cmd, o, args)
	})
	cmd.Flags().StringVarP(&o.namespace, "namespace", "n", "", "use the namespace `NAME` instead of the pool's default namespace")
	cmd.ValidArgsFunction = a.CompletePools
	if strings.Contains(use, "FILE") {
		cmd.ValidArgsFunction = a.CompleteObject
	}
	return cmd
}

// with connects to the cluster, calls work with a pool, and disconnects.
func (o *objects) with(cmd *cobra.Command, pool string, work func(context.Context, client.Pool) error) error {
	return withClient(o.a, cmd, func(ctx context.Context, c *client.Client) error {
		p, err := o.pool(ctx, c, pool)
		if err != nil {
			return err
		}
		return work(ctx, p)
	})
}

func (o *objects) pool(ctx context.Context, c *client.Client, name string) (client.Pool, error) {
	p, err := c.Pool(ctx, name)
	if err == nil && o.snap != "" {
		p, err = p.Snap(ctx, o.snap)
	}
	if err != nil {
		return p, withLibraryAdvice(err)
	}
	return p.Namespace(client.UnquoteName(o.namespace))
}

// withClient connects to the cluster, calls work, and disconnects. --timeout applies to each operation that work
// performs, not to work as a whole.
func withClient(a *app.App, cmd *cobra.Command, work func(context.Context, *client.Client) error) error {
	c, err := a.Open(cmd.Context(), a)
	if err != nil {
		return err
	}
	a.CleansUp.Store(true) // On interrupt, allow time to undo unfinished puts and remove incomplete files.
	return errors.Join(withLibraryAdvice(work(cmd.Context(), c)), c.Close())
}

// quotaAdvice says how to get past the quotas that have caused an error, or returns "" if none is known to have.
func quotaAdvice(err error) string {
	var quota interface {
		ReachedQuotas() (pool string, bytes, objects bool)
	}
	if !errors.As(err, &quota) {
		return ""
	}
	pool, bytes, objects := quota.ReachedQuotas()
	raise := "zeph pool quota " + shell.Quote(pool)
	if bytes {
		raise += " --bytes SIZE"
	}
	if objects {
		raise += " --objects NUMBER"
	}
	return "remove objects, or raise the quota: " + raise + "; to wait for space add --wait-quota" +
		gcAdvice(shell.Quote(pool))
}

// gcAdvice is the end of any advice on space. No listing shows the chunks that interrupted uploads have left.
func gcAdvice(pool string) string {
	return "; to find what uploads left when they were interrupted over an hour ago: zeph gc " + pool + " --dry-run"
}

// withLibraryAdvice adds advice to an error from the client library.
func withLibraryAdvice(err error) error {
	includesAdvice := errors.Is(err, client.ErrNoSnap) && strings.Contains(err.Error(), "zeph snap ls")
	if cmdline.Advice(err) != "" || includesAdvice {
		return err
	}
	if advice := quotaAdvice(err); advice != "" {
		return cmdline.WithAdvice(err, "%s", advice)
	}
	for _, e := range []struct {
		is   error
		next string
	}{
		{client.ErrUnknown, "check whether the operation took effect, and repeat it if it did not"},
		{client.ErrNoPool, "list the pools: zeph pool ls; create one: zeph pool create NAME"},
		{client.ErrNoSnap, "list the snapshots: zeph snap ls"},
		{client.ErrStriped, "objects larger than 4 MiB can only be replaced as a whole: zeph put"},
		{client.ErrSwept, "zeph gc removed it as an interrupted put: put it again"},
		{client.ErrChanged, "read it into a file, so that the read can start again: zeph get POOL/NAME FILE"},
		{client.ErrDamaged, "find out what is wrong: zeph health detail; zeph pg ls"},
		{client.ErrFull, "remove objects, or make room; zeph df shows the pools' quotas, and zeph osd df which OSDs are full" +
			gcAdvice("POOL")},
		{client.ErrTimeout, "find out what is wrong: zeph status; to wait longer use --timeout"},
	} {
		if errors.Is(err, e.is) && !errors.Is(err, context.Canceled) {
			return cmdline.WithAdvice(err, "%s", e.next)
		}
	}
	return err
}
