package login

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

// scriptedIssuer is an in-memory token issuer. Each endpoint first returns its scripted responses, and then succeeds. A
// scripted response is an OAuth error code, an HTTP status with an optional Retry-After ("429 30"), or "hang".
type scriptedIssuer struct {
	signer   *fakeIssuer
	interval int
	script   map[string][]string // scripted responses, keyed by URL path
	polls    []time.Time
}

const (
	scriptedURL = "https://issuer.test"
	discovery   = "/.well-known/openid-configuration"
)

func (s *scriptedIssuer) RoundTrip(r *http.Request) (*http.Response, error) {
	path, w := r.URL.Path, httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/json")
	if path == "/token" {
		s.polls = append(s.polls, time.Now())
	}
	if len(s.script[path]) == 0 {
		s.succeed(w, path)
		return w.Result(), nil
	}
	step, after, _ := strings.Cut(s.script[path][0], " ")
	s.script[path] = s.script[path][1:]
	if step == "hang" {
		<-r.Context().Done()
		return nil, errors.New("timeout")
	}
	if code, err := strconv.Atoi(step); err == nil {
		w.Header().Set("Retry-After", after)
		http.Error(w, "<html>", code)
	} else {
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprintf(w, `{"error":%q}`, step)
	}
	return w.Result(), nil
}

func (s *scriptedIssuer) succeed(w http.ResponseWriter, path string) {
	switch path {
	case discovery:
		fmt.Fprintf(w, `{"issuer":"%[1]s","jwks_uri":"%[1]s/keys","token_endpoint":"%[1]s/token",
			"device_authorization_endpoint":"%[1]s/device"}`, scriptedURL)
	case "/keys":
		fmt.Fprintf(w, `{"keys":[{"kty":"RSA","kid":"1","n":%q,"e":"AQAB"}]}`, text64(s.signer.rsa.N.Bytes()))
	case "/device":
		fmt.Fprintf(w, `{"device_code":"d","user_code":"u","verification_uri":%q,"interval":%d}`, scriptedURL, s.interval)
	case "/token":
		fmt.Fprintf(w, `{"access_token":"a","id_token":%q}`, s.signer.token(nil))
	}
}

func TestDevicePolling(t *testing.T) {
	t.Parallel()
	const pending = "authorization_pending"
	token := func(steps ...string) map[string][]string { return map[string][]string{"/token": steps} }
	for name, test := range map[string]struct {
		interval int
		script   map[string][]string
		gaps     []int  // seconds before each poll
		err      string // expected error; empty if the login must succeed
	}{
		"default interval":  {0, token(pending), []int{5, 5}, ""},
		"short interval":    {2, token(pending, pending), []int{2, 2, 2}, ""},
		"long interval":     {90, token(pending), []int{90, 90}, ""},
		"slow_down adds up": {8, token("slow_down", pending, "slow_down", pending), []int{8, 13, 13, 18, 18}, ""},
		"429":               {1, token("429", "429 30", pending), []int{1, 6, 30, 11}, ""},
		"server errors":     {2, token("503", "500", pending, "503 20"), []int{2, 4, 8, 2, 20}, ""},
		"unavailable":       {2, token("temporarily_unavailable"), []int{2, 4}, ""},
		"timeout":           {2, token("hang"), []int{2, 5 + 4}, ""},
		"outage":            {5, token(slices.Repeat([]string{"503"}, 20)...), []int{5, 10, 20, 40, 60, 60, 60, 60, 60}, "503"},
		"expired":           {1, token("503", "expired_token"), []int{1, 2}, "in time"},
		"other errors":      {1, token("invalid_grant"), []int{1}, "invalid_grant"},
		"every endpoint busy": {
			1, map[string][]string{discovery: {"503"}, "/device": {"429 2"}, "/keys": {"503", "429"}}, []int{1 + 2 + 6}, "",
		},
		// The code works only once, so it is not used until the keys have arrived.
		"keys fail once":     {1, map[string][]string{"/keys": {"500"}}, []int{1 + 2}, ""},
		"keys fail for long": {1, map[string][]string{"/keys": {"500", "hang", "500", "404"}}, []int{1 + 2 + 5 + 4 + 8 + 16}, ""},
		"discovery fails":    {1, map[string][]string{discovery: {"500"}}, []int{1}, ""},
		"busy for too long":  {1, map[string][]string{"/device": {"429 120"}}, nil, "try again in 2m0s"},
	} {
		t.Run(name, func(t *testing.T) {
			signer := &fakeIssuer{Server: &httptest.Server{URL: scriptedURL}, rsa: ownKey()}
			bubble.Test(t, func(t *testing.T) {
				issuer := &scriptedIssuer{signer: signer, interval: test.interval, script: test.script}
				c := newChecker(issuer, time.Now, answerTime)
				got, wait, err := c.Ask(t.Context(), &wire.TicketAsk{Begin: true}, signer.trust())
				last := time.Now()
				for wait != nil {
					time.Sleep(time.Duration(wait.Every) * time.Millisecond)
					got, wait, err = c.Ask(t.Context(), &wire.TicketAsk{Device: wait.Device}, signer.trust())
				}
				if test.err == "" && claims(got).one("sub") != "alice" || !strings.Contains(fmt.Sprint(err), test.err) {
					t.Errorf("claims %v, error %v; want error %q", got, err, test.err)
				}
				var gaps []int
				for _, at := range issuer.polls {
					gaps, last = append(gaps, int(at.Sub(last)/time.Second)), at
				}
				if !slices.Equal(gaps, test.gaps) {
					t.Errorf("polled after %v seconds, want %v", gaps, test.gaps)
				}
			})
		})
	}
}
