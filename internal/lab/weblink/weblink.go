// Package weblink makes the owner's link to a web UI. The link holds a token, which the web UI sends with each request.
//
// The token is derived from the key that the server uses for the cluster. Whoever has that key can therefore compute the
// link without asking the server, and gains nothing by it. A server without a key, which only an open cluster admits,
// uses a key in its user's cache directory instead.
package weblink

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"zeph/internal/disk/durable"
	"zeph/internal/net/auth"
	"zeph/internal/run/realtime"
)

// Command is the command that prints a link.
const Command = "zeph serve link"

// Owner is whoever has the key of a web UI's server.
type Owner struct {
	Cluster *realtime.Cluster
	Name    string // the server's client name, such as client.page; empty for the default
}

// Token returns the owner's token. It creates no file, so it fails for an owner without a key until Link has succeeded.
func (o Owner) Token() (string, error) {
	key, err := o.clientKey()
	if errors.As(err, new(*realtime.NoKeyError)) {
		key, err = readUserKey()
	}
	if err != nil {
		return "", err
	}
	return hex.EncodeToString(key.Derive("web UI of cluster " + o.Cluster.FSID.String())), nil
}

// HasKey reports whether the token comes from a key for the cluster, so that it is the same on every machine.
func (o Owner) HasKey() bool {
	_, err := o.clientKey()
	return err == nil
}

// Link returns the owner's link to the web UI at an address such as http://127.0.0.1:9283. The result is secret.
func (o Owner) Link(address string) (string, error) {
	link, err := ParseAddress(address)
	if err != nil {
		return "", err
	}
	token, err := o.Token()
	if errors.Is(err, fs.ErrNotExist) {
		if err = createUserKey(); err == nil {
			token, err = o.Token()
		}
	}
	if err != nil {
		return "", fmt.Errorf("make the web UI's link: %w", err)
	}
	// Browsers do not send the fragment, so it reaches no proxy's log.
	fragment := "token=" + token
	if link.Fragment != "" {
		fragment += "&" + link.EscapedFragment()
	}
	link.Path, link.Fragment = cmp.Or(link.Path, "/"), ""
	return link.String() + "#" + fragment, nil
}

// ParseAddress parses the address of a web UI.
func ParseAddress(address string) (*url.URL, error) {
	u, err := url.Parse(address)
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" {
		return nil, fmt.Errorf("%q: expected the web UI's address, such as http://127.0.0.1:9283", address)
	}
	return u, nil
}

// clientKey returns the key with which the server connects to the cluster.
func (o Owner) clientKey() (auth.Key, error) {
	keys := &o.Cluster.Keys
	name := "client." + cmp.Or(strings.TrimPrefix(o.Name, "client."), keys.OnlyClient(), "admin")
	e, err := keys.Find(name)
	switch {
	case err != nil:
		return auth.Key{}, err
	case e.Key.IsZero():
		return auth.Key{}, &realtime.NoKeyError{Name: name}
	}
	return e.Key, nil
}

func userKeyFile() (string, error) {
	dir, err := os.UserCacheDir()
	return filepath.Join(dir, "zeph", "web-ui.key"), err
}

func readUserKey() (auth.Key, error) {
	file, err := userKeyFile()
	if err != nil {
		return auth.Key{}, err
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return auth.Key{}, err
	}
	key, err := auth.ParseKey(strings.TrimSpace(string(text)))
	if err != nil {
		return auth.Key{}, fmt.Errorf("%s: %w; remove the file to get a new link", file, err)
	}
	return key, nil
}

func createUserKey() error {
	file, err := userKeyFile()
	if err != nil {
		return err
	}
	if err := durable.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	err = durable.Create(file, []byte(auth.NewKey().Text()+"\n"), 0o600)
	if errors.Is(err, fs.ErrExist) { // another command was faster
		return nil
	}
	return err
}
