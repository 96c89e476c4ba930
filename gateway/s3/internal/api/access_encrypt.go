package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"zeph/gateway/s3/internal/bucket"
	"zeph/internal/net/monpoll"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// In a cluster that requires authentication, secret keys are stored encrypted, so that a client with read-only access
// to the pool cannot steal them. This file decides when to enable encryption and migrates existing keys. See
// docs/design/s3.md for the design.

var (
	errPostponed     = errors.New("secret keys are not encrypted yet")
	errUndecryptable = errors.New("its secret cannot be decrypted")
)

// encrypts reports whether secrets must be stored encrypted. It enables encryption as soon as that is possible, if the
// pool allows it or the operator has asked for it. If it returns true, the pool's keys are loaded. It returns
// errPostponed if the cluster calls for encryption, but it cannot be enabled yet.
func (k Keys) encrypts(ctx context.Context, asked bool) (bool, error) {
	format, err := bucket.ReadFormat(ctx, k.pool)
	if err != nil {
		return false, err
	}
	if slices.Contains(format.Used, bucket.FeatureEncryptedKeys) {
		return true, k.cipher.load(ctx, true)
	}
	if required, err := k.requiresAuth(ctx); !required || err != nil {
		return false, err
	}
	if !asked && !format.Allows(bucket.FeatureEncryptedKeys) {
		return false, fmt.Errorf("%w, because that would lock out gateways of release 0.2; if you need none, run: "+
			"zeph-s3 features enable %s", errPostponed, bucket.FeatureEncryptedKeys)
	}
	if err = k.cipher.load(ctx, false); err == nil {
		err = bucket.EnableKeyEncryption(ctx, k.pool)
	}
	if errors.Is(err, client.ErrDenied) || errors.Is(err, bucket.ErrOlderGateway) {
		return false, fmt.Errorf("%w: %w", errPostponed, err)
	}
	return err == nil, err
}

// requiresAuth reports whether a cluster serves only clients that authenticate.
func (k Keys) requiresAuth(ctx context.Context) (bool, error) {
	if k.isPolling {
		ctx = monpoll.Watching(ctx)
	}
	answer, err := k.pool.Client().MonCommand(ctx, "auth whoami", nil)
	if err != nil {
		return false, err
	}
	var id status.Identity
	if err := json.Unmarshal(answer.JSON, &id); err != nil {
		return false, fmt.Errorf("auth whoami: %w", err)
	}
	return id.Auth == "all", nil
}

// Encrypt encrypts the secret keys that are stored in plaintext or under an earlier pool key, and returns how many it
// encrypted. It does nothing in a cluster that has never required authentication. If gateways or monitors of an older
// release may still be running, it returns an error explaining this. Otherwise it enables
// bucket.FeatureEncryptedKeys, even in a pool that an older release created.
func (k Keys) Encrypt(ctx context.Context) (int, error) {
	if encrypts, err := k.encrypts(ctx, true); !encrypts || err != nil {
		return 0, err
	}
	return k.encryptAll(ctx)
}

// CheckEncryption returns an error if the cluster requires authentication, but secrets are still stored in plaintext.
func (k Keys) CheckEncryption(ctx context.Context) error {
	_, err := k.encrypts(ctx, false)
	return err
}

// encryptAll encrypts the stored keys that need it. Each key is updated atomically, so it is safe to interrupt
// encryptAll or to run it concurrently with other changes.
func (k Keys) encryptAll(ctx context.Context) (n int, err error) {
	all, err := k.entries(ctx)
	if err != nil {
		return 0, err
	}
	var lost error // a decryption error, returned at the end so that one bad key does not stop the migration
	for _, e := range all {
		if e.Secret != nil && e.Secret.PoolKey == k.cipher.currentID() {
			continue
		}
		switch err := k.update(ctx, e.AccessKey, func(*Key) error { return nil }); {
		case err == nil:
			n++
		case errors.Is(err, errUndecryptable):
			lost = err
		case !errors.Is(err, ErrNoKey):
			return n, err
		}
	}
	return n, lost
}

const (
	encryptEvery = 5 * time.Second // interval between checks for keys to encrypt
	encryptFirst = 3 * time.Second // maximum time that the first check may delay server startup
)

// encrypter periodically encrypts any plaintext secret keys in a server's pool. This also catches keys that are added
// later by an older release's "zeph-s3 key add", which stores them in plaintext.
type encrypter struct {
	keys Keys
	log  *slog.Logger

	checked client.Version // version of the keys object at the last check that found nothing to encrypt
	problem string         // the last problem logged
}

// run calls check periodically until ctx is done.
func (e *encrypter) run(ctx context.Context) {
	ticks := time.NewTicker(encryptEvery)
	defer ticks.Stop()
	for {
		select {
		case <-ticks.C:
			e.check(ctx)
		case <-ctx.Done():
			return
		}
	}
}

// check encrypts any keys that need it. It logs a problem only if it differs from the previous one.
func (e *encrypter) check(ctx context.Context) {
	switch err := e.encrypt(ctx); {
	case err == nil:
		e.problem = ""
	case ctx.Err() == nil && err.Error() != e.problem:
		e.problem = err.Error()
		e.log.Warn("cannot encrypt the secret keys; retrying in the background", "err", err)
	}
}

func (e *encrypter) encrypt(ctx context.Context) error {
	polled := e.keys
	polled.isPolling = true
	if encrypts, err := polled.encrypts(ctx, false); !encrypts || err != nil {
		return err
	}
	info, err := e.keys.pool.Stat(ctx, keysObject)
	alreadyChecked := err == nil && info.Version == e.checked
	if errors.Is(err, client.ErrNotFound) || alreadyChecked {
		return nil
	}
	if err != nil {
		return err
	}
	n, err := e.keys.encryptAll(ctx)
	if n > 0 {
		e.log.Info("encrypted secret keys", "count", n)
	}
	if err == nil {
		e.checked = info.Version
	}
	return err
}
