package auth

import (
	"crypto/ed25519"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"testing"

	"zeph/pkg/wire"
)

func TestKeysKeepTheirText(t *testing.T) {
	t.Parallel()
	key, signer := NewKey(), NewClusterKey()
	if k, err := ParseKey(key.Text()); err != nil || k.Text() != key.Text() {
		t.Errorf("key: %v, %v", k, err)
	}
	if k, err := ParseClusterKey(signer.Text()); err != nil || k.Text() != signer.Text() {
		t.Errorf("cluster key: %v, %v", k, err)
	}
	if p, err := ParseClusterPublic(signer.Public().String()); err != nil || p != signer.Public() {
		t.Errorf("public key: %v, %v", p, err)
	}
	if !(Key{}).IsZero() || key.IsZero() || !(ClusterKey{}).IsZero() || !(ClusterKey{}).Public().IsZero() {
		t.Error("IsZero is wrong")
	}
}

// A typo in either half of a key is detected.
func TestMistypedKeys(t *testing.T) {
	t.Parallel()
	key, signer := NewKey().Text(), NewClusterKey().Text()
	for _, at := range []int{2, 20, 50, 80} {
		if _, err := ParseKey(mistype(key, at)); err == nil {
			t.Errorf("character %d of a key is wrong, and nothing notices", at)
		}
		if _, err := ParseClusterKey(mistype(signer, at)); err == nil {
			t.Errorf("character %d of a cluster key is wrong, and nothing notices", at)
		}
	}
	for _, text := range []string{"", "A", key + "A", key[4:], strings.Repeat("A", 88), key[:40] + " " + key[40:]} {
		if _, err := ParseKey(text); err == nil {
			t.Errorf("%q is a key", text)
		}
	}
}

func mistype(text string, at int) string {
	other := "B"
	if text[at] == 'B' {
		other = "C"
	}
	return text[:at] + other + text[at+1:]
}

// Keys end up in logs as part of the structs that contain them, so no fmt verb may print the private key.
func TestKeysDoNotPrintSecrets(t *testing.T) {
	t.Parallel()
	key, signer := NewKey(), NewClusterKey()
	held := struct {
		K Key
		S ClusterKey
		E *Entry
	}{key, signer, &Entry{Name: "client.a", Key: key, Signer: signer}}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%x", "%d", "%q"} {
		for _, value := range []any{key, signer, held, held.E, []Key{key}} {
			text := fmt.Sprintf(verb, value)
			for _, secret := range []string{
				key.Text()[:20], signer.Text()[:20], fmt.Sprintf("%x", key.secret()[:8]), fmt.Sprintf("%x", (*signer.private)[:8]),
				strings.Trim(fmt.Sprint(key.secret()[:8]), "[]"), strings.Trim(fmt.Sprint((*signer.private)[:8]), "[]"),
			} {
				if strings.Contains(text, secret) {
					t.Errorf("%s of %T shows a secret", verb, value)
				}
			}
		}
	}
}

// The gid derivation must not change, because peers running other releases have to compute the same gid.
func TestGIDIsStable(t *testing.T) {
	t.Parallel()
	if g := GID(wire.PublicKey{1, 2, 3}, []byte("salt")); g != 0xe6789048b039e1c9 {
		t.Errorf("%v", g)
	}
	if GID(wire.PublicKey{1}, nil) == GID(wire.PublicKey{2}, nil) || GID(wire.PublicKey{1}, nil) == GID(wire.PublicKey{1}, []byte{0}) {
		t.Error("the gid does not depend on key and salt")
	}
}

// TestDerive pins the output of the key derivation, because stored secrets are encrypted with the derived keys.
func TestDerive(t *testing.T) {
	private := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	k := ClusterKey{&private}
	if got := hex.EncodeToString(k.Derive("pool 1")); got != "665370e1d6b571e816eebf68f110ad7afbb362198820cfb4b9b2c620febb1ef8" {
		t.Errorf("got %s", got)
	}
	if slices.Equal(k.Derive("pool 1"), k.Derive("pool 2")) || slices.Equal(k.Derive("pool 1"), NewClusterKey().Derive("pool 1")) {
		t.Error("the secret must depend on both the purpose and the cluster key")
	}
}
