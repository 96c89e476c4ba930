package login

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"zeph/pkg/wire"
)

const (
	maxToken = 16 << 10       // maximum length of a token in bytes
	maxAhead = time.Minute    // how far in the future a token's issue time may be, to allow for clock skew
	maxValid = 24 * time.Hour // maximum token lifetime
)

// algorithms lists the accepted signature algorithms.
var algorithms = []string{oidc.RS256, oidc.ES256, oidc.ES384, oidc.EdDSA}

// Trust identifies the tokens to accept: those from one issuer for one audience.
type Trust struct {
	Issuer   string // URL, exactly as it appears in the tokens
	Audience string // the issuer's name for this cluster; also the client id for device logins
}

// Checker handles login requests. It is safe for concurrent use.
type Checker struct {
	client *http.Client
	now    func() time.Time

	anyParty bool // see AnyParty
}

// New returns a Checker.
func New() *Checker {
	base := http.DefaultTransport.(*http.Transport).Clone()
	base.MaxResponseHeaderBytes = 64 << 10
	return newChecker(base, time.Now, answerTime)
}

func newChecker(base http.RoundTripper, now func() time.Time, limit time.Duration) *Checker {
	return &Checker{client: &http.Client{Transport: newTransport(base, now, limit)}, now: now}
}

// AnyParty returns a Checker that also accepts tokens whose authorized party (the azp claim) differs from the audience,
// and tokens with several audiences if they have an azp claim. The caller must then decide from the claims whether it
// trusts that party.
func (c *Checker) AnyParty() *Checker {
	lenient := *c
	lenient.anyParty = true
	return &lenient
}

// Ask handles a login request. If the request yields a valid token from a trusted issuer, Ask returns the token's
// claims. For a device login that the user has not approved yet, it instead returns a reply with login instructions or
// an approval-pending status.
func (c *Checker) Ask(ctx context.Context, ask *wire.TicketAsk, trusted []Trust) (all []wire.Claim, wait *wire.TicketReply, err error) {
	ctx = oidc.ClientContext(ctx, c.client)
	switch {
	case len(trusted) == 0:
		return nil, nil, errors.New("no issuer is trusted for this name: see zeph auth trust")
	case ask.Token != "":
		all, err = retry(ctx, issuerPause, func() ([]wire.Claim, error) { return c.check(ctx, ask.Token, trusted) })
	case ask.Device != "":
		all, wait, err = c.poll(ctx, ask.Device, trusted)
	default:
		wait, err = retry(ctx, issuerPause, func() (*wire.TicketReply, error) { return c.begin(ctx, trusted) })
	}
	var issuer *IssuerError
	if errors.As(err, &issuer) {
		err = issuer // strip the error prefixes that libraries added when wrapping it
	}
	return all, wait, err
}

// check returns a token's claims if one of the trusted issuers signed it for the right audience.
func (c *Checker) check(ctx context.Context, token string, trusted []Trust) ([]wire.Claim, error) {
	token = strings.TrimSpace(token)
	unproven, err := read(token)
	if err != nil {
		return nil, fmt.Errorf("token: %w", err)
	}
	from, err := c.find(unproven, trusted)
	if err != nil {
		return nil, fmt.Errorf("token: %w", err)
	}
	set, err := c.keysOf(ctx, from.Issuer)
	if err != nil {
		return nil, err
	}
	proven, err := oidc.NewVerifier(from.Issuer, set, &oidc.Config{ClientID: from.Audience, SupportedSigningAlgs: algorithms, Now: c.now}).Verify(ctx, token)
	var issuer *IssuerError
	var ended *oidc.TokenExpiredError
	switch {
	case errors.As(set.err, &issuer):
		return nil, issuer
	case errors.As(set.err, new(unknownKeyError)):
		return nil, fmt.Errorf("token: %w", set.err)
	case errors.As(err, &ended):
		return nil, fmt.Errorf("token: it expired at %s: get a new one", ended.Expiry.UTC().Format(time.RFC3339))
	case err != nil:
		return nil, fmt.Errorf("token: %w", clip(err))
	}
	var payload json.RawMessage
	if err := proven.Claims(&payload); err != nil {
		return nil, fmt.Errorf("token: %w", err)
	}
	all, err := parseClaims(payload)
	if err != nil {
		return nil, fmt.Errorf("token: %w", err)
	}
	if err := c.validate(all, from); err != nil {
		return nil, fmt.Errorf("token: %w", err)
	}
	return all, nil
}

// read returns a token's claims without verifying its signature, in order to find the issuer that can verify it.
func read(token string) (claims, error) {
	if len(token) > maxToken {
		return nil, fmt.Errorf("it has %d bytes, and at most %d are allowed", len(token), maxToken)
	}
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return nil, errors.New("expected an ID token, which has three dot-separated parts")
	}
	header, err := headerOf(token)
	if err != nil {
		return nil, err
	}
	if header.Type != "" && !strings.EqualFold(header.Type, "JWT") {
		return nil, fmt.Errorf("expected an ID token, not one of type %.40q", header.Type)
	}
	text, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil {
		return nil, errors.New("its second part is not base64")
	}
	return parseClaims(text)
}

// tokenHeader is the first part of a token.
type tokenHeader struct {
	Type  string `json:"typ"`
	KeyID string `json:"kid"`
}

func headerOf(token string) (h tokenHeader, err error) {
	first, _, _ := strings.Cut(token, ".")
	text, err := base64.RawURLEncoding.DecodeString(first)
	if err != nil || json.Unmarshal(text, &h) != nil {
		return h, errors.New("its first part is not base64-encoded JSON")
	}
	return h, nil
}

// find returns the Trust that matches a token's issuer and audience.
func (c *Checker) find(all claims, trusted []Trust) (Trust, error) {
	issuer, audience := all.one("iss"), all.get("aud")
	namesParty := c.anyParty && all.one("azp") != ""
	acceptable := len(audience) == 1 || namesParty
	known := false
	for _, t := range trusted {
		if t.Issuer != "" && t.Issuer == issuer {
			known = true
			if !slices.Contains(audience, t.Audience) {
				continue
			}
			if !acceptable {
				return Trust{}, fmt.Errorf("it has several audiences, %.200q, so both the token and the trust rule need the claim azp, "+
					"which names the client that it was issued to", strings.Join(audience, ", "))
			}
			return t, nil
		}
	}
	if !known {
		return Trust{}, fmt.Errorf("its issuer, %.200q, is not trusted for this name", issuer)
	}
	return Trust{}, fmt.Errorf("it was issued for %.200q, which is not the trusted audience", strings.Join(audience, ", "))
}

// validate performs the token checks that the OIDC library omits.
func (c *Checker) validate(all claims, from Trust) error {
	issued, ok := all.seconds("iat")
	end, ok2 := all.seconds("exp")
	party := all.get("azp")
	partyAccepted := len(party) == 1 && (party[0] == from.Audience || c.anyParty)
	switch t, err := c.find(all, []Trust{from}); {
	case err != nil || t != from:
		return err
	case all.one("sub") == "":
		return errors.New("it names no subject (sub)")
	case len(party) > 0 && !partyAccepted:
		return fmt.Errorf("it was issued to another client, %.200q", strings.Join(party, ", "))
	case !ok || !ok2:
		return errors.New("it does not say when it was issued (iat) and when it expires (exp)")
	case time.Unix(issued, 0).After(c.now().Add(maxAhead)):
		return fmt.Errorf("it was issued in the future, at %s: compare the clocks of the monitor and the issuer", time.Unix(issued, 0).UTC().Format(time.RFC3339))
	case end-issued > int64(maxValid/time.Second):
		return fmt.Errorf("it is valid for %d hours, and at most %d are allowed", (end-issued)/3600, int(maxValid.Hours()))
	}
	return nil
}

// clip truncates a library error, which may quote an issuer's response.
func clip(err error) error {
	const most = 300
	var issuer *IssuerError
	if text := err.Error(); len(text) > most && !errors.As(err, &issuer) {
		return errors.New(strings.ToValidUTF8(text[:most], "") + "…")
	}
	return err
}
