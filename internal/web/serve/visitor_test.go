package serve_test

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"zeph/internal/net/auth"
	"zeph/internal/view"
	"zeph/internal/web/serve"
	"zeph/internal/web/ui"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/zephtest"
)

const (
	ownerToken  = "of-the-owner"
	linkCommand = "zeph serve link --name client.test"
)

// ownedConfig returns the configuration of a server that has the administrator's key.
func ownedConfig(c *zephtest.Cluster) serve.Config {
	return serve.Config{
		Act: serve.None, LinkCommand: linkCommand, Token: func() (string, error) { return ownerToken, nil },
		Connect: func(ctx context.Context) (*client.Client, error) {
			return client.Connect(ctx, client.Config{Cluster: c.File(), Transport: c.Transport()})
		},
	}
}

// asOwner sends a request as the owner's browser does.
func (s *site) asOwner(method, path, body string) (int, string) {
	s.t.Helper()
	return s.send(method, path, body, "Zeph-Token", ownerToken, "Origin", s.base)
}

// TestVisitor tries each route while the cluster's health names an object, and its audit log quotes a command.
func TestVisitor(t *testing.T) {
	t.Parallel()
	const name, audited = "payroll", "client.hidden"
	c := zephtest.Start(t, 1, 1, zephtest.Auth())
	pool := c.Pool("app")
	if _, err := pool.Put(t.Context(), name, strings.NewReader("salaries"), client.PutOptions{}); err != nil {
		t.Fatal(err)
	}
	var placed status.PGMap
	c.Command(&placed, "pg map", client.Args{"pool": "app", "object": name})
	c.Command(nil, "auth get-or-create", client.Args{"name": audited, "key": auth.NewKey().Text(), "mon": "allow r"})
	if !c.Corrupt(pool, name) {
		t.Fatal("nothing was corrupted")
	}
	reading, stop := context.WithCancel(t.Context())
	read := make(chan struct{})
	go func() {
		defer close(read)
		_, _, _ = pool.Get(reading, name) // makes the OSD notice
	}()
	c.Wait("health names the object", func(s *status.Status) bool {
		text, _ := json.Marshal(s.Health)
		return strings.Contains(string(text), name)
	})
	stop()
	<-read
	cfg := ownedConfig(c)
	cfg.Act = serve.Operator
	s := start(t, cfg)

	const step = `{"do":"in","on":"osd.0"}`
	for _, r := range []struct {
		method, path string
		code         int    // for a visitor
		ownerSees    string // and a visitor does not
	}{
		{"GET", "/", 200, ""},
		{"GET", "/about.json", 200, `"verbs"`},
		{"GET", "/api/frame", 200, name},
		{"GET", "/api/frame", 200, audited},
		{"GET", "/api/frame", 200, `"head"`},
		{"GET", "/api/ask?name=status", 200, name},
		{"GET", "/api/ask?name=health&detail=true", 200, name},
		{"GET", "/api/ask?name=pg+ls", 200, ""},
		{"GET", "/api/ask?name=osd+ok-to-stop&id=0", 200, ""},
		{"GET", "/api/ask?name=osd+safe-to-destroy&id=0", 200, ""},
		{"GET", "/api/ask?name=pg+query&pg=" + placed.PG, 403, `"state"`},
		{"GET", "/api/ask?name=pg+unfound+list&pg=" + placed.PG, 403, `"objects"`},
		{"GET", "/api/ask?name=pg+list-inconsistent&pg=" + placed.PG, 403, `"objects"`},
		{"GET", "/api/ask?name=top", 404, ""},
		{"GET", "/api/ask?name=log", 404, ""},
		{"GET", "/api/raft", 200, ""},
		{"GET", "/api/place?pool=app&object=other", 200, ""},
		{"POST", "/api/preview", 403, ""},
		{"POST", "/api/do", 403, `"ok"`},
		{"GET", "/api/done", 403, "do: in"},
		{"POST", "/api/objects/list?pool=app", 403, "only on a lab"},
		{"POST", "/api/objects/stat?pool=app&object=other", 403, "only on a lab"},
		{"POST", "/api/objects/get?pool=app&object=other", 403, "only on a lab"},
		{"POST", "/api/objects/put?pool=app&object=other", 403, "only on a lab"},
		{"POST", "/api/objects/trace?pool=app&object=other", 403, "only on a lab"},
		{"GET", "/metrics", 200, ""},
		{"GET", "/livez", 200, ""},
		{"GET", "/readyz", 200, ""},
	} {
		for _, token := range []string{"", "wrong", ownerToken[1:]} {
			code, text := s.send(r.method, r.path, step, "Zeph-Token", token, "Origin", s.base, "Cookie", "token="+ownerToken)
			shows := func(secret string) bool { return secret != "" && strings.Contains(text, secret) }
			if code != r.code || slices.ContainsFunc([]string{name, audited, ownerToken, r.ownerSees}, shows) {
				t.Errorf("%s %s with the token %q: got %d %s, want %d and no secret", r.method, r.path, token, code, text, r.code)
			}
			if code == http.StatusForbidden && !shows(linkCommand) {
				t.Errorf("%s %s does not name the command: %s", r.method, r.path, text)
			}
		}
		if code, text := s.asOwner(r.method, r.path, step); !strings.Contains(text, r.ownerSees) {
			t.Errorf("%s %s as the owner: got %d %s, want %q", r.method, r.path, code, text, r.ownerSees)
		}
	}

	// The stream starts with the frames that the owner's requests have caused.
	var seen []byte
	last := s.watchFrames()("the owner's step", func(f view.Frame) bool {
		text, _ := json.Marshal(f)
		seen = append(seen, text...)
		return slices.ContainsFunc(f.Log, func(l status.LogLine) bool { return l.Channel == "step" })
	})
	if text := string(seen); strings.Contains(text, name) || strings.Contains(text, audited) {
		t.Errorf("a visitor's stream has a secret: %s", text)
	}
	if last.Status.Health.Status != status.Err || last.Verdict.Level != view.Bad || !strings.Contains(string(seen), "osd.0 is up") {
		t.Errorf("a visitor does not see the cluster's health or log: %s", seen)
	}
	s.watchFrames("Zeph-Token", ownerToken)("the object's name", func(f view.Frame) bool {
		text, _ := json.Marshal(f)
		return strings.Contains(string(text), name)
	})
}

// TestTokenFollowsTheKey changes the token of a running server.
func TestTokenFollowsTheKey(t *testing.T) {
	t.Parallel()
	var token atomic.Value
	s := start(t, serve.Config{Act: serve.None, Token: func() (string, error) {
		if text := token.Load().(string); text != "unreadable" {
			return text, nil
		}
		return ownerToken, errors.New("unreadable")
	}})
	for _, c := range []struct {
		server, given string
		isOwner       bool
	}{{ownerToken, ownerToken, true}, {"new", ownerToken, false}, {"unreadable", ownerToken, false}, {"", "", false}} {
		token.Store(c.server)
		var about ui.About
		_, text := s.send("GET", "/about.json", "", "Zeph-Token", c.given)
		if err := json.Unmarshal([]byte(text), &about); err != nil || about.Owner != c.isOwner || about.Token != "" {
			t.Errorf("%+v: %s: %v", c, text, err)
		}
	}
}
