package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"

	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/internal/bucket"
	"zeph/pkg/client"
)

// Secrets holds a pool's keys in a form that does not depend on its cluster.
type Secrets struct {
	Managed map[string][]byte          `json:"managed_keys"` // the managed keys that the monitors' key protects, decrypted
	Wrapped map[string]json.RawMessage `json:"wrapped_keys"` // the ones that an operator's master key protects, as stored
	Access  map[string]Key             `json:"access_keys"`
}

// CredentialObjects lists the objects that Secrets.Access replaces in a backup.
func CredentialObjects() []string { return []string{keysObject} }

func newKMS(pool client.Pool, masters []MasterKey) *kms {
	return &kms{pool: pool, poolKeys: NewKeys(pool).cipher, masters: masters, log: slog.New(slog.DiscardHandler)}
}

// ReadSecrets returns a pool's secrets. It calls warn for each access key that is left out because it does not work.
func ReadSecrets(ctx context.Context, pool client.Pool, warn func(error)) (*Secrets, error) {
	s := &Secrets{map[string][]byte{}, map[string]json.RawMessage{}, map[string]Key{}}
	k, keys := newKMS(pool, nil), NewKeys(pool)
	rows, err := k.entries(ctx)
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		var stored storedKey
		if json.Unmarshal(row.Value, &stored) == nil && stored.Operator {
			s.Wrapped[row.Key] = row.Value
		} else if _, s.Managed[row.Key], err = k.decrypt(ctx, row.Key, row.Value); err != nil {
			return nil, err
		}
	}
	entries, err := keys.entries(ctx)
	for _, e := range entries {
		switch key, err := keys.open(ctx, e); {
		case errors.Is(err, errUndecryptable):
			warn(err)
		case err != nil:
			return nil, err
		default:
			s.Access[key.AccessKey] = *key
		}
	}
	return s, err
}

// MasterKeys returns the fingerprints of the operator's master keys that protect the secrets.
func (s *Secrets) MasterKeys() (all []string) {
	for _, value := range s.Wrapped {
		var stored storedKey
		json.Unmarshal(value, &stored) // ReadSecrets has parsed it
		for _, w := range stored.wrappings() {
			all = append(all, w.Master)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// CheckMasterKeys returns an error unless masters can decrypt the secrets. It needs no cluster.
func (s *Secrets) CheckMasterKeys(ctx context.Context, masters []MasterKey) error {
	k := &kms{masters: masters}
	for name, value := range s.Wrapped {
		if _, _, err := k.decrypt(ctx, name, value); err != nil {
			return err
		}
	}
	return nil
}

// StoreManagedKeys stores the managed keys in a restored pool, under that pool's own key. If its monitors provide none,
// it uses the first of masters.
func (s *Secrets) StoreManagedKeys(ctx context.Context, pool client.Pool, masters []MasterKey) error {
	k, rows := newKMS(pool, masters), map[string][]byte{}
	for name, value := range s.Wrapped {
		rows[name] = value
	}
	for name, key := range s.Managed {
		var stored storedKey
		switch err := k.poolKeys.load(ctx, false); {
		case err == nil:
			stored.wrapping = k.poolKeys.wrap(name, key)
		case refused(err) && len(masters) > 0:
			stored.wrapping = masters[0].wrap(name, key)
		case refused(err):
			return fmt.Errorf("%w: %w. Fix that, or provide your own with --master-key-file", errNoMasterKey, err)
		default:
			return err
		}
		rows[name], _ = json.Marshal(stored) // cannot fail
	}
	if len(rows) == 0 {
		return nil
	}
	return pool.SetOmap(ctx, kmsObject, rows)
}

// StoreAccessKeys adds the access keys that a pool does not have. With dry set, it returns an error for them instead.
func (s *Secrets) StoreAccessKeys(ctx context.Context, pool client.Pool, dry bool) error {
	keys := NewKeys(pool)
	for _, name := range slices.Sorted(maps.Keys(s.Access)) {
		key := s.Access[name]
		key.AccessKey = name
		e, err := keys.entry(ctx, name)
		if err == nil && e == nil {
			err = ErrNoKey
			if !dry {
				err = keys.Add(ctx, key)
			}
		}
		if err != nil {
			return fmt.Errorf("access key %s: %w", name, err)
		}
	}
	return nil
}

// Decrypter checks that a pool's encrypted objects can be decrypted. It is safe for concurrent use.
type Decrypter struct{ kms *kms }

// NewDecrypter returns a Decrypter that has the monitors' key and masters.
func NewDecrypter(pool client.Pool, masters []MasterKey) Decrypter {
	return Decrypter{newKMS(pool, masters)}
}

// Check decrypts an entry's key. If store is not nil, it also decrypts a version's data. An object with a customer's
// key (SSE-C) always passes.
func (d Decrypter) Check(ctx context.Context, store *bucket.Store, e *bucket.Entry) error {
	b, of := &s3Backend{store: store, kms: d.kms, ctx: ctx}, subject{bucket: e.Bucket, key: e.Key}
	k, err := b.openEnvelope(ctx, of, &e.Object, nil, false)
	if err == nil && k != nil && !k.locked() && store != nil && e.UploadID == "" {
		var r io.ReadCloser
		if r, err = b.read(of, e.Object, k, 0, e.Size); err == nil {
			_, err = io.Copy(io.Discard, r)
			r.Close()
		}
	}
	if cause, ok := errors.AsType[s3err.APIError](err); ok { // its Error method returns an XML document
		return errors.New(cause.Description)
	}
	return err
}
