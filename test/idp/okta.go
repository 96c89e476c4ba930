package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"html"
	"net/http"
	"slices"
	"time"

	"github.com/zitadel/oidc/v3/example/server/storage"
	"github.com/zitadel/oidc/v3/pkg/oidc"
	"github.com/zitadel/oidc/v3/pkg/op"
)

const (
	clientID   = "0oa1zeph" // the application for which the Okta administrator enabled the device flow
	oktaServer = "/oauth2/default"
)

// people holds the users who can log in, keyed by Okta id.
var people = userStore{
	"00u1alice": {ID: "00u1alice", Username: "alice@example.com", FirstName: "Alice", LastName: "Ames", Email: "alice@example.com", EmailVerified: true},
	"00u2bob":   {ID: "00u2bob", Username: "bob@example.com", FirstName: "Bob", LastName: "Berg", Email: "bob@example.com", EmailVerified: true},
}

// groups lists each user's groups.
var groups = map[string][]string{"00u1alice": {"Everyone", "app-writers"}, "00u2bob": {"Everyone"}}

type userStore map[string]*storage.User

func (u userStore) GetUserByID(id string) *storage.User { return u[id] }

func (u userStore) GetUserByUsername(name string) *storage.User {
	for _, p := range u {
		if p.Username == name || p.Username == name+"@example.com" {
			return p
		}
	}
	return nil
}

func (u userStore) ExampleClientID() string { return "" }

// oktaStorage is the provider's in-memory storage, with Okta's extensions.
type oktaStorage struct{ *storage.Storage }

// GetClientByClientID returns a public client, without a secret, that may use the device flow.
func (s oktaStorage) GetClientByClientID(ctx context.Context, id string) (op.Client, error) {
	c, err := s.Storage.GetClientByClientID(ctx, id)
	if err != nil {
		return nil, oidc.ErrInvalidClient().WithDescription("The client id is not known.")
	}
	return client{c}, nil
}

type client struct{ op.Client }

func (client) GrantTypes() []oidc.GrantType         { return []oidc.GrantType{oidc.GrantTypeDeviceCode} }
func (client) IDTokenUserinfoClaimsAssertion() bool { return true }
func (client) IsScopeAllowed(scope string) bool     { return scope == "groups" }

// SetUserinfoFromRequest adds Okta's non-standard claims.
func (s oktaStorage) SetUserinfoFromRequest(ctx context.Context, info *oidc.UserInfo, r op.IDTokenRequest, scopes []string) error {
	if err := s.Storage.SetUserinfoFromRequest(ctx, info, r, scopes); err != nil {
		return err
	}
	info.AppendClaims("ver", 1)
	info.AppendClaims("jti", "ID."+rand.Text())
	info.AppendClaims("idp", "00o1example")
	if slices.Contains(scopes, "groups") {
		info.AppendClaims("groups", groups[r.GetSubject()])
	}
	return nil
}

// okta returns a server that issues tokens as Okta does.
func okta(at string) (line string, h http.Handler, err error) {
	issuer := at + oktaServer
	storage.RegisterClients(storage.NativeClient(clientID))
	store := oktaStorage{storage.NewStorage(people)}
	provider, err := newProvider(issuer, store, op.DeviceAuthorizationConfig{
		Lifetime: 10 * time.Minute, PollInterval: time.Second, UserFormPath: "/activate", UserCode: op.UserCodeBase20,
	})
	if err != nil {
		return "", nil, err
	}
	mux := http.NewServeMux()
	mux.Handle(oktaServer+"/", http.StripPrefix(oktaServer, provider))
	mux.HandleFunc("GET /activate", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		fmt.Fprintf(w, `<!doctype html><title>Activate your device</title><form method="post">
<p>Code: <input name="user_code" value="%s"> You: <input name="user" value="alice"> <button>Agree</button> <button name="decline" value="yes">Decline</button></form>`,
			html.EscapeString(r.FormValue("user_code")))
	})
	mux.HandleFunc("POST /activate", func(w http.ResponseWriter, r *http.Request) {
		code, person := r.FormValue("user_code"), people.GetUserByUsername(r.FormValue("user"))
		if _, err := store.GetDeviceAuthorizationByUserCode(r.Context(), code); err != nil || person == nil {
			http.Error(w, "This code or this person is not known.", http.StatusBadRequest)
			return
		}
		if r.FormValue("decline") != "" {
			store.DenyDeviceAuthorization(r.Context(), code)
		} else {
			store.CompleteDeviceAuthorization(r.Context(), code, person.ID)
		}
		fmt.Fprintln(w, "Done. Return to your device.")
	})
	mux.HandleFunc("GET /token", func(w http.ResponseWriter, r *http.Request) {
		person := people.GetUserByUsername(r.FormValue("user"))
		if person == nil {
			http.Error(w, "This person is not known.", http.StatusBadRequest)
			return
		}
		c, err := store.GetClientByClientID(r.Context(), clientID)
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		request := &op.DeviceAuthorizationState{
			ClientID: clientID, Subject: person.ID, AMR: []string{"pwd"}, AuthTime: time.Now(),
			Scopes: []string{oidc.ScopeOpenID, oidc.ScopeProfile, oidc.ScopeEmail, "groups"},
		}
		answer(w)(op.CreateIDToken(r.Context(), issuer, request, time.Hour, "", "", store, c))
	})
	return fmt.Sprintf("okta %s %s", issuer, clientID), mux, nil
}

// newProvider returns the OpenID Connect server.
func newProvider(issuer string, store op.Storage, device op.DeviceAuthorizationConfig) (http.Handler, error) {
	config := &op.Config{
		DeviceAuthorization: device, SupportedScopes: []string{oidc.ScopeOpenID, oidc.ScopeProfile, oidc.ScopeEmail, "groups", oidc.ScopeOfflineAccess},
	}
	rand.Read(config.CryptoKey[:])
	// Allow plain HTTP, because the server listens only on loopback.
	return op.NewProvider(config, store, op.StaticIssuer(issuer), op.WithAllowInsecure())
}

// answer returns a function that sends a token as text.
func answer(w http.ResponseWriter) func(token string, err error) {
	return func(token string, err error) {
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		fmt.Fprintln(w, token)
	}
}
