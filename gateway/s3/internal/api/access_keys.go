package api

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"zeph/gateway/s3/internal/bucket"
	"zeph/pkg/client"
)

// Sentinel errors returned by Keys.
var (
	ErrKeyExists = errors.New("the access key exists")
	ErrNoKey     = errors.New("the access key does not exist")
)

// Key is an access key with its secret. It belongs either to a cluster entity, whose caps apply, or to a gateway user,
// who may do only what bucket ACLs and policies permit.
type Key struct {
	AccessKey string    `json:"-"`
	SecretKey string    `json:"secret"`
	Entity    string    `json:"entity,omitempty"` // such as client.app; empty for a gateway user
	Created   time.Time `json:"created"`

	// Account attributes that versitygw defines for a gateway user.
	Role      string `json:"role,omitempty"`
	UserID    int    `json:"user_id,omitempty"`
	GroupID   int    `json:"group_id,omitempty"`
	ProjectID int    `json:"project_id,omitempty"`

	Encrypted bool `json:"-"` // the secret is stored encrypted; only Keys.List sets this
}

// NewKey returns a new access key for an entity.
func NewKey(entity string) Key {
	return Key{AccessKey: "ZEPH" + rand.Text()[:16], SecretKey: rand.Text() + rand.Text()[:14], Entity: entity, Created: time.Now().UTC()}
}

// Check returns an error if the access key or the secret has a form that S3 clients cannot use.
func (c Credentials) Check() error {
	switch {
	case len(c.AccessKey) < 3 || len(c.AccessKey) > 128:
		return errors.New("an access key has 3 to 128 characters")
	case strings.ContainsFunc(c.AccessKey, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune("/,=", r) }):
		return fmt.Errorf("access key %q: spaces, commas, = and / are not allowed", c.AccessKey)
	case len(c.SecretKey) < 8 || len(c.SecretKey) > 128:
		return errors.New("a secret key has 8 to 128 characters")
	}
	return nil
}

// Keys manages the access keys for a pool's buckets. The keys are stored as omap entries of the object "keys" in the
// default namespace. Once the secrets are encrypted (see Encrypt), only a client with a gateway's caps can read or add
// them.
type Keys struct {
	pool   client.Pool
	cipher *poolKeys

	isPolling bool // the caller checks again in a few seconds, so the monitors may reply from a stale state
}

const keysObject = "keys"

// NewKeys returns the access keys for the buckets of a pool.
func NewKeys(pool client.Pool) Keys {
	return Keys{pool: pool, cipher: &poolKeys{pool: pool, missing: map[string]time.Time{}}}
}

// keyEntry is a key as it is stored.
type keyEntry struct {
	Key                     // SecretKey is empty if the secret is encrypted
	Secret *encryptedSecret // nil if the secret is stored in plaintext
}

// encryptedKey is the encoding of an entry with an encrypted secret. A plaintext entry is encoded as a Key.
type encryptedKey struct {
	// Notice is a text that deliberately makes release 0.2 fail to parse the entry; otherwise that release would see an
	// empty secret and accept requests signed with it. Release 0.2 expects a timestamp in the "created" field, so
	// parsing fails and the resulting error message quotes the notice.
	Notice string `json:"created"`

	Key    *Key             `json:"key"`
	Secret *encryptedSecret `json:"encrypted"`
}

func (e *keyEntry) encode() ([]byte, error) {
	if e.Secret == nil {
		return json.Marshal(&e.Key)
	}
	return json.Marshal(encryptedKey{"the secret is encrypted: use a newer release of zeph-s3", &e.Key, e.Secret})
}

func parseKey(row client.Row) (*keyEntry, error) {
	e := &keyEntry{Key: Key{AccessKey: row.Key}}
	encrypted := encryptedKey{Key: &e.Key}
	err := json.Unmarshal(row.Value, &encrypted)
	if e.Secret = encrypted.Secret; err == nil && e.Secret == nil {
		err = json.Unmarshal(row.Value, &e.Key)
	}
	if err != nil {
		return nil, fmt.Errorf("access key %s: %w", row.Key, err)
	}
	return e, nil
}

// seal converts a key to its stored entry, encrypting the secret if the pool requires it.
func (k Keys) seal(ctx context.Context, key Key) (*keyEntry, error) {
	encrypts, err := k.encrypts(ctx, false)
	if err != nil && !errors.Is(err, errPostponed) {
		return nil, err
	}
	e := &keyEntry{Key: key}
	if encrypts {
		e.Secret, e.SecretKey = k.cipher.encrypt([]byte(key.SecretKey), []byte(key.AccessKey)), ""
	}
	return e, nil
}

// open converts a stored entry to a key, including its secret.
func (k Keys) open(ctx context.Context, e *keyEntry) (*Key, error) {
	key := e.Key
	var err error
	if e.Secret != nil {
		key.SecretKey, err = k.cipher.decrypt(ctx, e.AccessKey, e.Secret)
	} else if key.SecretKey == "" {
		err = fmt.Errorf("access key %s: %w: its entry has none; replace it: zeph-s3 key rm, zeph-s3 key add",
			e.AccessKey, errUndecryptable)
	}
	if err != nil {
		return nil, err
	}
	return &key, nil
}

// Add stores a new key. It returns ErrKeyExists if the access key is taken.
func (k Keys) Add(ctx context.Context, key Key) error {
	if err := (Credentials{key.AccessKey, key.SecretKey}).Check(); err != nil {
		return err
	}
	// Record the format first. Otherwise the key would make a new pool look like one that an older release created.
	if err := bucket.Enable(ctx, k.pool); err != nil {
		return err
	}
	return k.change(ctx, key.AccessKey, func(old *keyEntry) (*keyEntry, error) {
		if old != nil {
			return nil, ErrKeyExists
		}
		return k.seal(ctx, key)
	})
}

// update calls edit to modify a stored key, and may call it several times. It returns ErrNoKey if the key does not
// exist.
func (k Keys) update(ctx context.Context, accessKey string, edit func(*Key) error) error {
	return k.change(ctx, accessKey, func(old *keyEntry) (*keyEntry, error) {
		if old == nil {
			return nil, ErrNoKey
		}
		key, err := k.open(ctx, old)
		if err != nil {
			return nil, err
		}
		if err := edit(key); err != nil {
			return nil, err
		}
		return k.seal(ctx, *key)
	})
}

// Remove removes a key. It returns ErrNoKey if the key does not exist.
func (k Keys) Remove(ctx context.Context, accessKey string) error {
	return k.change(ctx, accessKey, func(old *keyEntry) (*keyEntry, error) {
		if old == nil {
			return nil, ErrNoKey
		}
		return nil, nil
	})
}

// RemoveListed removes a key that List has returned. It returns ErrNoKey if the key has been removed since, even if a
// new one has its name.
func (k Keys) RemoveListed(ctx context.Context, key Key) error {
	return k.change(ctx, key.AccessKey, func(old *keyEntry) (*keyEntry, error) {
		if old == nil || !old.Created.Equal(key.Created) {
			return nil, ErrNoKey
		}
		return nil, nil
	})
}

// Get returns a key, or nil if the key does not exist.
func (k Keys) Get(ctx context.Context, accessKey string) (*Key, error) {
	e, err := k.entry(ctx, accessKey)
	if e == nil {
		return nil, err
	}
	return k.open(ctx, e)
}

// entry returns the entry of a key, or nil if the key does not exist.
func (k Keys) entry(ctx context.Context, accessKey string) (*keyEntry, error) {
	if accessKey == "" {
		return nil, nil
	}
	text, err := k.pool.GetOmap(ctx, keysObject, accessKey)
	if errors.Is(err, client.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return parseKey(client.Row{Key: accessKey, Value: text})
}

// All returns all keys, sorted by name.
func (k Keys) All(ctx context.Context) ([]Key, error) {
	entries, err := k.entries(ctx)
	var all []Key
	for _, e := range entries {
		key, err := k.open(ctx, e)
		if err != nil {
			return nil, err
		}
		all = append(all, *key)
	}
	return all, err
}

// List is like All, but leaves out the secrets, so it needs only read access.
func (k Keys) List(ctx context.Context) ([]Key, error) {
	entries, err := k.entries(ctx)
	var all []Key
	for _, e := range entries {
		e.SecretKey, e.Encrypted = "", e.Secret != nil
		all = append(all, e.Key)
	}
	return all, err
}

// entries returns the entries of all keys, sorted by name.
func (k Keys) entries(ctx context.Context) ([]*keyEntry, error) {
	var all []*keyEntry
	for row, err := range k.pool.Omap(ctx, keysObject, "") {
		if errors.Is(err, client.ErrNotFound) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		e, err := parseKey(row)
		if err != nil {
			return nil, err
		}
		all = append(all, e)
	}
	return all, nil
}

// change replaces a key with f's result, or removes the key if f returns nil. It may call f several times, because
// other processes may change keys concurrently.
func (k Keys) change(ctx context.Context, accessKey string, f func(old *keyEntry) (*keyEntry, error)) error {
	return changeRow(ctx, k.pool, keysObject, accessKey, func(value []byte) (_ []byte, err error) {
		var e *keyEntry
		if value != nil {
			if e, err = parseKey(client.Row{Key: accessKey, Value: value}); err != nil {
				return nil, err
			}
		}
		if e, err = f(e); err != nil || e == nil {
			return nil, err
		}
		return e.encode()
	})
}

// changeRow atomically replaces the value of an omap entry with f's result. A nil value stands for a missing entry. It
// calls f again if another process has changed the object in the meantime.
func changeRow(ctx context.Context, pool client.Pool, object, key string, f func([]byte) ([]byte, error)) error {
	for {
		w := new(client.Write)
		var old []byte
		info, err := pool.Stat(ctx, object)
		if errors.Is(err, client.ErrNotFound) {
			w.Absent()
		} else if err == nil && key != "" {
			w.IsVersion(info.Version)
			old, err = pool.GetOmap(ctx, object, key)
		}
		if err != nil && !errors.Is(err, client.ErrNotFound) {
			return err
		}
		now, err := f(old)
		if err != nil || bytes.Equal(old, now) {
			return err
		}
		if now == nil {
			w.RemoveOmap(key)
		} else {
			w.SetOmap(key, now)
		}
		_, err = pool.Apply(ctx, object, w)
		if !errors.Is(err, client.ErrMismatch) && !errors.Is(err, client.ErrExists) {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
}
