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

	"zeph/gateway/s3/internal/authz"
	"zeph/internal/core/caps"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// access authenticates the sender of a request and determines what the caps (capabilities) of the sender's cluster
// entity permit. Package authz combines that with the bucket's policy and ACLs.
//
// The versitygw account of a cluster entity is named after the entity rather than its access key, so that the entity
// keeps its bucket grants when its keys are rotated. A gateway user has no entity, so its account is named after its
// access key.
type access struct {
	pool     string
	root     Credentials
	keys     Keys
	entities recent[map[string]entity]

	encrypter encrypter

	mu    sync.Mutex
	known map[string]*knownKey // cache of recently used keys, indexed by access key
}

// knownKey is a recently used access key.
type knownKey struct {
	recent[*Key]
	since time.Time // time of first use
}

// entity holds the parts of a cluster entity that the gateway needs.
type entity struct {
	osd   *caps.Caps
	text  string // osd as it was written
	admin bool   // has full access to the cluster, including the monitors
}

var _ auth.IAMService = (*access)(nil)

func newAccess(cfg *Config) (*access, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	pool, err := cfg.Client.Pool(ctx, cfg.Pool)
	if err != nil {
		return nil, err
	}
	a := &access{pool: cfg.Pool, root: cfg.Root, keys: NewKeys(pool), known: map[string]*knownKey{}}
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
		all[e.Entity] = entity{osd, e.Caps["osd"], mon.IsAdmin() && osd.IsAdmin()}
	}
	return all, nil
}

// entity looks up a cluster entity by name, such as client.app. If the entity is not in the cache and the cache is
// older than the "after" timestamp, it reloads the cache and looks again.
func (a *access) entity(name string, after time.Time) (e entity, ok bool, err error) {
	lately := time.Now().Add(-maxAge)
	all, err := a.entities.get(lately)
	if e, ok = all[name]; !ok && err == nil && after.After(lately) {
		all, err = a.entities.get(after)
		e, ok = all[name]
	}
	return e, ok, err
}

// key returns an access key and the time of its first use. The key is nil if it does not exist.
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
		a.forget(accessKey) // do not cache the miss, because the key may be created soon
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
	accessKey = strings.Clone(accessKey) // the HTTP server reuses this memory for the next request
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
	// Pass the key's first-use time, because the entity may have been created just before then and not be cached yet.
	e, ok, err := a.entity(key.Entity, since)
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

// caps reports whether an account's caps permit an action.
func (a *access) caps(account string, action auth.Action, of subject) (authz.Caps, error) {
	if !isEntity(account) {
		return authz.NoCaps, nil
	}
	e, ok, err := a.entity(account, time.Time{})
	switch {
	case err != nil:
		return authz.CapsInsufficient, apiError(err, subject{})
	case !ok: // the entity was removed after the request was authenticated
		return authz.CapsInsufficient, s3err.GetInvalidAccessKeyIdErr(account)
	case permits(e.osd, a.pool, action, of.bucket, of.key):
		return authz.CapsPermit, nil
	}
	return authz.CapsInsufficient, nil
}

// permits reports whether an entity's caps permit an action. A bucket maps to a namespace, and a key to an object name
// in that namespace. Caps that are restricted to a name prefix allow reading and writing the objects with that prefix;
// every other action needs caps for the whole bucket.
func permits(c *caps.Caps, pool string, action auth.Action, bucket, key string) bool {
	scope := &caps.Scope{Pool: pool, Namespace: bucket, Object: key, Everything: key == ""}
	verb := strings.TrimPrefix(string(action), "s3:")
	switch {
	case action == auth.BypassGovernanceRetentionAction:
		return c.AllowsOSD(caps.All, scope)
	case strings.HasPrefix(verb, "Get"), strings.HasPrefix(verb, "List"):
		return c.AllowsOSD(caps.Read, scope)
	}
	return c.AllowsOSD(caps.Write, scope) && (!lists(accessVerbs, verb) || c.AllowsOSD(caps.Read, scope))
}

// accessVerbs are the actions that change who may read. They need read caps too, or a write-only client could grant
// itself read access.
const accessVerbs = "PutObjectAcl PutObjectVersionAcl PutBucketAcl PutBucketPolicy DeleteBucketPolicy " +
	"PutBucketOwnershipControls PutBucketPublicAccessBlock"

// isEntity reports whether an account belongs to a cluster entity.
func isEntity(account string) bool { return strings.HasPrefix(account, "client.") }

// ResolveAccounts takes the accounts named in a policy or ACL and returns those that do not exist.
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

// Shutdown does nothing, since there is nothing to stop.
func (a *access) Shutdown() error { return nil }
