package api

import (
	"bytes"
	"context"
	"crypto/cipher"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/gateway/s3/internal/bucket"
	"zeph/pkg/client"
	zephwire "zeph/pkg/wire"
)

// MasterKey encrypts the keys that the gateway manages for server-side encryption.
type MasterKey [keySize]byte

// ParseMasterKey decodes a master key from base64.
func ParseMasterKey(text string) (MasterKey, error) {
	key, err := base64.StdEncoding.DecodeString(text)
	if err != nil || len(key) != keySize {
		return MasterKey{}, errors.New("expected 32 bytes in base64; generate them with: openssl rand -base64 32")
	}
	return MasterKey(key), nil
}

// Fingerprint identifies the key without revealing it.
func (m MasterKey) Fingerprint() string { return fingerprint(m[:]) }

// wrapping is a managed key that is encrypted with one master key.
type wrapping struct {
	Master   string `json:"master"`             // fingerprint of the master key
	Operator bool   `json:"operator,omitempty"` // the master key was supplied by the operator, not by the monitors
	Data     []byte `json:"data"`               // nonce, ciphertext and tag
}

// storedKey is a managed key as it is stored.
type storedKey struct {
	wrapping            // the only part that release 0.3 reads
	Also     []wrapping `json:"also,omitempty"` // the same key under newer master keys, during a rotation
}

func (s *storedKey) wrappings() []wrapping { return append([]wrapping{s.wrapping}, s.Also...) }

// uses reports whether a master key can decrypt the managed key.
func (s *storedKey) uses(m MasterKey) bool {
	return slices.ContainsFunc(s.wrappings(), func(w wrapping) bool { return w.Master == m.Fingerprint() })
}

// keyLabel returns the additional authenticated data (AAD) for a stored managed key. It cannot collide with the AAD of
// an S3 secret key, which is its access key, because access keys cannot contain a slash.
func keyLabel(name string) []byte { return []byte(kmsObject + "/" + name) }

// wrap encrypts a managed key with an operator's master key.
func (m MasterKey) wrap(name string, key []byte) wrapping {
	return wrapping{m.Fingerprint(), true, newGCM(m[:]).Seal(nil, nil, key, keyLabel(name))}
}

// wrap encrypts a managed key with the pool's current key, which must have been loaded.
func (p *poolKeys) wrap(name string, key []byte) wrapping {
	secret := p.encrypt(key, keyLabel(name))
	return wrapping{Master: secret.PoolKey, Data: secret.Data}
}

// refused reports whether the monitors declined to hand out a pool key, as opposed to not responding.
func refused(err error) bool {
	return errors.Is(err, client.ErrDenied) || errors.Is(err, zephwire.NoAccess)
}

// entries returns the stored managed keys, sorted by name.
func (k *kms) entries(ctx context.Context) ([]client.Row, error) {
	var all []client.Row
	for row, err := range k.pool.Omap(ctx, kmsObject, "") {
		if errors.Is(err, client.ErrNotFound) {
			return nil, nil
		}
		if err != nil {
			return nil, fmt.Errorf("read the encryption keys: %w", err)
		}
		all = append(all, row)
	}
	return all, nil
}

// encryptNew returns the stored form of a new managed key. It uses the master keys that protect the existing managed
// keys, whatever this gateway was started with, so that every gateway that can decrypt those can decrypt this one.
func (k *kms) encryptNew(ctx context.Context, name string, key []byte) ([]byte, error) {
	existing, err := k.entries(ctx)
	if err != nil {
		return nil, err
	}
	var masters []MasterKey // newest first; empty for the monitors' key
	if len(existing) == 0 {
		if masters, err = k.firstMasters(ctx); err != nil {
			return nil, err
		}
	}
	for _, row := range existing {
		stored, _, err := k.decrypt(ctx, row.Key, row.Value)
		if err != nil {
			return nil, err
		}
		if stored.Operator {
			masters = slices.DeleteFunc(slices.Clone(k.masters), func(m MasterKey) bool { return !stored.uses(m) })
			break
		}
	}
	var all []wrapping
	for _, m := range slices.Backward(masters) {
		all = append(all, m.wrap(name, key))
	}
	if len(all) == 0 {
		if err = k.poolKeys.load(ctx, false); refused(err) {
			err = fmt.Errorf("%w: %w. Fix that, or start every gateway with --master-key", errNoMasterKey, err)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, k.poolKeys.wrap(name, key))
	}
	return json.Marshal(storedKey{all[0], all[1:]})
}

// decrypt parses a stored managed key, and decrypts it.
func (k *kms) decrypt(ctx context.Context, name string, value []byte) (stored *storedKey, key []byte, err error) {
	lost := func(format string, args ...any) (*storedKey, []byte, error) {
		return nil, nil, fmt.Errorf("encryption key %s %w: %s", name, errKeyLost, fmt.Sprintf(format, args...))
	}
	const corrupt = "its entry is corrupt; restore the object " + kmsObject + " from a backup"
	stored = &storedKey{}
	if json.Unmarshal(value, stored) != nil {
		return lost(corrupt)
	}
	var aead cipher.AEAD
	var wanted []string
	data := stored.Data
	for _, w := range stored.wrappings() {
		wanted = append(wanted, w.Master)
		if i := slices.IndexFunc(k.masters, func(m MasterKey) bool { return m.Fingerprint() == w.Master }); i >= 0 {
			aead, data = newGCM(k.masters[i][:]), w.Data
		}
	}
	if aead == nil && stored.Operator {
		return lost("pass the --master-key whose SHA-256 starts with %s", strings.Join(wanted, " or "))
	}
	if aead == nil {
		switch aead, err = k.poolKeys.find(ctx, stored.Master); {
		case refused(err):
			return lost("%v", err)
		case err != nil:
			return nil, nil, err
		case aead == nil:
			return lost("it is from another pool, or the cluster key was lost; restore a backup of the monitors")
		}
	}
	if key, err = aead.Open(nil, nil, data, keyLabel(name)); err != nil {
		return lost(corrupt)
	}
	return stored, key, nil
}

// rewrap lets edit change how each managed key is stored, and returns how many it changed. It changes all keys
// atomically, and none unless it can decrypt them all. It may call edit several times for a key.
func (k *kms) rewrap(ctx context.Context, edit func(name string, key []byte, stored *storedKey)) (int, error) {
	for {
		info, err := k.pool.Stat(ctx, kmsObject)
		if errors.Is(err, client.ErrNotFound) {
			return 0, nil
		}
		if err != nil {
			return 0, fmt.Errorf("read the encryption keys: %w", err)
		}
		all, err := k.entries(ctx)
		if err != nil {
			return 0, err
		}
		w, changed := new(client.Write).IsVersion(info.Version), 0
		for _, row := range all {
			stored, key, err := k.decrypt(ctx, row.Key, row.Value)
			if err != nil {
				return 0, err
			}
			edit(row.Key, key, stored)
			value, _ := json.Marshal(stored) // cannot fail: the value contains only strings, bytes and bools
			if !bytes.Equal(value, row.Value) {
				w.SetOmap(row.Key, value)
				changed++
			}
		}
		if changed == 0 {
			return 0, nil
		}
		if _, err = k.pool.Apply(ctx, kmsObject, w); err == nil {
			return changed, nil
		} else if !errors.Is(err, client.ErrMismatch) {
			return 0, fmt.Errorf("store the re-encrypted keys: %w", err)
		}
	}
}

const nextRotate = "; once every gateway has the new key, run: zeph-s3 master-key rotate"

// adopt prepares the managed keys for a gateway that is starting. It never takes access away from another gateway. If
// the gateway has a new master key as well as the operator's key that it replaces, both work from now on.
func (k *kms) adopt(ctx context.Context) error {
	if err := k.adoptCopied(ctx); err != nil {
		return err
	}
	var unused, rotating bool
	_, err := k.rewrap(ctx, func(name string, key []byte, stored *storedKey) {
		switch {
		case stored.Operator && !stored.uses(k.masters[0]):
			stored.Also = append(stored.Also, k.masters[0].wrap(name, key))
		case !stored.Operator && stored.Master != k.poolKeys.currentID(): // the monitors hand out both pool keys
			stored.wrapping = k.poolKeys.wrap(name, key)
		}
		unused = unused || (!stored.Operator && len(k.masters) > 0)
		rotating = rotating || len(stored.Also) > 0
	})
	if unused {
		k.log.Warn("--master-key is not in use, because the monitors' key protects this pool" + nextRotate)
	} else if rotating && err == nil {
		k.log.Warn("the old master key can still decrypt this pool" + nextRotate)
	}
	return err
}

// ErrKeyNotShared is returned by RotateMasterKey if a gateway would lose access to the encrypted objects.
var ErrKeyNotShared = errors.New("not every gateway is known to have the new master key")

// RotateMasterKey makes masters[0] the only master key of a pool, and returns how many managed keys it re-encrypted.
// The pool's current master key must be among masters, or come from the monitors. Unless force is set, it returns
// ErrKeyNotShared and changes nothing if a running gateway was not started with the new key.
func RotateMasterKey(ctx context.Context, pool client.Pool, masters []MasterKey, force bool) (int, error) {
	if len(masters) == 0 {
		return 0, errors.New("there is no new master key")
	}
	next := masters[0]
	gateways, err := bucket.Gateways(ctx, pool)
	if err != nil {
		return 0, err
	}
	for _, g := range gateways {
		if !force && !slices.Contains(g.MasterKeys, next.Fingerprint()) {
			return 0, fmt.Errorf("%w: the one that started at %s has other keys, or runs an older release",
				ErrKeyNotShared, g.Started.Format(time.RFC3339))
		}
	}
	k := newKMS(pool, masters)
	return k.rewrap(ctx, func(name string, key []byte, stored *storedKey) {
		if stored.Master != next.Fingerprint() || len(stored.Also) > 0 {
			*stored = storedKey{wrapping: next.wrap(name, key)}
		}
	})
}

// announce tells RotateMasterKey and the other gateways which master keys this gateway has. Once the pool has a managed
// key, adopt checks them against it. Until then, only the running gateways show which master key is the pool's.
func (k *kms) announce(ctx context.Context, store *bucket.Store) error {
	var mine []string
	for _, m := range k.masters {
		mine = append(mine, m.Fingerprint())
	}
	return store.AnnounceIf(ctx, mine, func(others []bucket.Gateway) error {
		isMine := func(id string) bool { return slices.Contains(mine, id) }
		for _, g := range others {
			if len(g.MasterKeys) == 0 || slices.ContainsFunc(g.MasterKeys, isMine) {
				continue
			}
			if existing, err := k.entries(ctx); err != nil || len(existing) > 0 {
				return err
			}
			return fmt.Errorf("%w: pass the --master-key whose SHA-256 starts with %s, or stop the gateway that started "+
				"at %s; if it has crashed, wait 3 minutes", errOtherMasterKey, g.MasterKeys[0], g.Started.Format(time.RFC3339))
		}
		return nil
	})
}

var errOtherMasterKey = errors.New("a running gateway has another master key")

// firstMasters returns the master keys for a pool's first managed key. While a running gateway has none, that is the
// monitors' key, which all gateways share, until the operator rotates it.
func (k *kms) firstMasters(ctx context.Context) ([]MasterKey, error) {
	if len(k.masters) == 0 {
		return nil, nil
	}
	gateways, err := bucket.Gateways(ctx, k.pool)
	hasNone := func(g bucket.Gateway) bool { return !g.Starting && len(g.MasterKeys) == 0 }
	if err != nil || !slices.ContainsFunc(gateways, hasNone) {
		return k.masters, err
	}
	if err := k.poolKeys.load(ctx, false); refused(err) { // that gateway cannot encrypt anyway
		return k.masters, nil
	} else if err != nil {
		return nil, err
	}
	k.log.Warn("--master-key is not in use, because a running gateway does not have it" + nextRotate)
	return nil, nil
}

// checkMasters returns an error if a managed key needs an operator's master key that this gateway does not have.
func (k *kms) checkMasters(ctx context.Context) error {
	all, err := k.entries(ctx)
	if err != nil {
		return errors.New("the pool does not respond")
	}
	for _, row := range all {
		var stored storedKey
		if json.Unmarshal(row.Value, &stored) == nil && stored.Operator && !slices.ContainsFunc(k.masters, stored.uses) {
			return errors.New("the gateway does not have the pool's master key, which --master-key sets")
		}
	}
	return nil
}
