package objectcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/backup/s3pools"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
)

// A command that changes objects opens its pool with poolToChange, which protects the objects of an S3 gateway. A wrong
// change to those loses buckets or revives removed access keys, and nothing reports it.

const flagForce = "force"

// withForce adds --force to a command that changes objects.
func withForce(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().Bool(flagForce, false, "also change the objects that belong to an S3 gateway")
	return cmd
}

// named returns the scope of a command that changes the given objects.
func named(names ...string) s3pools.Scope { return s3pools.Scope{Names: names} }

// under returns the scope of a command that may change any object whose name starts with prefix.
func under(prefix string, allNamespaces bool) s3pools.Scope {
	has := func(name string) bool { return strings.HasPrefix(name, prefix) }
	return s3pools.Scope{AllNamespaces: allNamespaces, Has: has, Prefix: prefix}
}

// scope returns the scope of a command that may change any selected object.
func (s *selection) scope(allNamespaces bool) s3pools.Scope {
	return s3pools.Scope{AllNamespaces: allNamespaces, Has: s.has, Prefix: s.name}
}

// change is like with, for work that changes the objects in scope.
func (o *objects) change(cmd *cobra.Command, pool string, scope s3pools.Scope, work func(context.Context, client.Pool) error) error {
	return withClient(o.a, cmd, func(ctx context.Context, c *client.Client) error {
		p, err := o.poolToChange(ctx, cmd, c, pool, scope)
		if err != nil {
			return err
		}
		return work(ctx, p)
	})
}

// poolToChange is like pool, for a command that changes the objects in scope.
func (o *objects) poolToChange(ctx context.Context, cmd *cobra.Command, c *client.Client, name string, scope s3pools.Scope) (client.Pool, error) {
	p, err := o.pool(ctx, c, name)
	if err != nil {
		return p, err
	}
	return p, o.checkChange(ctx, cmd, p, scope)
}

// checkChange returns an error unless the user has given --force, or scope is known to have no object of a gateway.
func (o *objects) checkChange(ctx context.Context, cmd *cobra.Command, p client.Pool, scope s3pools.Scope) error {
	if isForced, _ := cmd.Flags().GetBool(flagForce); isForced { // a rollback has no such flag
		return nil
	}
	scope.Namespace = client.UnquoteName(o.namespace)
	role, err := s3pools.RoleOf(ctx, p, scope)
	verb, pool := strings.TrimPrefix(cmd.CommandPath(), cmd.Root().Name()+" "), render.Plain(p.Name())
	switch {
	case errors.Is(err, context.Canceled):
		return err
	case err != nil:
		err = fmt.Errorf("%s: cannot tell whether this would change S3 buckets in pool %s: %w", verb, pool, err)
		if cmd.Flags().Lookup(flagForce) == nil {
			return err
		}
		return cmdline.WithAdvice(err, "find out what is wrong: zeph status; if no S3 gateway uses the pool, add --force")
	case role == s3pools.Unused:
		return nil
	case role == s3pools.Home:
		err = fmt.Errorf("%s: refused: pool %s belongs to an S3 gateway, and changing its objects could lose buckets, "+
			"or revive removed access keys", verb, pool)
	default:
		err = fmt.Errorf("%s: refused: pool %s holds the data of S3 buckets, which would still list the objects that "+
			"this changes", verb, pool)
	}
	advice := "to reach a bucket, use an S3 client; to restore one, use zeph backup restore or zeph-s3 restore; "
	if scope.AllNamespaces {
		advice += "to work on another program's objects, add --namespace NAME; "
	}
	return &gatewayError{cmdline.WithAdvice(err, "%sto go ahead anyway, add --force", advice), role}
}

// gatewayError is the rejection of a change to a gateway's objects.
type gatewayError struct {
	error
	role s3pools.Role
}

func (e *gatewayError) Unwrap() error { return e.error }

// checkNotGateways applies checkChange to the pool, and to the snapshot, whose objects a rollback would revive. There is
// no --force, because zeph-s3 restore does the same safely: it keeps the current access keys and covers the data pools.
func (r *rollback) checkNotGateways(ctx context.Context, cmd *cobra.Command) error {
	scope := named(r.target.name)
	if r.isRecursive {
		scope = r.target.scope(r.allNamespaces)
	}
	err := r.o.checkChange(ctx, cmd, r.pool, scope)
	if err == nil {
		scope.OnlyAdds = true
		err = r.o.checkChange(ctx, cmd, r.snap, scope)
	}
	switch rejection, ok := errors.AsType[*gatewayError](err); {
	case !ok:
		return err
	case rejection.role == s3pools.Home:
		return cmdline.WithAdvice(err, "stop the gateways, and run: zeph-s3 restore --pool %s --snap %s",
			shell.Quote(r.target.pool), shell.Quote(r.Snap))
	}
	return cmdline.WithAdvice(err, "stop the gateways, and run this, with --pool if their own pool is not s3: "+
		"zeph-s3 restore --snap %s", shell.Quote(r.Snap))
}
