package client

import (
	"errors"
	"fmt"

	"zeph/internal/net/auth"
	"zeph/internal/run/realtime"
	"zeph/internal/text/advice"
	"zeph/pkg/wire"
)

// findAuth returns the keys that the client authenticates with. If it finds none, the client connects unauthenticated,
// and the missing result lists the paths that were searched.
func findAuth(keys *realtime.Keyrings, name string) (a *realtime.Auth, missing *realtime.NoKeyError, err error) {
	if a := withClusterKey(keys); a != nil {
		return a, nil, nil
	}
	find := func() (*auth.Entry, error) { return keys.FindComplete(name) }
	e, err := find()
	if errors.As(err, &missing) {
		return nil, missing, nil
	}
	return realtime.NewAuth(e, find), nil, err
}

// withClusterKey returns keys with full access if the user has selected a monitor's keyring file. This lets an operator
// regain access when the client.admin key is lost.
func withClusterKey(keys *realtime.Keyrings) *realtime.Auth {
	if keys.Path == "" {
		return nil
	}
	ring, err := auth.ReadKeyring(keys.Path) // fails for a directory
	if err != nil {
		return nil
	}
	mon, ok := ring.Entry(auth.MonName)
	if !ok || mon.Signer.IsZero() {
		return nil
	}
	return &realtime.Auth{Key: auth.NewKey(), Cluster: []auth.ClusterPublic{mon.Signer.Public()}, Signer: mon.Signer}
}

// keyError is the error of an operation that was rejected because the client has no key.
type keyError struct {
	refusal error
	missing *realtime.NoKeyError
}

func (e *keyError) Error() string { return fmt.Sprintf("%v (%v)", e.refusal, e.missing) }

func (e *keyError) Unwrap() []error { return []error{e.refusal, e.missing} }

// explainRefusal annotates an authentication error with the keyring paths that were searched, if the client found no
// key.
func (c *Client) explainRefusal(err error) error {
	if refused, ok := errors.AsType[*wire.Error](err); c.noKey == nil || !ok || !refused.Keys {
		return err
	}
	if c.cfg.Cluster.Proxy != "" {
		return fmt.Errorf("%w; to include the key in the cluster file: zeph relay config --with-key; "+
			"under Docker Compose: %s", &keyError{err, c.noKey}, advice.ComposeClusterFile)
	}
	return &keyError{err, c.noKey}
}
