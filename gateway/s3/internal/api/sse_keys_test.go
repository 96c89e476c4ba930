package api

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	"zeph/gateway/s3/internal/bucket"
	"zeph/internal/net/auth"
	"zeph/pkg/client"
)

// restartKMS replaces the server's kms with the one that a newly started gateway would have.
func (w *wire) restartKMS(pool client.Pool, cfg EncryptionConfig) error {
	k, err := openKMS(w.Context(), w.server.backend.store, NewKeys(pool).cipher, &cfg, slog.New(slog.DiscardHandler))
	if err == nil {
		w.server.backend.kms = k
	}
	return err
}

// anonymousPool opens the gateway's pool as a client without a key, to which the monitors hand out no pool key.
func (w *wire) anonymousPool() client.Pool {
	file := *w.cluster.File()
	file.Keys.Ring = &auth.Keyring{}
	c, err := client.Open(w.Context(), func(o *client.OpenOptions) {
		o.Name, o.Cluster, o.Transport = "anonymous", &file, w.cluster.Transport()
	})
	w.must(err)
	w.Cleanup(func() { c.Close() })
	pool, err := c.Pool(w.Context(), "s3")
	w.must(err)
	return pool
}

// inFormat reports whether the pool's format has a feature.
func (w *wire) inFormat(pool client.Pool, f bucket.Feature) bool {
	format, err := bucket.ReadFormat(w.Context(), pool)
	w.must(err)
	return slices.Contains(format.Used, f)
}

// TestEncryptionUnavailable checks that nothing that should be encrypted is stored in plaintext, whether the master key
// is missing or an older gateway is running.
func TestEncryptionUnavailable(t *testing.T) {
	base := serve(t)
	w, ctx, pool := &base, t.Context(), base.server.backend.kms.pool
	w.T, w.bucket = t, "unavailable"
	w.useTLS()
	w.want("200", "PUT /", "")
	w.want("200", "PUT /k", "precious")
	impossible := func(keys client.Pool, cause string) {
		t.Helper()
		w.must(w.restartKMS(keys, EncryptionConfig{}))
		w.has(w.want("NotImplemented", "PUT /k", "new", withS3).body, cause)
		w.want("NotImplemented", "POST /k?uploads", "", withS3)
		w.post("NotImplemented", "key=k", sseHeader+"="+modeS3)
		w.want("InvalidRequest", "PUT /k?partNumber=1&uploadId="+w.begin("k"), "new", withS3)

		// The operator's flag covers plain uploads only, and the reply does not claim that they are encrypted.
		w.must(w.restartKMS(keys, EncryptionConfig{PlaintextFallback: true}))
		w.reports(w.want("200", "PUT /plain", "plain", withS3))
		w.holds("/plain", "plain", sseMode{})
		part := "PUT /k?partNumber=1&uploadId=" + w.element(w.want("200", "POST /k?uploads", "", withS3).body, "UploadId")
		w.reports(w.want("200", part, "new", withS3))
		w.want("InvalidRequest", part, "", w.source("plain"))
		w.want("NotImplemented", "PUT /k", "", w.source("plain"), withS3)
		w.has(w.want("NotImplemented", "PUT /k", "new", withKMS).body, cause)
		w.has(w.want("NotImplemented", "PUT /?encryption", encryptionDocument(byDefault(modeS3, ""))).body, cause)
		for _, name := range []string{sseHeader, `X-Amz-Server-Side-\u0045ncryption`} {
			w.must(w.server.backend.set(w.bucket, settingPolicy, []byte(policyOf(w.bucket, `{"Effect":"Deny","Principal":"*",`+
				`"Action":"s3:PutObject","Resource":"ARN/*","Condition":{"Null":{"s3:`+name+`":true}}}`))))
			w.want("NotImplemented", "PUT /k", "new", withS3)
			w.want("InvalidRequest", part, "new")
		}
		w.want("204", "DELETE /?policy", "")

		// Nor does the flag cover an upload that is in flight when such a policy is set.
		finish := w.slowPut("/k", withS3)
		w.must(w.server.backend.set(w.bucket, settingPolicy, []byte(policyOf(w.bucket, `{"Effect":"Deny","Principal":"*",`+
			`"Action":"s3:PutObject","Resource":"ARN/*","Condition":{"Null":{"s3:`+sseHeader+`":true}}}`))))
		w.ends("SlowDown", finish)
		w.want("204", "DELETE /?policy", "")
		w.intact()
		if w.inFormat(pool, bucket.FeatureEncryptedObjects) {
			t.Error("the format was raised")
		}
	}
	anonymous := w.anonymousPool()
	impossible(anonymous, "--master-key")
	const olderRun = "run/older"
	older := `{"last":"` + time.Now().UTC().Format(time.RFC3339) + `"}`
	w.must(pool.SetOmap(ctx, "runs", map[string][]byte{olderRun: []byte(older)}))
	impossible(pool, "older release")
	w.must(pool.RemoveOmap(ctx, "runs", olderRun))
	w.server.backend.kms.paused = time.Now().Add(-pauseTime)
	w.reports(w.want("200", "PUT /new", "data", withS3), withS3)

	// SSE-C needs no master key, but editing the object's metadata must not decrypt it.
	w.must(pool.Remove(ctx, kmsObject))
	w.must(w.restartKMS(anonymous, EncryptionConfig{PlaintextFallback: true}))
	m := sseModes[2]
	w.want("200", "PUT /c", "data", m.write...)
	w.want("NotImplemented", "PUT /c", "", append(m.source, w.source("c"), "x-amz-metadata-directive: REPLACE")...)
	w.has(w.want("InvalidRequest", "PUT /c?partNumber=1&uploadId="+w.begin("c"), "", append(m.source, w.source("c"))...).body,
		"plaintext")
	w.holds("/c", "data", m)
}

// TestMasterKeys follows a pool from the monitors' key through two rotations to the loss of its master key.
func TestMasterKeys(t *testing.T) {
	base := serve(t)
	w, ctx, pool := &base, t.Context(), base.server.backend.kms.pool
	w.T, w.bucket = t, "keys"
	w.want("200", "PUT /", "")
	w.want("200", "PUT /k", "plain")
	first, second, stray := MasterKey{1}, MasterKey{2}, MasterKey{3}

	// start restarts the gateway, which then stores an object under a new managed key and reads all earlier ones.
	var modes []sseMode
	start := func(masters ...MasterKey) {
		t.Helper()
		name := fmt.Sprint("key", len(modes))
		w.must(w.restartKMS(pool, EncryptionConfig{KMSKeys: []string{name}, MasterKeys: masters}))
		modes = append(modes, sseMode{name: name, write: []string{withKMS, kmsKeyHeader + ": " + name}})
		w.want("200", "PUT /"+name, "data", modes[len(modes)-1].write...)
		for _, m := range modes {
			w.holds("/"+m.name, "data", m)
		}
	}
	rotate := func(want error, masters ...MasterKey) {
		t.Helper()
		if _, err := RotateMasterKey(ctx, pool, masters, false); !errors.Is(err, want) {
			t.Fatalf("RotateMasterKey returned %v, want %v", err, want)
		}
	}
	rejected := func(masters ...MasterKey) string {
		t.Helper()
		err := w.restartKMS(pool, EncryptionConfig{KMSKeys: []string{"unused"}, MasterKeys: masters})
		if !errors.Is(err, errKeyLost) {
			t.Fatalf("starting with %d wrong master keys returned %v", len(masters), err)
		}
		return err.Error()
	}

	start()
	start(stray) // changes nothing, so the usual gateway can still read everything
	start()
	rotate(ErrKeyNotShared, first)
	start(first)
	rotate(nil, first)
	rejected()
	rejected(stray)

	start(second, first)
	start(first) // a gateway that is still waiting for its restart
	rotate(ErrKeyNotShared, second, first)
	start(second, first)
	start(second)
	rotate(nil, second)
	start(second, first)
	w.has(rejected(first), "--master-key", second.Fingerprint())
	if _, err := RotateMasterKey(ctx, pool, []MasterKey{stray}, true); !errors.Is(err, errKeyLost) {
		t.Errorf("a rotation without the current key returned %v", err)
	}
	start(second)

	// Without the master key, the gateway serves unencrypted objects, and never falls back to storing plaintext.
	w.must(w.restartKMS(pool, EncryptionConfig{PlaintextFallback: true}))
	w.holds("/k", "plain", sseMode{})
	w.has(w.want("InternalError", "GET /key0", "").body, "--master-key")
	w.want("InternalError", "PUT /new", "data", withS3)

	// Removing the managed keys leaves the old encrypted objects unreadable, but lets new objects be encrypted again.
	w.must(pool.Remove(ctx, kmsObject))
	w.reports(w.want("200", "PUT /new", "data", withS3), withS3)
	w.has(w.want("InternalError", "GET /key0", "").body, "was removed")
	w.want("204", "DELETE /key0", "")

	// The first managed key may also be created in the middle of a rotation.
	w.must(pool.Remove(ctx, kmsObject))
	modes = nil
	start(second, first)
	start(first)
}

// TestMasterKeysOfNewPool starts gateways with different master keys on a pool that has no managed key yet.
func TestMasterKeysOfNewPool(t *testing.T) {
	base := serve(t)
	w, ctx, pool := &base, t.Context(), base.server.backend.kms.pool
	w.T = t
	start := func(masters ...MasterKey) (*kms, error) {
		store, err := bucket.Open(ctx, bucket.Config{Pool: pool})
		if err != nil {
			return nil, err
		}
		t.Cleanup(func() { store.Close() })
		return openKMS(ctx, store, NewKeys(pool).cipher, &EncryptionConfig{MasterKeys: masters}, slog.New(slog.DiscardHandler))
	}
	started := make(chan *kms, 4)
	var all sync.WaitGroup
	for i := range byte(cap(started)) {
		all.Go(func() {
			if k, err := start(MasterKey{i}); err == nil {
				started <- k
			} else if !errors.Is(err, errOtherMasterKey) {
				t.Error(err)
			}
		})
	}
	if all.Wait(); len(started) != 1 {
		t.Fatalf("%d gateways have started", len(started))
	}
	winner, keyless := <-started, w.server.backend.kms
	if _, err := start(); !errors.Is(err, errOtherMasterKey) {
		t.Errorf("a gateway without the key starts with %v", err)
	}
	_, err := start(MasterKey{9}, winner.masters[0])
	w.must(err)

	// The gateway without a master key was there first, and keeps working until the operator forces a rotation.
	_, err = winner.key(ctx, sseS3Key, true)
	w.must(err)
	_, err = keyless.key(ctx, sseS3Key, false)
	w.must(errors.Join(err, checkPool(keyless).ready))
	_, err = RotateMasterKey(ctx, pool, winner.masters, true)
	w.must(errors.Join(err, checkPool(winner).ready))
	if checkPool(keyless).ready == nil {
		t.Error("a gateway that cannot decrypt the managed keys is ready")
	}
}
