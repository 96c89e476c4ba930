package login

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/test/bubble"
)

func TestInvalidTokensAreRejected(t *testing.T) {
	t.Parallel()
	f, other := newFakeIssuer(t, ownKey()), newFakeIssuer(t, otherKey())
	c := newLocalChecker(t, f, time.Now)
	now := time.Now().Unix()
	good := f.token(nil)
	if _, err := checkToken(t, c, f, good); err != nil {
		t.Fatalf("a good token: %v", err)
	}
	if _, err := checkToken(t, c, f, f.sign("ES256", `{"alg":"ES256","kid":"2"}`, f.payload(nil))); err != nil {
		t.Fatalf("a good token by ES256: %v", err)
	}
	head, rest, _ := strings.Cut(good, ".")
	body, signature, _ := strings.Cut(rest, ".")
	for name, test := range map[string]struct{ token, want string }{
		"not signed":                   {f.sign("", `{"alg":"none"}`, f.payload(nil)), "unexpected signature algorithm"},
		"not signed, other case":       {f.sign("", `{"alg":"nOnE"}`, f.payload(nil)), "unexpected signature algorithm"},
		"signed with the public key":   {f.sign("HS256", `{"alg":"HS256","kid":"1"}`, f.payload(nil)), "unexpected signature algorithm"},
		"RS256 with an EC key":         {f.sign("RS256", `{"alg":"RS256","kid":"2"}`, f.payload(nil)), "verify"},
		"another issuer's key":         {other.sign("RS256", `{"alg":"RS256","kid":"1"}`, f.payload(nil)), "verify"},
		"key in the header":            {other.sign("RS256", `{"alg":"RS256","jwk":{"kty":"RSA","n":"`+text64(other.rsa.N.Bytes())+`","e":"AQAB"}}`, f.payload(nil)), "verify"},
		"claims of another token":      {head + "." + text64([]byte(f.payload(map[string]any{"sub": "bob"}))) + "." + signature, "verify"},
		"signature missing":            {head + "." + body + ".", "verify"},
		"signature cut":                {good[:len(good)-4], "verify"},
		"another issuer":               {other.token(nil), "is not trusted for this name"},
		"issuer with a slash":          {f.token(map[string]any{"iss": f.URL + "/"}), "is not trusted for this name"},
		"no issuer":                    {f.token(map[string]any{"iss": nil}), "is not trusted for this name"},
		"another audience":             {f.token(map[string]any{"aud": "other"}), "not the trusted audience"},
		"no audience":                  {f.token(map[string]any{"aud": nil}), "not the trusted audience"},
		"several audiences":            {f.token(map[string]any{"aud": []string{"zeph", "other"}}), "the trust rule need the claim azp"},
		"issued to another client":     {f.token(map[string]any{"azp": "other"}), "issued to another client"},
		"over":                         {f.token(map[string]any{"iat": now - 700, "exp": now - 100}), "it expired at"},
		"from the future":              {f.token(map[string]any{"iat": now + 120, "exp": now + 600}), "issued in the future"},
		"not valid yet":                {f.token(map[string]any{"nbf": now + 3600}), "not before"},
		"valid for days":               {f.token(map[string]any{"exp": now + 90000}), "at most 24 are allowed"},
		"valid for ever":               {f.token(map[string]any{"exp": 1e300}), "token: "},
		"without an end":               {f.token(map[string]any{"exp": nil}), "it expired at"},
		"without the time of issue":    {f.token(map[string]any{"iat": nil}), "when it was issued"},
		"no subject":                   {f.token(map[string]any{"sub": nil}), "no subject"},
		"empty subject":                {f.token(map[string]any{"sub": ""}), "no subject"},
		"subject that is a number":     {f.token(map[string]any{"sub": 7}), "token: "},
		"access token":                 {f.sign("RS256", `{"alg":"RS256","kid":"1","typ":"at+jwt"}`, f.payload(nil)), `not one of type "at+jwt"`},
		"access token, long type":      {f.sign("RS256", `{"alg":"RS256","kid":"1","typ":"application/at+JWT"}`, f.payload(nil)), "not one of type"},
		"token of a logout":            {f.sign("RS256", `{"alg":"RS256","kid":"1","typ":"logout+jwt"}`, f.payload(nil)), "not one of type"},
		"unknown header that must be":  {f.sign("RS256", `{"alg":"RS256","kid":"1","crit":["exp"],"exp":1}`, f.payload(nil)), "token: "},
		"an opaque one":                {"0a1b2c3d", "expected an ID token"},
		"encrypted, in five parts":     {"a.b.c.d.e", "expected an ID token"},
		"not base64":                   {"$.$.$", "not base64"},
		"header not JSON":              {text64([]byte("x")) + "." + body + "." + signature, "not base64-encoded JSON"},
		"claims not JSON":              {f.sign("RS256", `{"alg":"RS256","kid":"1"}`, `[]`), "in a JSON object"},
		"more after the claims":        {f.sign("RS256", `{"alg":"RS256","kid":"1"}`, f.payload(nil)+f.payload(nil)), "expected claims in JSON"},
		"longer than a token ought be": {f.token(map[string]any{"x": strings.Repeat("x", 16<<10)}), "at most 16384 are allowed"},
	} {
		got, err := checkToken(t, c, f, test.token)
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v, %v; want an error with %q", name, got, err, test.want)
		} else if len(err.Error()) > 500 || strings.ContainsAny(err.Error(), "\n\r") {
			t.Errorf("%s: an error that is not one short line: %q", name, err)
		}
	}
}

func TestDuplicateAndUnusualClaims(t *testing.T) {
	t.Parallel()
	f := newFakeIssuer(t, ownKey())
	c := newLocalChecker(t, f, time.Now)
	header := `{"alg":"RS256","kid":"1"}`
	end := strings.TrimPrefix(f.payload(nil), "{")
	for name, payload := range map[string]string{
		"two subjects":                     `{"sub":"admin",` + end,
		"two subjects, one in upper case":  `{"SUB":"admin",` + end,
		"two subjects, one with a long s":  `{"ſub":"admin",` + end,
		"two subjects, one with an escape": `{"\u0073ub":"admin",` + end,
		"two lists of groups":              `{"groups":["admins"],` + end,
	} {
		if got, err := checkToken(t, c, f, f.sign("RS256", header, payload)); err == nil || !strings.Contains(err.Error(), "occurs twice") {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
	many := slices.Repeat([]string{"a"}, 2000)
	for name, test := range map[string]struct {
		groups any
		want   []string
	}{
		"a text":            {"app-writers", []string{"app-writers"}},
		"a number":          {7, []string{"7"}},
		"a large number":    {uint64(1<<63 + 1), []string{"9223372036854775809"}},
		"a truth value":     {true, []string{"true"}},
		"null":              {nil, nil},
		"an object":         {map[string]any{"app-writers": true}, nil},
		"an empty list":     {[]string{}, nil},
		"a mixed list":      {[]any{"a", 1, nil, []string{"b"}, map[string]any{"c": "d"}}, []string{"a", "1"}},
		"thousands of them": {many, many},
	} {
		got, err := checkToken(t, c, f, f.token(map[string]any{"groups": test.groups}))
		if err != nil || !slices.Equal(got.get("groups"), test.want) {
			t.Errorf("groups with %s: %.200v, %v; want %.200v", name, got.get("groups"), err, test.want)
		}
	}
	if _, err := checkToken(t, c, f, f.token(map[string]any{"groups": slices.Repeat([]string{"a"}, 10_000)})); err == nil || !strings.Contains(err.Error(), "are allowed") {
		t.Errorf("10,000 groups: %v", err)
	}
}

func TestMisbehavingIssuerFailsLogin(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		serve http.HandlerFunc
		want  string
	}{
		"an error":            {func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "oops", http.StatusInternalServerError) }, `it responded with "500 Internal Server Error"`},
		"HTML":                {func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<!doctype html><title>Welcome</title>") }, `expected JSON, not "text/html; charset=utf-8"`},
		"2 MiB":               {func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, "%q", strings.Repeat("x", 2<<20)) }, "larger than 1 MiB"},
		"a redirect":          {func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/elsewhere", http.StatusFound) }, `it responded with "302 Found"`},
		"a closed connection": {func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, "EOF"},
		"no JSON object":      {func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "[]") }, "issuer "},
		"another's name":      {func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"issuer":"https://example.com"}`) }, "did not match"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFakeIssuer(t, ownKey())
			c := newLocalChecker(t, f, time.Now)
			advance := stopCacheClock(c)
			f.serve.Store(&test.serve)
			var wg sync.WaitGroup
			token := f.token(nil)
			for range 100 { // 100 concurrent checks are enough; more would only slow the test down
				wg.Go(func() {
					if _, err := checkToken(t, c, f, token); err == nil || !strings.Contains(err.Error(), test.want) || len(err.Error()) > 500 {
						t.Errorf("%v; want an error with %q", err, test.want)
					}
				})
			}
			wg.Wait()
			if n := f.asked.Load(); n != 1 {
				t.Errorf("the issuer was asked %d times within a second", n)
			}
			f.serve.Store(nil)
			advance(keepTime) // a response that is valid JSON is cached for that long
			if _, err := checkToken(t, c, f, token); err != nil {
				t.Errorf("a minute later, when the issuer is well again: %v", err)
			}
		})
	}
}

// TestBadTokensDoNotFloodIssuer checks that a flood of tokens signed with unknown keys causes only one request to the
// issuer every few seconds.
func TestBadTokensDoNotFloodIssuer(t *testing.T) {
	t.Parallel()
	f, other := newFakeIssuer(t, ownKey()), newFakeIssuer(t, otherKey())
	c := newLocalChecker(t, f, time.Now)
	advance := stopCacheClock(c)
	for i := range 1000 {
		token := other.sign("ES256", fmt.Sprintf(`{"alg":"ES256","kid":"k%d"}`, i), f.payload(nil))
		if _, err := checkToken(t, c, f, token); err == nil || !strings.Contains(err.Error(), "which its issuer does not publish") {
			t.Fatalf("a token of another key: %v", err)
		}
		advance(4 * recentTime / 1000)
	}
	if n := f.asked.Load(); n != 2+4 {
		t.Errorf("the issuer was asked %d times; want 6: for its description and its keys, and four times for new keys", n)
	}
}

// TestNewKey checks that a token is accepted as soon as its key is published, and that the cached keys outlast a failed
// attempt to fetch newer ones.
func TestNewKey(t *testing.T) {
	t.Parallel()
	signer := &fakeIssuer{Server: &httptest.Server{URL: scriptedURL}, rsa: ownKey()}
	next := &fakeIssuer{Server: signer.Server, rsa: otherKey()}
	bubble.Test(t, func(t *testing.T) {
		issuer := &scriptedIssuer{signer: signer, script: map[string][]string{}}
		c := newChecker(issuer, time.Now, answerTime)
		mustAccept := func(from *fakeIssuer, when string) {
			t.Helper()
			if _, err := checkToken(t, c, from, from.token(nil)); err != nil {
				t.Errorf("%s: %v", when, err)
			}
		}
		mustAccept(signer, "at first")
		issuer.signer = next
		mustAccept(next, "after the key has changed")

		time.Sleep(recentTime)
		issuer.script["/keys"] = slices.Repeat([]string{"500"}, 100)
		if _, err := checkToken(t, c, next, next.token(nil)); !errors.As(err, new(*IssuerError)) {
			t.Errorf("during an outage, a key that is not cached: %v", err)
		}
		mustAccept(signer, "during an outage")
	})
}

// slow is an http.RoundTripper that responds after the given delay.
type slow time.Duration

func (s slow) RoundTrip(r *http.Request) (*http.Response, error) {
	select {
	case <-time.After(time.Duration(s)):
		return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: io.NopCloser(strings.NewReader("{}"))}, nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

// TestIssuerRequestsAreBounded checks that a request to an issuer times out after five seconds, and that at most eight
// run concurrently.
func TestIssuerRequestsAreBounded(t *testing.T) {
	t.Parallel()
	const address = "https://issuer.test/" // nothing is sent: slow fakes the response
	bubble.Test(t, func(t *testing.T) {
		began := time.Now()
		silent := &http.Client{Transport: newTransport(slow(time.Hour), time.Now, answerTime)}
		if _, err := silent.Get(address); err == nil || !strings.Contains(err.Error(), "no answer within 5s") || time.Since(began) != 5*time.Second {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
	})
	bubble.Test(t, func(t *testing.T) {
		began := time.Now()
		c := &http.Client{Transport: newTransport(slow(2*time.Second), time.Now, answerTime)}
		var wg sync.WaitGroup
		var served, refused atomic.Int64
		for range 3 * atOnce {
			wg.Go(func() {
				if _, err := c.Post(address, "", nil); err == nil {
					served.Add(1)
				} else {
					refused.Add(1)
				}
			})
		}
		wg.Wait()
		if served.Load() != 2*atOnce || refused.Load() != atOnce || time.Since(began) != 5*time.Second {
			t.Errorf("served %d, refused %d, after %v", served.Load(), refused.Load(), time.Since(began))
		}
	})
}

func TestAddressesOfIssuers(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		"https://example.okta.com/oauth2/default": true, "http://localhost:8080/x": true, "http://127.0.0.1:1": true, "http://[::1]:1": true,
		"http://example.com": false, "http://localhost.example.com": false, "http://10.0.0.1": false, "file:///etc/passwd": false, "/keys": false, "": false, "https:///keys": false,
	} {
		u, err := url.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		if got := checkAddress(u) == nil; got != want {
			t.Errorf("%q: allowed %v, want %v", text, got, want)
		}
	}
}

// FuzzClaims checks that the claims parser accepts what encoding/json accepts, except for duplicate claims, and that it
// finds the same values.
func FuzzClaims(f *testing.F) {
	f.Add([]byte(`{"sub":"alice","groups":["a",1,true,null,["b"],{"c":"d"}],"exp":1.5e9}`))
	f.Add([]byte(`{"sub":"a","SUB":"b"}`))
	f.Add([]byte(`{"a":{"b":[{}]}} x`))
	f.Add([]byte(`{"a":"\ud800"}`))
	f.Fuzz(func(t *testing.T, payload []byte) {
		got, err := parseClaims(payload)
		var want map[string]any
		wrong := json.Unmarshal(payload, &want)
		if err != nil {
			if wrong == nil && want != nil && !strings.Contains(err.Error(), "occurs twice") {
				t.Fatalf("%q: %v", payload, err)
			}
			return
		}
		if wrong != nil {
			t.Fatalf("%q: accepted, but %v", payload, wrong)
		}
		for _, c := range got {
			v, ok := want[c.Name]
			if text, is := v.(string); !ok || len(c.Values) == 0 || is && !slices.Equal(c.Values, []string{text}) {
				t.Errorf("%q: %+v, want %v", payload, c, v)
			}
		}
		for name, v := range want {
			if text, is := v.(string); is && (len(got.get(name)) != 1 || got.one(name) != text) {
				t.Errorf("%q: claim %q is missing", payload, name)
			}
		}
	})
}

func TestAnyParty(t *testing.T) {
	t.Parallel()
	f := newFakeIssuer(t, ownKey())
	c := newLocalChecker(t, f, time.Now).AnyParty()
	for _, test := range []struct {
		claims map[string]any
		ok     bool
	}{
		{map[string]any{"azp": "ci"}, true},
		{map[string]any{"azp": "ci", "aud": []string{"account", "zeph"}}, true},
		{map[string]any{"aud": []string{"account", "zeph"}}, false},
		{map[string]any{"azp": "zeph", "aud": "other"}, false},
		{map[string]any{"azp": []string{"ci", "zeph"}}, false},
	} {
		if _, err := checkToken(t, c, f, f.token(test.claims)); (err == nil) != test.ok {
			t.Errorf("%v: %v, want accepted: %v", test.claims, err, test.ok)
		}
	}
}

// TestVerifiedFlags checks that email_verified is parsed as true or false regardless of its JSON type. The flag must
// never be dropped, because an email claim without the flag may be accepted.
func TestVerifiedFlags(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]string{
		`true`: "true", `"true"`: "true", `false`: "false", `"false"`: "false", `null`: "false", `[]`: "false", `{}`: "false",
	} {
		got, err := parseClaims([]byte(`{"email_verified":` + value + `}`))
		if err != nil || got.one("email_verified") != want {
			t.Errorf("%s: %v, %v; want %s", value, got, err, want)
		}
	}
}
