package backup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"zeph/internal/core/restoremark"
	"zeph/internal/net/auth"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// isInitial reports whether every new cluster has its own user of this name. A restore leaves its key alone, or it
// would lock out the operator and the new OSDs.
func isInitial(name string) bool { return name == auth.AdminName || name == auth.BootstrapName }

// chartUsers are the other users that every cluster of the Helm chart starts with.
var chartUsers = []string{"client.init-osd", "client.s3", "client.web"}

// userNamed returns the user with a name, or the zero value.
func userNamed(list []status.AuthEntity, name string) status.AuthEntity {
	return find(list, func(e status.AuthEntity) bool { return e.Entity == name })
}

// planCredentials returns an error unless the cluster has never been in use, or has all of the credentials already.
func (r *restore) planCredentials(ctx context.Context, l *layout) (err error) {
	if r.users, err = r.g.users(ctx); err != nil {
		return err
	}
	now, err := r.readUsers(ctx)
	if err != nil {
		return err
	}
	isMissing := func(e status.AuthEntity) bool { return !isInitial(e.Entity) && userNamed(now, e.Entity).Entity == "" }
	missesUsers := slices.ContainsFunc(r.users, isMissing)
	if missesUsers && len(now) == 0 {
		return errors.New("--credentials: this cluster has no keys, so it cannot have users; nothing was changed; " +
			"see zeph-mon new-keys --help, or omit the flag")
	}
	sign, err := r.signOfUse(ctx, l, now)
	if err != nil || sign == "" {
		return err
	}
	r.Credentials = false
	needsRestore := func(t *target) bool { return t.state == absent || (t.state == empty && t.Objects > 0) }
	hasAll := !missesUsers && !slices.ContainsFunc(r.targets, needsRestore)
	for _, s := range r.services {
		files := r.g.file(s.stem())
		hasAll = hasAll && r.runGateway(ctx, nil, "load-access-keys", files, "--pool="+s.to, "--check") == nil
	}
	if !hasAll {
		return fmt.Errorf("--credentials could bring back keys that were revoked, because this cluster is in use: %s; "+
			"nothing was changed; omit the flag, and add the users and S3 keys that are still valid", sign)
	}
	return nil
}

// signOfUse says why a cluster does not look new, or returns "".
func (r *restore) signOfUse(ctx context.Context, l *layout, users []status.AuthEntity) (string, error) {
	if l.cluster() == r.g.ClusterID {
		return "it is the one that was backed up", nil
	}
	resumed := false
	for _, p := range l.Pools.Pools {
		if mark, ok := restoremark.Parse(p.Application); ok && !mark.Failed && mark.Generation == r.g.ID {
			resumed = true
			continue
		}
		handle, err := r.Cluster.Pool(ctx, p.Name)
		if err != nil {
			return "", err
		}
		isUnused, err := isEmpty(ctx, handle)
		if err == nil && !isUnused {
			isUnused, err = hasOnlyBookkeeping(ctx, handle)
		}
		if !isUnused {
			return "pool " + p.Name + " has objects", err
		}
	}
	var self status.Identity
	if err := ask(ctx, r.Client, "auth whoami", nil, &self); err != nil {
		return "", err
	}
	for _, e := range users {
		saved := userNamed(r.users, e.Entity)
		isInstalled := isInitial(e.Entity) || slices.Contains(chartUsers, e.Entity)
		isOperator := e.Entity == self.Entity && saved.Entity == ""
		// The generation's own key shows an earlier restore, whereas a new one is from setting up this cluster.
		isRecreated := saved.Entity != "" && saved.Key != e.Key
		isFromThisRestore := saved.Entity != "" && resumed
		if !isInstalled && !isOperator && !isRecreated && !isFromThisRestore {
			return "it has the user " + e.Entity, nil
		}
	}
	return "", nil
}

func (r *restore) addCredentials(ctx context.Context) error {
	if !r.Credentials {
		return nil
	}
	for _, s := range r.services {
		if err := r.runGateway(ctx, nil, "load-access-keys", r.g.file(s.stem()), "--pool="+s.to); err != nil {
			return fmt.Errorf("pool %s: %w", s.to, err)
		}
		r.result.AccessKeys += s.S3.AccessKeys
	}
	now, err := r.readUsers(ctx)
	if err != nil {
		return err
	}
	for _, e := range r.users {
		switch err := r.addUser(ctx, e, userNamed(now, e.Entity)); {
		case errors.Is(err, client.ErrDenied):
			r.rejected = append(r.rejected, fmt.Errorf("%s: %w", e.Entity, err))
		case err != nil:
			return fmt.Errorf("%s: %w", e.Entity, err)
		}
	}
	return nil
}

// addUser restores a user and its login rules. live is this cluster's user of that name, or the zero value. Its key and
// caps stay, because the cluster's daemons or clients may depend on them.
func (r *restore) addUser(ctx context.Context, e, live status.AuthEntity) error {
	var err error
	switch isUnfinished := live.Key == e.Key && len(live.Caps) == 0; {
	case isInitial(e.Entity):
	case live.Entity == "" || isUnfinished:
		if err = r.createUser(ctx, e); err == nil {
			r.result.Users++
		}
	case live.Key == e.Key:
		r.result.Users++
	default:
		r.result.KeptUsers = append(r.result.KeptUsers, e.Entity)
	}
	if !isInitial(e.Entity) && len(live.Caps) > 0 && !maps.Equal(live.Caps, e.Caps) {
		r.Report.Note("%s keeps the caps that it has here; to give it the old ones: %s", e.Entity, capsCommand(e))
		if live.Key != e.Key && len(e.Trust) > 0 {
			r.Report.Note("the login rules of %s are left out, because they would grant those other caps", e.Entity)
			return nil
		}
	}
	if err != nil && !errors.Is(err, client.ErrDenied) {
		return err
	}
	for _, rule := range e.Trust {
		var claims string
		for name, value := range rule.Claims {
			claims += name + "=" + value + "\n"
		}
		args := client.Args{"name": e.Entity, "claims": claims, "ttl": fmt.Sprintf("%ds", rule.TTL)}
		trustErr := ask(ctx, r.Client, "auth trust", args, nil)
		if trustErr != nil && err == nil && !errors.Is(trustErr, client.ErrDenied) {
			return trustErr
		}
		err = errors.Join(err, trustErr)
	}
	return err
}

// createUser creates a user. If the monitors reject its caps, as they do some that older releases accepted, it keeps
// the key without any caps, and returns client.ErrDenied.
func (r *restore) createUser(ctx context.Context, e status.AuthEntity) error {
	args := client.Args{
		"name": e.Entity, "key": e.Key, "no_key": fmt.Sprint(e.Key == ""), "mon": e.Caps["mon"], "osd": e.Caps["osd"],
	}
	rejected := ask(ctx, r.Client, "auth get-or-create", args, nil)
	if errors.Is(rejected, client.ErrExists) { // an earlier attempt has left it without caps
		caps := client.Args{"name": e.Entity, "mon": args["mon"], "osd": args["osd"]}
		return ask(ctx, r.Client, "auth caps", caps, nil)
	}
	if !errors.Is(rejected, client.ErrDenied) {
		return rejected
	}
	args["mon"], args["osd"] = "", ""
	if err := ask(ctx, r.Client, "auth get-or-create", args, nil); err != nil {
		return err
	}
	return fmt.Errorf("it is restored without caps: %w; correct this command, and run it: %s", rejected, capsCommand(e))
}

// capsCommand returns the command that gives a user its saved caps.
func capsCommand(e status.AuthEntity) string {
	return fmt.Sprintf("zeph auth caps %s mon %s osd %s",
		shell.Quote(e.Entity), shell.Quote(e.Caps["mon"]), shell.Quote(e.Caps["osd"]))
}
