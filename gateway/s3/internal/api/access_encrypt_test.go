package api_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"zeph/gateway/s3/internal/api"
	"zeph/gateway/s3/internal/bucket"
	"zeph/gateway/s3/s3test"
	"zeph/internal/net/auth"
	_ "zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/pkg/wire"
	"zeph/zephtest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// storeOldKey stores an access key for client.app in the plaintext format of release 0.2. The key's secret is
// "secret-of-" followed by name.
func storeOldKey(t *testing.T, pool client.Pool, name string) api.Credentials {
	t.Helper()
	entry := `{"secret":"secret-of-` + name + `","entity":"client.app","created":"2026-01-02T03:04:05Z"}`
	must(t, pool.SetOmap(t.Context(), "keys", map[string][]byte{name: []byte(entry)}))
	return api.Credentials{AccessKey: name, SecretKey: "secret-of-" + name}
}

// inClear reports whether the stored omap entry of an access key contains its secret in plaintext.
func inClear(t *testing.T, pool client.Pool, key api.Credentials) bool {
	t.Helper()
	entry, err := pool.GetOmap(t.Context(), "keys", key.AccessKey)
	must(t, err)
	return bytes.Contains(entry, []byte(key.SecretKey))
}

// poolAs opens a pool as a new client with the given OSD caps.
func poolAs(t *testing.T, c *zephtest.Cluster, name, osd, pool string) client.Pool {
	t.Helper()
	key := auth.NewKey()
	var e status.AuthEntity
	c.Command(&e, "auth get-or-create", client.Args{"name": "client." + name, "key": key.Text(), "mon": "allow r", "osd": osd})
	cluster, err := auth.ParseClusterPublic(e.Cluster)
	must(t, err)
	file := *c.File()
	file.Keys.Ring = &auth.Keyring{Entries: []auth.Entry{{Name: e.Entity, Key: key, Cluster: []auth.ClusterPublic{cluster}}}}
	cl, err := client.Open(t.Context(), func(o *client.OpenOptions) { o.Name, o.Cluster, o.Transport = name, &file, c.Transport() })
	must(t, err)
	t.Cleanup(func() { cl.Close() })
	p, err := cl.Pool(t.Context(), pool)
	must(t, err)
	return p
}

func TestKeyEncryption(t *testing.T) {
	t.Parallel()
	s := s3test.Start(t, s3test.OSDs(1), s3test.Cluster(zephtest.Auth()))
	ctx := t.Context()
	served, err := s.Cluster.Client().Pool(ctx, s3test.Pool)
	must(t, err)
	key := s.User("client.app", "allow rw pool=s3")
	late := storeOldKey(t, served, "late")

	t.Run("ReadOnlyClient", func(t *testing.T) {
		backup := poolAs(t, s.Cluster, "backup", "allow r, allow rw pool=s3 namespace=photos", s3test.Pool)
		if inClear(t, backup, key) {
			t.Error("the secret is stored in clear")
		}
		if got, err := api.NewKeys(backup).Get(ctx, key.AccessKey); !errors.Is(err, wire.NoAccess) {
			t.Errorf("a read-only client got %v, %v", got, err)
		}
		if got, err := api.NewKeys(backup).List(ctx); err != nil || len(got) != 2 || !got[0].Encrypted || got[0].Entity != "client.app" {
			t.Errorf("List returned %+v, %v", got, err)
		}
		permitted(t, "use the key", connect(t, s, key).create("photos"))
	})
	t.Run("Migration", func(t *testing.T) {
		s.Cluster.Pool("old")
		pool := poolAs(t, s.Cluster, "s3", "allow rw pool=old", "old")
		keys, old := api.NewKeys(pool), storeOldKey(t, pool, "old")
		register := func(run string) {
			must(t, pool.SetOmap(ctx, "runs", map[string][]byte{"run/older": []byte(run)}))
		}
		register(`{"begun":"2026-01-02T03:04:05Z","last":"2026-01-02T03:04:05Z"}`)
		added := api.Credentials{AccessKey: "added", SecretKey: "secret-of-added"}
		must(t, keys.Add(ctx, api.Key{AccessKey: added.AccessKey, SecretKey: added.SecretKey}))
		if n, err := keys.Encrypt(ctx); !errors.Is(err, bucket.ErrOlderGateway) || !inClear(t, pool, old) || !inClear(t, pool, added) {
			t.Fatalf("beside an older gateway, Encrypt returned %d, %v", n, err)
		}

		register(`{"begun":"2026-01-02T03:04:05Z","last":"2026-01-02T03:04:05Z","ended":true}`)
		if err := keys.CheckEncryption(ctx); err == nil || !strings.Contains(err.Error(), "features enable encrypted-keys") {
			t.Fatalf("before the operator asks, CheckEncryption returned %v", err)
		}
		if n, err := keys.Encrypt(ctx); n != 2 || err != nil || inClear(t, pool, old) || inClear(t, pool, added) {
			t.Fatalf("Encrypt returned %d, %v", n, err)
		}
		want := api.Key{AccessKey: "old", SecretKey: old.SecretKey, Entity: "client.app", Created: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)}
		if got, err := api.NewKeys(pool).Get(ctx, "old"); err != nil || *got != want {
			t.Errorf("after the migration, Get returned %+v, %v", got, err)
		}

		// Release 0.2 would misread the encrypted entries as plaintext Key values. That release starts only on a pool
		// with format 1, so the migration must change the format number to lock it out.
		if format, err := pool.GetXattr(ctx, "runs", "s3.format"); err != nil || string(format) == "1" {
			t.Errorf("the format is %q, %v", format, err)
		}
		entry, err := pool.GetOmap(ctx, "keys", "old")
		must(t, err)
		if err := json.Unmarshal(entry, new(api.Key)); err == nil || !strings.Contains(err.Error(), "use a newer release") {
			t.Errorf("release 0.2 parses the entry with the result %v", err)
		}
	})
	t.Run("KeyBeforeFirstGateway", func(t *testing.T) {
		for name, existing := range map[string]bool{"new": false, "existing": true} {
			pool, key := s.Cluster.Pool(name), api.NewKey("client.app")
			if existing {
				storeOldKey(t, pool, "old")
			}
			must(t, api.NewKeys(pool).Add(ctx, key))
			if got := inClear(t, pool, api.Credentials{AccessKey: key.AccessKey, SecretKey: key.SecretKey}); got != existing {
				t.Errorf("in the %s pool, the secret is in plaintext: %v", name, got)
			}
		}
	})
	t.Run("Undecryptable", func(t *testing.T) {
		entry, err := served.GetOmap(ctx, "keys", key.AccessKey)
		must(t, err)
		other := s.Cluster.Pool("other")
		must(t, other.SetOmap(ctx, "keys", map[string][]byte{key.AccessKey: entry}))
		keys, plain := api.NewKeys(other), storeOldKey(t, other, "plain")
		if n, err := keys.Encrypt(ctx); n != 1 || err == nil || !strings.Contains(err.Error(), "another pool") || inClear(t, other, plain) {
			t.Errorf("Encrypt returned %d, %v", n, err)
		}
		if kept, err := other.GetOmap(ctx, "keys", key.AccessKey); !bytes.Equal(kept, entry) {
			t.Errorf("the entry was changed to %s, %v", kept, err)
		}
		permitted(t, "remove it", keys.Remove(ctx, key.AccessKey))

		must(t, served.SetOmap(ctx, "keys", map[string][]byte{"moved": entry}))
		err = connect(t, s, api.Credentials{AccessKey: "moved", SecretKey: key.SecretKey}).list("photos")
		if minio.ToErrorResponse(err).Code != "InternalError" {
			t.Errorf("an entry under another name: %v", err)
		}
	})
	t.Run("AddedByOlderCommand", func(t *testing.T) {
		eventually(t, "the server encrypts the key", func() bool { return !inClear(t, served, late) })
		permitted(t, "use the key", connect(t, s, late).list("photos"))
	})
}

func TestKeysWithoutAuthentication(t *testing.T) {
	t.Parallel()
	pool := zephtest.Start(t, 1, 1).Pool("s3")
	keys, key := api.NewKeys(pool), api.NewKey("client.app")
	must(t, keys.Add(t.Context(), key))
	n, err := keys.Encrypt(t.Context())
	if n != 0 || err != nil || !inClear(t, pool, api.Credentials{AccessKey: key.AccessKey, SecretKey: key.SecretKey}) {
		t.Errorf("Encrypt returned %d, %v", n, err)
	}
	if enabled, err := bucket.KeyEncryptionEnabled(t.Context(), pool); enabled || err != nil {
		t.Errorf("older gateways are locked out: %v, %v", enabled, err)
	}
}
