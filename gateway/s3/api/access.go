package api

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/bucket"
	"zeph/pkg/caps"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// access decides who sends a request, and what the caps of that entity permit. versitygw also permits what the policy or the access
// control list of a bucket does.
//
// An account of versitygw has the name of its entity, not of the access key: so an entity keeps what buckets grant to it when its
// keys are replaced. The account of a user of the gateway has the name of its access key.
type access struct {
	store    *bucket.Store
	pool     string
	root     Credentials
	keys     Keys
	entities recent[map[string]entity]

	encrypter encrypter

	mu    sync.Mutex
	known map[string]*knownKey // the keys that were used lately
}

// knownKey is an access key that was used lately.
type knownKey struct {
	recent[*Key]
	since time.Time // when it was used for the first time
}

// entity is an entity of the cluster, as far as it matters here.
type entity struct {
	osd   *caps.Caps
	admin bool // may do everything, also at monitors
}

var (
	_ auth.IAMService      = (*access)(nil)
	_ auth.PolicyEvaluator = (*access)(nil)
)

func newAccess(cfg *Config) (*access, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	pool, err := cfg.Client.Pool(ctx, cfg.Pool)
	if err != nil {
		return nil, err
	}
	a := &access{store: cfg.Store, pool: cfg.Pool, root: cfg.Root, keys: NewKeys(pool), known: map[string]*knownKey{}}
	a.entities.read = func(ctx context.Context) (map[string]entity, error) { return readEntities(ctx, cfg.Client) }
	a.encrypter = encrypter{keys: a.keys, log: cfg.Log}
	ctx, cancel = context.WithTimeout(ctx, encryptFirst)
	defer cancel()
	a.encrypter.check(ctx)
	return a, nil
}

func readEntities(ctx context.Context, c *client.Client) (map[string]entity, error) {
	answer, err := c.MonCommand(ctx, "auth ls", nil)
	if err != nil {
		return nil, err
	}
	var list status.AuthList
	if err := json.Unmarshal(answer.JSON, &list); err != nil {
		return nil, fmt.Errorf("auth ls: %w", err)
	}
	all := make(map[string]entity, len(list.Entities))
	for _, e := range list.Entities {
		mon, err := caps.Parse(caps.Mon, e.Caps["mon"])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", e.Entity, err)
		}
		osd, err := caps.Parse(caps.OSD, e.Caps["osd"])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", e.Entity, err)
		}
		all[e.Entity] = entity{osd, mon.IsAdmin() && osd.IsAdmin()}
	}
	return all, nil
}

// entity returns an entity by its name, such as client.app. Before it reports that
// the entity does not exist, it reads the entities again, unless they were read after the given moment.
func (a *access) entity(name string, after time.Time) (e entity, ok bool, err error) {
	lately := time.Now().Add(-maxAge)
	all, err := a.entities.get(lately)
	if e, ok = all[name]; !ok && err == nil && after.After(lately) {
		all, err = a.entities.get(after)
		e, ok = all[name]
	}
	return e, ok, err
}

// key returns an access key and when it was used for the first time. The key is nil if it does not exist.
func (a *access) key(accessKey string) (*Key, time.Time, error) {
	a.mu.Lock()
	k := a.known[accessKey]
	if k == nil {
		k = &knownKey{since: time.Now()}
		k.read = func(ctx context.Context) (*Key, error) { return a.keys.Get(ctx, accessKey) }
		a.known[accessKey] = k
	}
	a.mu.Unlock()
	key, err := k.get(time.Now().Add(-maxAge))
	if key == nil {
		a.forget(accessKey) // it may be created soon
	}
	return key, k.since, err
}

func (a *access) forget(accessKey string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.known, accessKey)
}

// GetUserAccount returns the account to which an access key belongs.
func (a *access) GetUserAccount(accessKey string) (auth.Account, error) {
	if accessKey == a.root.AccessKey {
		return auth.Account{Access: a.root.AccessKey, Secret: a.root.SecretKey, Role: auth.RoleAdmin}, nil
	}
	accessKey = strings.Clone(accessKey) // the HTTP server uses its memory for the next request
	key, since, err := a.key(accessKey)
	if err != nil {
		return auth.Account{}, apiError(err, subject{})
	}
	if key == nil {
		return auth.Account{}, auth.ErrNoSuchUser
	}
	if key.Entity == "" {
		return key.account(), nil
	}
	e, ok, err := a.entity(key.Entity, since) // both may be new
	if err != nil {
		return auth.Account{}, apiError(err, subject{})
	}
	if !ok {
		return auth.Account{}, auth.ErrNoSuchUser
	}
	account := auth.Account{Access: key.Entity, Secret: key.SecretKey, Role: auth.RoleUser}
	if e.admin {
		account.Role = auth.RoleAdmin
	}
	return account, nil
}

// EvaluatePolicy returns what the caps of an account permit. versitygw permits a request if the caps or the bucket do.
func (a *access) EvaluatePolicy(account, _ string, actions []auth.Action, resources []string, _ map[string][]string) (auth.PolicyEvaluation, error) {
	var all auth.PolicyEvaluation
	decide, err := a.decider(account)
	if err != nil {
		return all, err
	}
	fill(&all.Decisions, len(resources), len(actions), func(r, i int) decision {
		bucket, key, _ := strings.Cut(strings.TrimPrefix(resources[r], auth.ResourceArnPrefix), "/")
		return decide(actions[i], bucket, strings.ReplaceAll(key, literalStar, "*"))
	})
	return all, nil
}

// decision is what versitygw calls a policy decision. It does not export the type.
type decision int

const (
	undecided decision = iota // the bucket decides
	allowed
	denied // also if the bucket permits it
)

// fill makes a matrix of decisions.
func fill[D ~int](matrix *[][]D, rows, columns int, at func(row, column int) decision) {
	*matrix = make([][]D, rows)
	for r := range *matrix {
		(*matrix)[r] = make([]D, columns)
		for c := range columns {
			(*matrix)[r][c] = D(at(r, c))
		}
	}
}

// decider returns the function that decides what an account may do.
func (a *access) decider(account string) (func(action auth.Action, bucket, key string) decision, error) {
	if !isEntity(account) {
		user, err := a.GetUserAccount(account)
		return func(action auth.Action, _, _ string) decision { return decideUser(user.Role, action) }, err
	}
	e, ok, err := a.entity(account, time.Time{})
	if err != nil {
		return nil, apiError(err, subject{})
	}
	if !ok {
		return nil, s3err.GetInvalidAccessKeyIdErr(account) // it was removed a moment ago
	}
	return func(action auth.Action, bucket, key string) decision {
		switch {
		case action == auth.ListAllMyBucketsAction, permits(e.osd, a.pool, action, bucket, key):
			return allowed
		case a.owns(account, bucket):
			return denied // its caps were narrowed; without this, the owner could still do everything
		}
		return undecided
	}, nil
}

// decideUser returns what a user of the gateway may do, apart from what a bucket grants.
func decideUser(role auth.Role, action auth.Action) decision {
	if action == auth.ListAllMyBucketsAction || action == auth.CreateBucketAction && role == auth.RoleUserPlus {
		return allowed
	}
	return undecided
}

// permits reports whether the caps of an entity permit an action. A bucket is a namespace, and a key is a name in it. Reading and
// writing objects also works with caps for a prefix. Everything else concerns the whole bucket.
func permits(c *caps.Caps, pool string, action auth.Action, bucket, key string) bool {
	perm := caps.Write
	verb := strings.TrimPrefix(string(action), "s3:")
	switch {
	case action == auth.BypassGovernanceRetentionAction:
		perm = caps.All
	case strings.HasPrefix(verb, "Get"), strings.HasPrefix(verb, "List"):
		perm = caps.Read
	}
	return c.AllowsOSD(perm, &caps.Scope{Pool: pool, Namespace: bucket, Object: key, Everything: key == ""})
}

// owns reports whether an account has created a bucket.
func (a *access) owns(account, name string) bool {
	b, err := a.store.Bucket(context.Background(), name)
	return err == nil && b.Owner == account
}

// isEntity reports whether an account is that of an entity of the cluster.
func isEntity(account string) bool { return strings.HasPrefix(account, "client.") }

// ResolveAccounts returns those accounts that do not exist. Policies and access control lists name accounts.
func (a *access) ResolveAccounts(accounts []string) ([]string, error) {
	missing := []string{}
	for _, name := range accounts {
		ok := name == a.root.AccessKey
		var err error
		if isEntity(name) {
			_, ok, err = a.entity(name, time.Now())
		} else if !ok {
			var key *Key
			key, _, err = a.key(strings.Clone(name))
			ok = key != nil && key.Entity == ""
		}
		if err != nil {
			return nil, apiError(err, subject{})
		}
		if !ok {
			missing = append(missing, name)
		}
	}
	return missing, nil
}

// Shutdown does nothing: there is nothing to end.
func (a *access) Shutdown() error { return nil }
