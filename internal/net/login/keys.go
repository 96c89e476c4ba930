package login

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/coreos/go-oidc/v3/oidc"
)

// keySet verifies signatures with an issuer's published keys. It keeps the error of its last verification, because the
// OIDC verifier flattens that error to a string.
type keySet struct {
	client *http.Client
	url    string
	err    error
}

// keysOf returns the key set of an issuer. It does not fetch the keys yet.
func (c *Checker) keysOf(ctx context.Context, issuer string) (*keySet, error) {
	provider, err := oidc.NewProvider(ctx, issuer)
	if err != nil {
		return nil, fmt.Errorf("issuer %s: %w", issuer, clip(err))
	}
	var keys struct {
		URL string `json:"jwks_uri"`
	}
	if err := provider.Claims(&keys); err != nil {
		return nil, fmt.Errorf("issuer %s: %w", issuer, clip(err))
	}
	return &keySet{client: c.client, url: keys.URL}, nil
}

// ids returns the ids of the issuer's keys.
func (s *keySet) ids(ctx context.Context) (ids []string, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url, nil)
	if err != nil {
		return nil, clip(err)
	}
	resp, err := s.client.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	var published struct {
		Keys []struct {
			ID string `json:"kid"`
		} `json:"keys"`
	}
	if err := json.NewDecoder(resp.Body).Decode(&published); err != nil {
		return nil, &IssuerError{req.URL.Redacted(), err}
	}
	for _, key := range published.Keys {
		ids = append(ids, key.ID)
	}
	return ids, nil
}

// VerifySignature returns the token's payload if it was signed by one of the keys.
func (s *keySet) VerifySignature(ctx context.Context, token string) (payload []byte, err error) {
	payload, s.err = s.verify(ctx, token)
	return payload, s.err
}

func (s *keySet) verify(ctx context.Context, token string) ([]byte, error) {
	payload, err := oidc.NewRemoteKeySet(ctx, s.url).VerifySignature(ctx, token)
	if err == nil || errors.As(err, new(*IssuerError)) {
		return payload, err
	}
	ctx = wantRecent(ctx) // the issuer may have published a key since the cached ones were fetched
	if payload, err = oidc.NewRemoteKeySet(ctx, s.url).VerifySignature(ctx, token); err == nil {
		return payload, nil
	}
	ids, unread := s.ids(ctx)
	if unread != nil {
		return nil, unread
	}
	if h, _ := headerOf(token); h.KeyID != "" && !slices.Contains(ids, h.KeyID) { // read has checked the header
		return nil, unknownKeyError(h.KeyID)
	}
	return nil, err
}

// unknownKeyError is the id of a token's key, which the issuer did not publish when it was last asked.
type unknownKeyError string

func (e unknownKeyError) Error() string {
	return fmt.Sprintf("it is signed with the key %.80q, which its issuer does not publish; if that key is new, try again in %v",
		string(e), recentTime)
}
