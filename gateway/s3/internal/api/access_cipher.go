package api

import (
	"context"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strconv"
	"sync"
	"time"

	"zeph/pkg/client"
	"zeph/pkg/status"
)

// encryptedSecret is a secret key encrypted with AES-256-GCM. The access key is the additional authenticated data, so
// the ciphertext cannot be copied to another access key's entry.
type encryptedSecret struct {
	PoolKey string `json:"pool_key"` // ID of the pool key that encrypted the secret
	Data    []byte `json:"data"`     // nonce, ciphertext and tag
}

// poolKeys caches a pool's encryption keys, which are fetched from the monitors. It is safe for concurrent use.
type poolKeys struct {
	pool client.Pool

	mu      sync.Mutex
	current string                 // ID of the current encryption key; empty before the first fetch
	ciphers map[string]cipher.AEAD // by ID
	missing map[string]time.Time   // when the monitors last reported each key ID as missing
}

// missingTime is how long the gateway remembers that the monitors do not have a pool key. Without this negative cache,
// anyone who knows an access key could trigger repeated fetches from the monitors, each of which writes an audit
// record.
const missingTime = 10 * time.Minute

// fetch fetches the pool's encryption keys from the monitors. Unless force is set, it fails with ErrDenied while any
// monitor runs a release that is too old to support pool keys.
func (p *poolKeys) fetch(ctx context.Context, force bool) error {
	name := p.pool.Name()
	args := client.Args{"pool": name, "force": strconv.FormatBool(force)}
	answer, err := p.pool.Client().MonCommand(ctx, "auth pool-keys", args)
	if err != nil {
		return fmt.Errorf("get the encryption key of pool %s: %w", name, err)
	}
	var got status.PoolKeys
	if err := json.Unmarshal(answer.JSON, &got); err != nil {
		return fmt.Errorf("auth pool-keys: %w", err)
	}
	if got.Pool != p.pool.ID() || len(got.Keys) == 0 {
		return fmt.Errorf("got no encryption key for pool %s; if it was renamed, restart with the new name", name)
	}
	ciphers := make(map[string]cipher.AEAD)
	for _, key := range got.Keys {
		if len(key) != keySize {
			return fmt.Errorf("auth pool-keys: got a key of %d bytes", len(key))
		}
		ciphers[fingerprint(key)] = newGCM(key)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.current, p.ciphers = fingerprint(got.Keys[0]), ciphers
	return nil
}

// fingerprint identifies a key without revealing it.
func fingerprint(key []byte) string {
	sum := sha256.Sum256(key)
	return hex.EncodeToString(sum[:8])
}

// load fetches the keys unless they are cached.
func (p *poolKeys) load(ctx context.Context, force bool) error {
	if p.currentID() != "" {
		return nil
	}
	return p.fetch(ctx, force)
}

// preload fetches the keys before a request needs them, because the monitors issue a pool's first key only while all of
// them are up. It keeps trying for a few minutes, since a new cluster's monitors may start after the gateway. If it
// fails, an encrypted upload tries again and reports the error.
func (p *poolKeys) preload(ctx context.Context) {
	for wait := 2 * time.Second; p.load(ctx, false) != nil && wait < 5*time.Minute; wait *= 2 {
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return
		}
	}
}

func (p *poolKeys) currentID() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.current
}

// encrypt encrypts a secret and binds it to a label, such as its access key. The pool's keys must have been loaded.
func (p *poolKeys) encrypt(secret, label []byte) *encryptedSecret {
	p.mu.Lock()
	defer p.mu.Unlock()
	data := p.ciphers[p.current].Seal(nil, nil, secret, label)
	return &encryptedSecret{p.current, data}
}

// decrypt returns the secret of an access key.
func (p *poolKeys) decrypt(ctx context.Context, accessKey string, s *encryptedSecret) (string, error) {
	aead, err := p.find(ctx, s.PoolKey)
	if err != nil {
		return "", fmt.Errorf("access key %s: %w", accessKey, err)
	}
	if aead == nil {
		return "", fmt.Errorf("access key %s: %w: it is from another pool, or the cluster key was lost; "+
			"restore a backup of the monitors, or replace it: zeph-s3 key rm, zeph-s3 key add",
			accessKey, errUndecryptable)
	}
	secret, err := aead.Open(nil, nil, s.Data, []byte(accessKey))
	if err != nil {
		return "", fmt.Errorf("access key %s: %w: its entry is corrupt; replace it: zeph-s3 key rm, zeph-s3 key add",
			accessKey, errUndecryptable)
	}
	return string(secret), nil
}

// find returns the cipher for a key ID, or nil if the monitors do not have that key.
func (p *poolKeys) find(ctx context.Context, id string) (cipher.AEAD, error) {
	p.mu.Lock()
	aead, since := p.ciphers[id], p.missing[id]
	p.mu.Unlock()
	if aead != nil || time.Since(since) < missingTime {
		return aead, nil
	}
	if err := p.fetch(ctx, true); err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ciphers[id] == nil {
		p.missing[id] = time.Now()
	}
	return p.ciphers[id], nil
}
