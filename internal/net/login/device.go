package login

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"zeph/pkg/wire"
)

// scopes lists the OAuth scopes that a device login requests, if the issuer supports them.
var scopes = []string{oidc.ScopeOpenID, oidc.ScopeProfile, oidc.ScopeEmail, "groups"}

// Polling follows RFC 8628, section 3.5.
const (
	pollTime    = 5 * time.Second // default polling interval, and the increase after a slow_down response
	maxInterval = time.Hour       // cap on any polling interval received from an issuer or client
	maxBackoff  = time.Minute     // maximum polling interval when backing off after failures
	// maxFailures is the number of consecutive failed polls after which the login fails. With backoff, that many polls
	// take several minutes.
	maxFailures = 8
)

// deviceLogin is the state of a device login. Monitors do not store it: the client sends it back with each poll, so any
// monitor can continue the login.
type deviceLogin struct {
	from     Trust
	code     string        // the issuer's device code
	interval time.Duration // between polls
	failures int           // consecutive polls that the issuer has not replied to
}

// reply builds a response that tells the client when to poll again: after the polling interval, with backoff applied,
// or after delay, whichever is longer.
func (d deviceLogin) reply(delay time.Duration) *wire.TicketReply {
	state := url.Values{
		"iss": {d.from.Issuer}, "aud": {d.from.Audience}, "code": {d.code},
		"every": {d.interval.String()}, "failures": {strconv.Itoa(d.failures)},
	}
	every := min(max(d.interval, min(d.interval<<d.failures, maxBackoff), delay), maxInterval)
	return &wire.TicketReply{Device: state.Encode(), Every: wire.Millis(every.Milliseconds())}
}

// parseDevice parses the device login state that deviceLogin.reply encoded and the client sent back.
func parseDevice(text string) (deviceLogin, error) {
	v, err := url.ParseQuery(text)
	interval, badInterval := time.ParseDuration(v.Get("every"))
	failures, badCount := strconv.ParseUint(v.Get("failures"), 10, 8)
	d := deviceLogin{
		from: Trust{v.Get("iss"), v.Get("aud")}, code: v.Get("code"),
		interval: min(max(interval, time.Second), maxInterval), failures: min(int(failures), maxFailures),
	}
	return d, errors.Join(err, badInterval, badCount)
}

// begin starts a device login at the first trusted issuer that supports it.
func (c *Checker) begin(ctx context.Context, trusted []Trust) (*wire.TicketReply, error) {
	var errs []error
	for _, t := range trusted {
		config, err := configOf(ctx, t)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		d, err := config.DeviceAuth(ctx)
		if err != nil {
			errs = append(errs, refused(t, err))
			continue
		}
		page, err := url.Parse(cmp.Or(d.VerificationURIComplete, d.VerificationURI))
		if err != nil || checkAddress(page) != nil || d.DeviceCode == "" || d.UserCode == "" {
			errs = append(errs, fmt.Errorf("issuer %s: its response to the device login request is incomplete", t.Issuer))
			continue
		}
		login := deviceLogin{from: t, code: d.DeviceCode, interval: pollTime}
		if d.Interval > 0 {
			login.interval = seconds(d.Interval)
		}
		reply := login.reply(0)
		reply.URL, reply.Code = page.String(), d.UserCode
		return reply, nil
	}
	return nil, errors.Join(errs...)
}

// poll asks the issuer whether the user has approved the login. If so, it returns the claims of the user's token.
func (c *Checker) poll(ctx context.Context, text string, trusted []Trust) ([]wire.Claim, *wire.TicketReply, error) {
	d, err := parseDevice(text)
	if err != nil || !slices.Contains(trusted, d.from) {
		return nil, nil, errors.New("this login was not started here, or its issuer is no longer trusted: start again")
	}
	token, err := c.exchange(ctx, d)
	if err != nil {
		wait, err := d.next(err)
		return nil, wait, err
	}
	proof, _ := token.Extra("id_token").(string)
	if proof == "" {
		return nil, nil, fmt.Errorf("issuer %s: it sent no ID token", d.from.Issuer)
	}
	// Retry the verification here, because the device code has been consumed and a later poll could not fetch the token
	// again.
	pause := func(err error) time.Duration {
		if errors.As(err, new(unknownKeyError)) {
			return recentTime
		}
		return issuerPause(err)
	}
	all, err := retry(ctx, pause, func() ([]wire.Claim, error) { return c.check(ctx, proof, []Trust{d.from}) })
	return all, nil, err
}

// exchange makes a single request to the issuer for the user's token. That uses up the device code, so it first fetches
// the keys that the token will be verified with. While they are unavailable, the client keeps polling.
func (c *Checker) exchange(ctx context.Context, d deviceLogin) (*oauth2.Token, error) {
	set, err := c.keysOf(ctx, d.from.Issuer)
	if err != nil {
		return nil, err
	}
	if _, err := set.ids(ctx); err != nil {
		return nil, err
	}
	config, err := configOf(ctx, d.from)
	if err != nil {
		return nil, err
	}
	return config.Exchange(ctx, "",
		oauth2.SetAuthURLParam("grant_type", "urn:ietf:params:oauth:grant-type:device_code"),
		oauth2.SetAuthURLParam("device_code", d.code))
}

// next handles a poll that failed with err. It returns a reply saying when to poll again, or an error if the login
// cannot continue.
func (d deviceLogin) next(err error) (*wire.TicketReply, error) {
	var code string
	if answer, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		code = answer.ErrorCode
	}
	var delay time.Duration
	if busy, ok := errors.AsType[*busyError](err); ok {
		delay = busy.wait
		if busy.code == http.StatusTooManyRequests {
			code = "slow_down" // some issuers send slow_down with HTTP status 429
		}
	}
	switch {
	case code == "authorization_pending":
		d.failures = 0
	case code == "slow_down":
		d.failures, d.interval = 0, d.interval+pollTime
	case code == "access_denied":
		return nil, errors.New("the login was declined on the other device")
	case code == "expired_token":
		return nil, errors.New("the login was not approved on the other device in time: start again")
	case d.failures < maxFailures && (code == "temporarily_unavailable" || errors.As(err, new(*IssuerError))):
		d.failures++
	default:
		return nil, refused(d.from, err)
	}
	return d.reply(delay), nil
}

// configOf returns the OAuth configuration for a device login at an issuer.
func configOf(ctx context.Context, t Trust) (*oauth2.Config, error) {
	provider, err := oidc.NewProvider(ctx, t.Issuer)
	if err != nil {
		return nil, fmt.Errorf("issuer %s: %w", t.Issuer, clip(err))
	}
	var offer struct {
		Scopes []string `json:"scopes_supported"`
	}
	if err := provider.Claims(&offer); err != nil {
		return nil, fmt.Errorf("issuer %s: %w", t.Issuer, clip(err))
	}
	config := &oauth2.Config{ClientID: t.Audience, Endpoint: provider.Endpoint()}
	config.Endpoint.AuthStyle = oauth2.AuthStyleInParams // a public client, with an id but no secret
	for _, s := range scopes {
		if s == oidc.ScopeOpenID || slices.Contains(offer.Scopes, s) {
			config.Scopes = append(config.Scopes, s)
		}
	}
	if config.Endpoint.DeviceAuthURL == "" {
		return nil, fmt.Errorf("issuer %s: it does not support device logins; send a token", t.Issuer)
	}
	return config, nil
}

// refused builds the error for a request that an issuer rejected.
func refused(t Trust, err error) error {
	var answer *oauth2.RetrieveError
	if errors.As(err, &answer) {
		return fmt.Errorf("issuer %s rejected the login for client id %.80q: %.40q, %.200q", t.Issuer, t.Audience, answer.ErrorCode, answer.ErrorDescription)
	}
	return fmt.Errorf("issuer %s: %w", t.Issuer, clip(err))
}
