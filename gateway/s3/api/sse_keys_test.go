package api

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"zeph/pkg/auth"
	"zeph/pkg/client"
)

// restartKMS replaces the server's kms with the one that a newly started gateway would have.
func (w *wire) restartKMS(pool client.Pool, cfg EncryptionConfig) error {
	k, err := openKMS(w.Context(), NewKeys(pool).cipher, &cfg, slog.New(slog.DiscardHandler))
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

// TestEncryptionKeys tests the life cycle of a pool's encryption keys: an upgrade, master key changes, and finally the
// loss of the master key.
func TestEncryptionKeys(t *testing.T) {
	base := serve(t)
	w, ctx, pool := &base, t.Context(), base.server.backend.kms.pool
	w.T, w.bucket = t, "keys"
	w.want("200", "PUT /", "")
	format := func() string {
		text, err := pool.GetXattr(ctx, "runs", "s3.format")
		w.must(err)
		return string(text)
	}
	// While encryption is unavailable, a request for AES256 succeeds, but the object is stored unencrypted and the
	// response has no encryption header. Requests for SSE-KMS or default bucket encryption are rejected.
	impossible := func(cause string) {
		t.Helper()
		w.reports(w.want("200", "PUT /k", "plain", withS3))
		w.holds("/k", "plain", sseMode{})
		w.has(w.want("NotImplemented", "PUT /k", "new", withKMS).body, cause)
		w.has(w.want("NotImplemented", "PUT /?encryption", encryptionDocument(byDefault(modeS3, ""))).body, cause)
		if strings.Contains(format(), "encrypted-objects") {
			t.Errorf("the format was raised to %s", format())
		}
	}

	w.must(w.restartKMS(w.anonymousPool(), EncryptionConfig{}))
	impossible("--master-key")
	w.must(w.restartKMS(pool, EncryptionConfig{KMSKeys: []string{"app"}}))
	const olderRun = "run/older"
	older := `{"last":"` + time.Now().UTC().Format(time.RFC3339) + `"}`
	w.must(pool.SetOmap(ctx, "runs", map[string][]byte{olderRun: []byte(older)}))
	impossible("older release")
	w.must(pool.RemoveOmap(ctx, "runs", olderRun))
	w.server.backend.kms.paused = time.Now().Add(-pauseTime)
	for _, m := range sseModes[:2] {
		w.want("200", "PUT /"+m.name, "data", m.write...)
	}
	w.has(format(), "encrypted-objects")

	first, second := MasterKey{1}, MasterKey{2}
	for _, masters := range [][]MasterKey{nil, {first}, {second, first}, {second}} {
		w.must(w.restartKMS(pool, EncryptionConfig{KMSKeys: []string{"app"}, MasterKeys: masters}))
		for _, m := range sseModes[:2] {
			w.holds("/"+m.name, "data", m)
		}
	}
	if err := w.restartKMS(pool, EncryptionConfig{MasterKeys: []MasterKey{first}}); err == nil {
		t.Error("the gateway starts with the wrong master key")
	} else {
		w.has(err.Error(), "--master-key", fingerprint(second[:]))
	}

	// Without the master key, the gateway serves unencrypted objects, and never falls back to storing plaintext.
	w.must(w.restartKMS(pool, EncryptionConfig{}))
	w.holds("/k", "plain", sseMode{})
	w.has(w.want("InternalError", "GET /s3", "").body, "--master-key")
	w.want("InternalError", "PUT /new", "data", withS3)

	// Removing the managed keys leaves the old encrypted objects unreadable, but lets new objects be encrypted again.
	w.must(pool.Remove(ctx, kmsObject))
	w.reports(w.want("200", "PUT /new", "data", withS3), withS3)
	w.has(w.want("InternalError", "GET /s3", "").body, "was removed")
	w.want("204", "DELETE /s3", "")
}
