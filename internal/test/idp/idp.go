// Package idp starts the identity provider in test/idp for a test. It issues tokens like those from Okta and AWS.
package idp

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
)

// Provider is a running provider.
type Provider struct {
	Okta Issuer
	AWS  Issuer
	t    testing.TB
}

// Issuer is one of the provider's token servers.
type Issuer struct {
	URL      string
	Audience string // audience of the tokens that it issues
}

// Start builds and starts the provider, and stops it when the test ends.
func Start(t testing.TB) *Provider {
	t.Helper()
	testenv.Long(t, "compiles an identity provider")
	module, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(t.TempDir(), "idp")
	build := exec.Command("go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", program, ".")
	build.Dir = filepath.Join(filepath.Dir(strings.TrimSpace(string(module))), "test", "idp")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build test/idp: %v\n%s", err, out)
	}
	cmd := exec.Command(program, "-until-eof")
	cmd.Stderr = t.Output()
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		in.Close()
		cmd.Wait()
	})
	p := &Provider{t: t}
	lines := bufio.NewReader(out)
	for _, issuer := range []*Issuer{&p.Okta, &p.AWS} {
		if _, err := fmt.Fscanln(lines, new(string), &issuer.URL, &issuer.Audience); err != nil {
			t.Fatalf("output of test/idp: %v", err)
		}
	}
	return p
}

// OktaToken returns an Okta-style token for the given user, which must be alice or bob. Alice is in the group
// app-writers.
func (p *Provider) OktaToken(person string) string {
	p.t.Helper()
	return p.ask(p.Okta.at("/token"), url.Values{"user": {person}}, http.MethodGet)
}

// AWSToken returns a token for a role, as "aws sts get-web-identity-token" prints it.
func (p *Provider) AWSToken(role, audience string) string {
	p.t.Helper()
	return p.ask(p.AWS.at("/token"), url.Values{"role": {role}, "audience": {audience}}, http.MethodGet)
}

// Agree confirms a device login, as a user would in a browser.
func (p *Provider) Agree(code, person string) {
	p.t.Helper()
	p.ask(p.Okta.at("/activate"), url.Values{"user_code": {code}, "user": {person}}, http.MethodPost)
}

// Decline rejects a device login.
func (p *Provider) Decline(code, person string) {
	p.t.Helper()
	p.ask(p.Okta.at("/activate"), url.Values{"user_code": {code}, "user": {person}, "decline": {"yes"}}, http.MethodPost)
}

// at returns the URL of a path on the issuer's server.
func (i Issuer) at(path string) string {
	u, err := url.Parse(i.URL)
	if err != nil {
		panic(err)
	}
	return u.Scheme + "://" + u.Host + path
}

func (p *Provider) ask(address string, form url.Values, method string) string {
	p.t.Helper()
	req, err := http.NewRequestWithContext(p.t.Context(), method, address+"?"+form.Encode(), nil)
	if err != nil {
		p.t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		p.t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		p.t.Fatalf("%s %s: %s, %v: %s", method, address, resp.Status, err, body)
	}
	return strings.TrimSpace(string(body))
}
