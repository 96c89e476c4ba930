package api

import (
	"cmp"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/internal/bucket"
	"zeph/pkg/client"
)

// Server-side encryption uses three levels of keys. A master key, which is never stored in the pool, encrypts the
// managed keys. A managed key, or the client's own key with SSE-C, encrypts each object's key. The object's key
// encrypts its data. This file implements the managed keys; see docs/design/s3.md for the design.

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
	// MasterKeys protect the keys that the gateway manages. The first is the one that the pool should use, and the
	// others are those that it replaces; see RotateMasterKey. If there are none, the monitors provide the master key.
	MasterKeys []MasterKey
	// PlaintextFallback stores an upload that asks for AES256 unencrypted, instead of rejecting it, while encryption is
	// unavailable. It never applies to a copy, or to a bucket whose policy or configuration concerns encryption.
	PlaintextFallback bool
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

// kms is the gateway's key management service. It is safe for concurrent use.
type kms struct {
	pool     client.Pool
	poolKeys *poolKeys   // the master keys that the monitors hand out
	masters  []MasterKey // EncryptionConfig.MasterKeys
	fallback bool        // EncryptionConfig.PlaintextFallback
	log      *slog.Logger

	keys sync.Map // decrypted keys ([]byte) by name; a key never changes once it is created

	mu     sync.Mutex
	paused time.Time // when SSE-S3 was last found to be unavailable
}

// errNoMasterKey means that a managed key cannot be created, and that retrying will not help until an operator acts.
var errNoMasterKey = errors.New("the monitors provide no master key")

// errKeyLost means that a managed key exists, but none of the gateway's master keys can decrypt it.
var errKeyLost = errors.New("cannot be decrypted")

// openKMS checks that the gateway can decrypt a pool's managed keys, and creates any configured keys that are missing.
func openKMS(
	ctx context.Context, store *bucket.Store, keys *poolKeys, cfg *EncryptionConfig, log *slog.Logger,
) (*kms, error) {
	cfg = cmp.Or(cfg, &EncryptionConfig{})
	k := &kms{pool: keys.pool, poolKeys: keys, masters: cfg.MasterKeys, fallback: cfg.PlaintextFallback, log: log}
	if err := k.announce(ctx, store); err != nil {
		return nil, err
	}
	// If there are no keys to create and no operator master key to verify, the check is best effort, so that an
	// unavailable pool does not block startup.
	optional := len(cfg.KMSKeys) == 0 && len(k.masters) == 0
	timeout := time.Minute
	if optional {
		timeout = encryptFirst
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := k.adopt(ctx); err != nil && optional {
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

// key returns a managed key. If the key does not exist, it is created if create is set; otherwise the result is nil.
func (k *kms) key(ctx context.Context, name string, create bool) ([]byte, error) {
	if key, ok := k.keys.Load(name); ok {
		return key.([]byte), nil
	}
	var key []byte
	err := changeRow(ctx, k.pool, kmsObject, name, func(value []byte) (_ []byte, err error) {
		key = nil
		switch {
		case value != nil:
			_, key, err = k.decrypt(ctx, name, value)
		case create:
			key = randomKey()
			value, err = k.encryptNew(ctx, name, key)
		}
		return value, err
	})
	if err != nil || key == nil {
		return nil, err
	}
	k.keys.Store(name, key)
	return key, nil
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
