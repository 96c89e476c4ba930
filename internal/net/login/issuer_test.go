package login

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hmac"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"zeph/pkg/wire"
)

// fakeIssuer is a token issuer on the loopback interface. Tests can make it misbehave or issue invalid tokens.
type fakeIssuer struct {
	*httptest.Server
	rsa   *rsa.PrivateKey
	ec    *ecdsa.PrivateKey
	asked atomic.Int64
	serve atomic.Pointer[http.HandlerFunc] // if set, replaces all responses
}

// ownKey and otherKey return RSA keys that are generated once and cached, because key generation is slow.
var ownKey, otherKey = sync.OnceValue(newRSA), sync.OnceValue(newRSA)

func newRSA() *rsa.PrivateKey {
	k, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		panic(err)
	}
	return k
}

func newFakeIssuer(t *testing.T, key *rsa.PrivateKey) *fakeIssuer {
	t.Helper()
	f := &fakeIssuer{rsa: key}
	var err error
	if f.ec, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
		t.Fatal(err)
	}
	f.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		f.asked.Add(1)
		if serve := f.serve.Load(); serve != nil {
			(*serve)(w, r)
			return
		}
		switch r.URL.Path {
		case "/.well-known/openid-configuration":
			json.NewEncoder(w).Encode(map[string]any{"issuer": f.URL, "jwks_uri": f.URL + "/keys", "id_token_signing_alg_values_supported": []string{"RS256"}})
		case "/keys":
			e, x, y := []byte{1, 0, 1}, make([]byte, 32), make([]byte, 32)
			f.ec.X.FillBytes(x)
			f.ec.Y.FillBytes(y)
			json.NewEncoder(w).Encode(map[string]any{"keys": []map[string]string{
				{"kty": "RSA", "kid": "1", "n": text64(f.rsa.N.Bytes()), "e": text64(e)},
				{"kty": "EC", "kid": "2", "crv": "P-256", "x": text64(x), "y": text64(y)},
			}})
		default:
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(f.Close)
	return f
}

func text64(b []byte) string { return base64.RawURLEncoding.EncodeToString(b) }

// claims returns the claims of a valid token.
func (f *fakeIssuer) claims() map[string]any {
	now := time.Now().Unix()
	return map[string]any{"iss": f.URL, "aud": "zeph", "sub": "alice", "iat": now, "exp": now + 600, "groups": []string{"app-writers"}}
}

// payload returns the claims of a valid token with changes applied. A nil value in changes removes that claim.
func (f *fakeIssuer) payload(changes map[string]any) string {
	c := f.claims()
	maps.Copy(c, changes)
	maps.DeleteFunc(c, func(_ string, v any) bool { return v == nil })
	text, err := json.Marshal(c)
	if err != nil {
		panic(err)
	}
	return string(text)
}

// sign returns a token with the given header and payload, signed with the given algorithm.
func (f *fakeIssuer) sign(alg, header, payload string) string {
	signed := text64([]byte(header)) + "." + text64([]byte(payload))
	sum := sha256.Sum256([]byte(signed))
	var signature []byte
	switch alg {
	case "RS256":
		var err error
		if signature, err = rsa.SignPKCS1v15(rand.Reader, f.rsa, crypto.SHA256, sum[:]); err != nil {
			panic(err)
		}
	case "ES256":
		r, s, err := ecdsa.Sign(rand.Reader, f.ec, sum[:])
		if err != nil {
			panic(err)
		}
		signature = append(r.FillBytes(make([]byte, 32)), s.FillBytes(make([]byte, 32))...)
	case "HS256": // algorithm confusion attack: use the public key as the HMAC secret
		der, err := x509.MarshalPKIXPublicKey(f.rsa.Public())
		if err != nil {
			panic(err)
		}
		m := hmac.New(sha256.New, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
		m.Write([]byte(signed))
		signature = m.Sum(nil)
	}
	return signed + "." + text64(signature)
}

func (f *fakeIssuer) token(changes map[string]any) string {
	return f.sign("RS256", `{"alg":"RS256","kid":"1","typ":"JWT"}`, f.payload(changes))
}

func (f *fakeIssuer) trust() []Trust { return []Trust{{f.URL, "zeph"}} }

// patient is the request timeout in tests that are not about timeouts. It is long because the machine may be busy.
const patient = time.Hour

// newLocalChecker returns a Checker that cannot reach anything but the test's issuers.
func newLocalChecker(t *testing.T, f *fakeIssuer, now func() time.Time) *Checker {
	base := &http.Transport{DialContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
		if addr != f.Listener.Addr().String() {
			return nil, fmt.Errorf("a test must not connect to %s", addr)
		}
		return new(net.Dialer).DialContext(ctx, network, addr)
	}}
	t.Cleanup(base.CloseIdleConnections)
	return newChecker(base, now, patient)
}

func checkToken(t *testing.T, c *Checker, f *fakeIssuer, token string) (claims, error) {
	t.Helper()
	all, _, err := c.Ask(t.Context(), &wire.TicketAsk{Token: token}, f.trust())
	return all, err
}

// stopCacheClock makes a Checker's cache age only when the test calls the returned function.
func stopCacheClock(c *Checker) (advance func(time.Duration)) {
	var passed atomic.Int64
	c.client.Transport.(*transport).now = func() time.Time { return time.Unix(0, passed.Load()) }
	return func(d time.Duration) { passed.Add(int64(d)) }
}
