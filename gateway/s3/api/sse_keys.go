package api

import (
	"cmp"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/versity/versitygw/s3err"

	"zeph/pkg/client"
	zephwire "zeph/pkg/wire"
)

// Server-side encryption uses three levels of keys. A master key, which is never stored in the pool, encrypts the
// managed keys. A managed key, or the client's own key with SSE-C, encrypts each object's key. The object's key
// encrypts its data. This file implements the first two levels; see decision 0028 for the design.

const (
	keySize   = 32    // bytes in every key
	kmsObject = "kms" // holds the managed keys in its omap, by name

	// The gateway creates these built-in managed keys on first use. Their names are reserved.
	sseS3Key      = "aws:s3" // for SSE-S3
	defaultKMSKey = "aws/s3" // for aws:kms without a key ID
)

// EncryptionConfig configures server-side encryption.
type EncryptionConfig struct {
	KMSKeys []string // names of keys for aws:kms encryption, which New creates if they are missing
	// MasterKeys protect the keys that the gateway manages. The first is used to encrypt, and the others only to
	// decrypt. If there are none, the monitors provide the master key.
	MasterKeys []MasterKey
}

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

var kmsKeyName = regexp.MustCompile(`^[\w./-]{1,256}$`)

// CheckKMSKeyName returns an error if name is not a valid KMS key name.
func CheckKMSKeyName(name string) error {
	if !kmsKeyName.MatchString(name) || strings.HasPrefix(name, "aws/") || strings.HasPrefix(name, "alias/") {
		return fmt.Errorf("KMS key %q: a name has 1 to 256 letters, digits or characters from _./-, "+
			"and does not start with aws/ or alias/", name)
	}
	return nil
}

// kmsKeyID matches the ways to refer to a key: NAME, alias/NAME, or an ARN with any region and account.
var kmsKeyID = regexp.MustCompile(`^(?:arn:[\w-]+:kms:[\w-]*:\d*:(?:key|alias)/|alias/)?([\w./-]{1,256})$`)

// newGCM returns AES-256-GCM with random nonces for a key of keySize bytes.
func newGCM(key []byte) cipher.AEAD {
	block, err := aes.NewCipher(key)
	if err != nil {
		panic(err)
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		panic(err)
	}
	return aead
}

func randomKey() []byte {
	key := make([]byte, keySize)
	rand.Read(key) // never fails
	return key
}

// storedKey is a managed key as it is stored.
type storedKey struct {
	Master   string `json:"master"`             // fingerprint of the master key that encrypted it
	Operator bool   `json:"operator,omitempty"` // the master key was supplied by the operator, not by the monitors
	Data     []byte `json:"data"`               // nonce, ciphertext and tag
}

// kms is the gateway's key management service. It is safe for concurrent use.
type kms struct {
	pool     client.Pool
	poolKeys *poolKeys // the master keys that the monitors hand out
	// operator-supplied master keys; the first, if any, is used for encryption instead of the monitors' key
	masters []MasterKey
	log     *slog.Logger

	keys sync.Map // decrypted keys ([]byte) by name; a key never changes once it is created

	mu     sync.Mutex
	paused time.Time // when SSE-S3 was last found to be unavailable
}

// errNoMasterKey means that a managed key cannot be created, and that retrying will not help until an operator acts.
var errNoMasterKey = errors.New("there is no master key; set --master-key, or let the monitors provide one")

// errKeyLost means that a managed key exists, but none of the gateway's master keys can decrypt it.
var errKeyLost = errors.New("cannot be decrypted")

// openKMS re-encrypts a pool's managed keys with the current master key, and creates any configured keys that are
// missing.
func openKMS(ctx context.Context, keys *poolKeys, cfg *EncryptionConfig, log *slog.Logger) (*kms, error) {
	cfg = cmp.Or(cfg, &EncryptionConfig{})
	k := &kms{pool: keys.pool, poolKeys: keys, masters: cfg.MasterKeys, log: log}
	// If there are no keys to create and no operator master key to verify, re-encryption is best effort, so that an
	// unavailable pool does not block startup.
	optional := len(cfg.KMSKeys) == 0 && len(k.masters) == 0
	timeout := time.Minute
	if optional {
		timeout = encryptFirst
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := k.rekey(ctx); err != nil && optional {
		k.log.Warn("encrypted objects may be unreadable", "err", err)
	} else if err != nil {
		return nil, err
	}
	for _, name := range cfg.KMSKeys {
		if err := CheckKMSKeyName(name); err != nil {
			return nil, err
		}
		if _, err := k.key(ctx, name, true); err != nil {
			return nil, err
		}
	}
	return k, nil
}

// rekey re-encrypts the stored keys that were encrypted with an earlier master key. It changes nothing unless it can
// decrypt all of them, so starting with the wrong master key does no harm.
func (k *kms) rekey(ctx context.Context) error {
	changed := map[string][]byte{}
	for row, err := range k.pool.Omap(ctx, kmsObject, "") {
		if errors.Is(err, client.ErrNotFound) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read the encryption keys: %w", err)
		}
		key, old, err := k.decrypt(ctx, row.Key, row.Value)
		if err != nil {
			return err
		}
		value, now, err := k.encrypt(ctx, row.Key, key)
		if err != nil {
			return err
		}
		if now != old {
			changed[row.Key] = value
		}
	}
	if len(changed) == 0 {
		return nil
	}
	if err := k.pool.SetOmap(ctx, kmsObject, changed); err != nil {
		return fmt.Errorf("store the re-encrypted keys: %w", err)
	}
	k.log.Info("re-encrypted the managed keys with the new master key", "count", len(changed))
	return nil
}

// key returns a managed key. If the key does not exist, it is created if create is set; otherwise the result is nil.
func (k *kms) key(ctx context.Context, name string, create bool) ([]byte, error) {
	if key, ok := k.keys.Load(name); ok {
		return key.([]byte), nil
	}
	var key []byte
	err := changeRow(ctx, k.pool, kmsObject, name, func(value []byte) (_ []byte, err error) {
		switch key = nil; {
		case value != nil:
			key, _, err = k.decrypt(ctx, name, value)
		case create:
			key = randomKey()
			value, _, err = k.encrypt(ctx, name, key)
		}
		return value, err
	})
	if err != nil || key == nil {
		return nil, err
	}
	k.keys.Store(name, key)
	return key, nil
}

// keyLabel returns the additional authenticated data (AAD) for a stored managed key. It cannot collide with the AAD of
// an S3 secret key, which is its access key, because access keys cannot contain a slash.
func keyLabel(name string) []byte { return []byte(kmsObject + "/" + name) }

// encrypt returns the stored form of a managed key, and the fingerprint of the master key that it used.
func (k *kms) encrypt(ctx context.Context, name string, key []byte) (value []byte, master string, err error) {
	stored := storedKey{Operator: len(k.masters) > 0}
	if stored.Operator {
		current := k.masters[0][:]
		stored.Master, stored.Data = fingerprint(current), newGCM(current).Seal(nil, nil, key, keyLabel(name))
	} else {
		if err = k.poolKeys.load(ctx, false); refused(err) {
			err = fmt.Errorf("%w: %w", errNoMasterKey, err)
		}
		if err != nil {
			return nil, "", fmt.Errorf("encryption key %s: %w", name, err)
		}
		secret := k.poolKeys.encrypt(key, keyLabel(name))
		stored.Master, stored.Data = secret.PoolKey, secret.Data
	}
	value, err = json.Marshal(stored)
	return value, stored.Master, err
}

// refused reports whether the monitors declined to hand out a pool key, as opposed to not responding.
func refused(err error) bool {
	return errors.Is(err, client.ErrDenied) || errors.Is(err, zephwire.NoAccess)
}

// decrypt reverses encrypt.
func (k *kms) decrypt(ctx context.Context, name string, value []byte) (key []byte, master string, err error) {
	lost := func(format string, args ...any) ([]byte, string, error) {
		return nil, "", fmt.Errorf("encryption key %s %w: %s", name, errKeyLost, fmt.Sprintf(format, args...))
	}
	const corrupt = "its entry is corrupt; restore the object " + kmsObject + " from a backup"
	var stored storedKey
	if json.Unmarshal(value, &stored) != nil {
		return lost(corrupt)
	}
	var aead cipher.AEAD
	for _, m := range k.masters {
		if fingerprint(m[:]) == stored.Master {
			aead = newGCM(m[:])
		}
	}
	if aead == nil && stored.Operator {
		return lost("start the gateway with the --master-key whose SHA-256 starts with %s", stored.Master)
	}
	if aead == nil {
		switch aead, err = k.poolKeys.find(ctx, stored.Master); {
		case refused(err):
			return lost("%v", err)
		case err != nil:
			return nil, "", err
		case aead == nil:
			return lost("it is from another pool, or the cluster key was lost; restore a backup of the monitors")
		}
	}
	if key, err = aead.Open(nil, nil, stored.Data, keyLabel(name)); err != nil {
		return lost(corrupt)
	}
	return key, stored.Master, nil
}

// pauseTime is how long the gateway waits, after finding SSE-S3 unavailable, before it checks again.
const pauseTime = 10 * time.Second

// isPaused reports whether SSE-S3 was recently found to be unavailable.
func (k *kms) isPaused() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return time.Since(k.paused) < pauseTime
}

// pause records that SSE-S3 is unavailable.
func (k *kms) pause(cause error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.paused = time.Now()
	k.log.Warn("uploads that ask for AES256 encryption are stored unencrypted", "err", cause)
}

// unreadable logs that an object cannot be decrypted, and returns an S3 error that gives the client the cause.
func (k *kms) unreadable(of subject, cause error) error {
	k.log.Error("server-side encryption failed", "bucket", of.bucket, "key", of.key, "err", cause)
	return s3err.APIError{
		Code: "InternalError", Description: "Server-side encryption failed: " + cause.Error(),
		HTTPStatusCode: http.StatusInternalServerError,
	}
}
