package main

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"fmt"
	"net/http"
	"time"

	jose "github.com/go-jose/go-jose/v4"
	"github.com/zitadel/oidc/v3/example/server/storage"
	"github.com/zitadel/oidc/v3/pkg/crypto"
	"github.com/zitadel/oidc/v3/pkg/oidc"
	"github.com/zitadel/oidc/v3/pkg/op"
)

const account = "123456789012"

// awsStorage signs with AWS's default algorithm, ECDSA on P-384.
type awsStorage struct {
	*storage.Storage
	key awsKey
}

func (s awsStorage) SigningKey(context.Context) (op.SigningKey, error) { return s.key, nil }
func (s awsStorage) KeySet(context.Context) ([]op.Key, error)          { return []op.Key{publicKey{s.key}}, nil }
func (s awsStorage) SignatureAlgorithms(context.Context) ([]jose.SignatureAlgorithm, error) {
	return []jose.SignatureAlgorithm{jose.ES384, jose.RS256}, nil
}

type awsKey struct {
	id      string
	private *ecdsa.PrivateKey
}

func (k awsKey) ID() string                                  { return k.id }
func (k awsKey) Key() any                                    { return k.private }
func (k awsKey) SignatureAlgorithm() jose.SignatureAlgorithm { return jose.ES384 }

type publicKey struct{ awsKey }

func (k publicKey) Key() any                           { return k.private.Public() }
func (k publicKey) Algorithm() jose.SignatureAlgorithm { return jose.ES384 }
func (k publicKey) Use() string                        { return "sig" }

// aws returns a server that issues tokens in the format of AWS outbound identity federation.
func aws(at string) (line string, h http.Handler, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		return "", nil, err
	}
	store := awsStorage{storage.NewStorage(people), awsKey{"EC384_0", private}}
	provider, err := newProvider(at, store, op.DeviceAuthorizationConfig{})
	if err != nil {
		return "", nil, err
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		// AWS's discovery document has only these fields.
		op.Discover(w, &oidc.DiscoveryConfiguration{
			Issuer: at, JwksURI: at + "/keys", ResponseTypesSupported: []string{"id_token"}, SubjectTypesSupported: []string{"public"},
			IDTokenSigningAlgValuesSupported: []string{"ES384", "RS256"}, ClaimsSupported: []string{"iss", "aud", "sub", "iat", "exp", "jti"},
		})
	})
	mux.Handle("/keys", provider)
	mux.HandleFunc("GET /token", func(w http.ResponseWriter, r *http.Request) {
		signer, err := op.SignerFromKey(store.key)
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		now := time.Now().Unix()
		answer(w)(crypto.Sign(map[string]any{
			"iss": at, "aud": cmp.Or(r.FormValue("audience"), "zeph"), "sub": fmt.Sprintf("arn:aws:iam::%s:role/%s", account, cmp.Or(r.FormValue("role"), "backup")),
			"iat": now, "exp": now + 300, "jti": rand.Text(),
			"https://sts.amazonaws.com/": map[string]any{
				"aws_account": account, "source_region": "eu-west-1", "org_id": "o-abc1234567", "principal_tags": map[string]string{"team": "storage"},
			},
		}, signer))
	})
	return fmt.Sprintf("aws %s zeph", at), mux, nil
}
