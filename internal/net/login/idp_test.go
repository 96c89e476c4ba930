package login

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/test/idp"
	"zeph/pkg/wire"
)

// TestProvider checks logins against a running identity provider, whose tokens follow the formats that Okta and AWS
// document.
func TestProvider(t *testing.T) {
	t.Parallel()
	p := idp.Start(t)
	okta, aws := Trust{p.Okta.URL, p.Okta.Audience}, Trust{p.AWS.URL, p.AWS.Audience}
	both := []Trust{aws, okta}
	c := newChecker(http.DefaultTransport, time.Now, patient)
	ask := func(t *testing.T, ask *wire.TicketAsk) (claims, *wire.TicketReply) {
		t.Helper()
		all, wait, err := c.Ask(t.Context(), ask, both)
		if err != nil {
			t.Fatal(err)
		}
		return all, wait
	}

	t.Run("token of a person", func(t *testing.T) {
		got, _ := ask(t, &wire.TicketAsk{Token: p.OktaToken("alice") + "\n"})
		if got.one("sub") != "00u1alice" || got.one("email") != "alice@example.com" || !slices.Equal(got.get("groups"), []string{"Everyone", "app-writers"}) {
			t.Errorf("claims %v", got)
		}
	})
	t.Run("token of a role", func(t *testing.T) {
		got, _ := ask(t, &wire.TicketAsk{Token: p.AWSToken("backup", "zeph")})
		if got.one("sub") != "arn:aws:iam::123456789012:role/backup" || got.one("iss") != p.AWS.URL {
			t.Errorf("claims %v", got)
		}
	})
	t.Run("token for another audience", func(t *testing.T) {
		_, _, err := c.Ask(t.Context(), &wire.TicketAsk{Token: p.AWSToken("backup", "other")}, both)
		if err == nil || !strings.Contains(err.Error(), "which is not the trusted audience") {
			t.Error(err)
		}
	})
	t.Run("login on another device", func(t *testing.T) {
		_, wait := ask(t, &wire.TicketAsk{Begin: true})
		if wait == nil || wait.Every != 1000 || !strings.HasSuffix(wait.URL, "/activate?user_code="+wait.Code) {
			t.Fatalf("%+v", wait)
		}
		if resp, err := http.Get(wait.URL); err != nil || resp.StatusCode != http.StatusOK {
			t.Errorf("the page for the person: %v, %v", resp, err)
		}
		if early, again := ask(t, &wire.TicketAsk{Device: wait.Device}); early != nil || again.Device != wait.Device {
			t.Errorf("before the person has agreed: %v, %+v", early, again)
		}
		p.Agree(wait.Code, "bob")
		if got, _ := ask(t, &wire.TicketAsk{Device: wait.Device}); got.one("sub") != "00u2bob" || got.one("preferred_username") != "bob@example.com" || got.one("groups") != "Everyone" {
			t.Errorf("claims %v", got)
		}
	})
	t.Run("declined on another device", func(t *testing.T) {
		_, wait := ask(t, &wire.TicketAsk{Begin: true})
		p.Decline(wait.Code, "bob")
		if _, _, err := c.Ask(t.Context(), &wire.TicketAsk{Device: wait.Device}, both); err == nil || !strings.Contains(err.Error(), "declined") {
			t.Error(err)
		}
	})
	t.Run("no login on another device", func(t *testing.T) {
		_, _, err := c.Ask(t.Context(), &wire.TicketAsk{Begin: true}, []Trust{aws})
		if err == nil || !strings.Contains(err.Error(), "does not support device logins") {
			t.Error(err)
		}
	})
	t.Run("unknown client id", func(t *testing.T) {
		_, _, err := c.Ask(t.Context(), &wire.TicketAsk{Begin: true}, []Trust{{p.Okta.URL, "0oa9other"}})
		if err == nil || !strings.Contains(err.Error(), `client id "0oa9other": "invalid_client"`) {
			t.Error(err)
		}
	})
}
