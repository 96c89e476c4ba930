package lab

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"zeph/internal/core/caps"
	"zeph/internal/disk/durable"
	"zeph/internal/net/auth"
	"zeph/internal/run/realtime"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// keyCheckTimeout limits how long Up waits for the monitors of a running lab, which may be paused or partitioned.
const keyCheckTimeout = 10 * time.Second

var errStaleKeyring = errors.New("missing or stale")

// restoreWhileRunning restores the administrator's keyring of a running lab, if necessary. It fails only if the keyring
// is known to be unusable.
func (l *Lab) restoreWhileRunning(ctx context.Context, s *state, opts Options) error {
	if !slices.ContainsFunc(s.running(), func(d *Daemon) bool { return d.Kind == Mon }) {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, keyCheckTimeout)
	defer cancel()
	u := &startup{l: l, opts: opts, s: s}
	conn, err := u.connect(limited)
	switch {
	case err == nil:
		conn.Close()
	case errors.Is(err, errStaleKeyring), ctx.Err() != nil:
		return err
	default:
		u.print("%-11s could not be checked: %v", "keyring", err)
	}
	return nil
}

// connect connects to the lab's monitors. It first restores the administrator's keyring if that is missing or stale.
func (u *startup) connect(ctx context.Context) (commander, error) {
	cluster, err := u.l.readCluster()
	if err != nil {
		return nil, err
	}
	mon, err := cluster.Keys.Find(auth.MonName)
	if err != nil { // a lab without keys
		return u.opts.dial()(ctx, u.l)
	}
	if _, err := cluster.Keys.FindComplete(auth.AdminName); err == nil {
		conn, err := u.opts.dial()(ctx, u.l)
		if !errors.Is(err, wire.NoAccess) {
			return conn, err
		}
	}
	file := realtime.KeyringOf(u.l.ClusterFile(), auth.AdminName)
	cluster.Keys.Path = realtime.KeyringOf(u.l.ClusterFile(), auth.MonName)
	key, err := u.l.fetchAdminKey(ctx, cluster)
	if err == nil {
		admin := auth.Entry{Name: auth.AdminName, Key: key, Cluster: []auth.ClusterPublic{mon.Signer.Public()}}
		err = writeEntry(file, &admin)
	}
	if err != nil {
		return nil, fmt.Errorf("restore %s, which is %w: %w", file, errStaleKeyring, err)
	}
	u.print("%-11s %s had no valid key, and has been restored", "keyring", file)
	return u.opts.dial()(ctx, u.l)
}

// fetchAdminKey asks the monitors for the administrator's key, and creates that client again if it was removed.
func (l *Lab) fetchAdminKey(ctx context.Context, cluster *realtime.Cluster) (auth.Key, error) {
	c, err := l.connectWith(ctx, cluster)
	if err != nil {
		return auth.Key{}, err
	}
	defer c.Close()
	answer, err := c.MonCommand(ctx, "auth get", client.Args{"name": auth.AdminName})
	if errors.Is(err, client.ErrNotFound) {
		all := caps.Admin().String()
		args := client.Args{"name": auth.AdminName, "key": auth.NewKey().Text(), "mon": all, "osd": all}
		answer, err = c.MonCommand(ctx, "auth get-or-create", args)
	}
	if err != nil {
		return auth.Key{}, err
	}
	var admin status.AuthEntity
	if err := json.Unmarshal(answer.JSON, &admin); err != nil {
		return auth.Key{}, err
	}
	return auth.ParseKey(admin.Key)
}

// writeEntry stores an entity's section in a keyring, and keeps the other sections if the file is still readable.
func writeEntry(file string, e *auth.Entry) error {
	ring := auth.Keyring{Entries: []auth.Entry{*e}}
	if old, err := auth.ReadKeyring(file); err == nil {
		for _, other := range old.Entries {
			if other.Name != e.Name {
				ring.Entries = append(ring.Entries, other)
			}
		}
	}
	return durable.WriteFile(file, ring.Encode(), 0o600)
}
