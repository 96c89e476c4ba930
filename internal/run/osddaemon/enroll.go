package osddaemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"time"

	"zeph/internal/disk/durable"
	"zeph/internal/net/auth"
	"zeph/internal/run/realtime"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// enroll obtains a key for an OSD that has none. It generates the key, stores it as DATA/keyring.new, registers the
// public key, and renames the file to DATA/keyring. After an interruption it resumes with the same key, which may
// already be registered.
//
// Enrolling requires the client.bootstrap-osd key, and a cluster in which authentication keys are enabled. If either
// condition is not met, the OSD starts without a key.
func (s *settings) enroll(ctx context.Context, cluster *realtime.Cluster, log *slog.Logger, register registerFunc) error {
	if _, err := os.Lstat(s.KeyringPath()); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if _, err := cluster.Keys.Find(auth.BootstrapName); errors.As(err, new(*realtime.NoKeyError)) {
		log.Info("this OSD has no key and cannot register one: a cluster that requires authentication will reject it", "why", err)
		return nil
	} else if err != nil {
		return err
	}
	key, err := s.drawnKey(cluster)
	if err != nil {
		return err
	}
	var giveUp time.Time // deadline for the cluster to enable authentication; zero until it reports that it has no keys
	for {
		known, err := register(ctx, cluster, key)
		switch {
		case ctx.Err() != nil:
			return nil // the caller is also shutting down
		case err == nil && known:
			log.Info("the OSD has registered its key", "public", key.Public().String())
			return durable.Rename(s.KeyringPath()+durable.Suffix, s.KeyringPath())
		case err == nil && giveUp.IsZero():
			giveUp = time.Now().Add(enrollWait)
		case err == nil && time.Now().After(giveUp):
			log.Info("starting without a key because the cluster has no keys yet; the next start tries again")
			return nil
		case err == nil:
		case errors.Is(err, wire.NoAccess), errors.Is(err, wire.Denied):
			return fmt.Errorf("register the key of %v: %w", osdmap.OSDID(s.id), err)
		}
		if err != nil {
			log.Warn("cannot register the OSD's key yet; trying again", "err", err)
		}
		select {
		case <-ctx.Done():
		case <-time.After(enrollPause):
		}
	}
}

// registerFunc is the type of settings.register, which tests can replace.
type registerFunc func(context.Context, *realtime.Cluster, auth.Key) (known bool, err error)

// enrollPause is the time between attempts to register a key.
const enrollPause = time.Second

// enrollWait is how long an OSD waits for a cluster to finish enabling authentication keys. The enrolling client
// connects only to monitors that have the cluster key. If such a monitor reports that there are no keys, the cluster
// must be in the middle of enabling them, and will finish once its last monitor has restarted.
const enrollWait = 10 * time.Second

// drawnKey returns the key in DATA/keyring.new, generating one and writing the file if necessary.
func (s *settings) drawnKey(cluster *realtime.Cluster) (auth.Key, error) {
	file, name := s.KeyringPath()+durable.Suffix, osdmap.OSDID(s.id).String()
	// If the read fails, the file is missing or incomplete, so fall through and generate a new key.
	if ring, err := auth.ReadKeyring(file); err == nil {
		if e, ok := ring.Entry(name); ok && !e.Key.IsZero() && len(e.Cluster) > 0 {
			return e.Key, nil
		}
	}
	bootstrap, err := cluster.Keys.FindComplete(auth.BootstrapName)
	if err != nil {
		return auth.Key{}, err
	}
	key := auth.NewKey()
	ring := auth.Keyring{Entries: []auth.Entry{{Name: name, Key: key, Cluster: bootstrap.Cluster}}}
	return key, durable.WriteFile(file, ring.Encode(), 0o600)
}

// register tells the monitors the OSD's public key. known is false if the cluster has no keys yet.
func (s *settings) register(ctx context.Context, cluster *realtime.Cluster, key auth.Key) (known bool, err error) {
	c, err := s.connect(ctx, cluster)
	if err != nil {
		return false, err
	}
	defer c.Close()
	return sendEnroll(ctx, c.MonCommand, client.Args{"osd": osdmap.OSDID(s.id).String(), "key": key.Public().String()})
}

// commandFunc is the type of client.Client.MonCommand, which tests can replace.
type commandFunc func(context.Context, string, client.Args) (*client.Answer, error)

// sendEnroll sends the command that registers a key. known is false if the cluster has no keys yet.
func sendEnroll(ctx context.Context, command commandFunc, args client.Args) (known bool, err error) {
	_, err = command(ctx, "osd enroll", args)
	if err == nil || !errors.Is(err, wire.Denied) {
		return err == nil, err
	}
	// The monitors also reject this command if the cluster has no keys, so check for that case.
	answer, err2 := command(ctx, "auth whoami", nil)
	if err2 != nil {
		return false, err
	}
	var me status.Identity
	if json.Unmarshal(answer.JSON, &me) == nil && me.Proof == "none" {
		return false, nil
	}
	// The cluster has keys now, but may have got them only after it rejected the command.
	_, err = command(ctx, "osd enroll", args)
	return err == nil, err
}

// connect connects to the monitors as client.bootstrap-osd, which is allowed to add OSDs. If that client's key is not
// available, it connects as client.osd-new, a name that matters only in logs.
func (s *settings) connect(ctx context.Context, cluster *realtime.Cluster) (*client.Client, error) {
	transport, err := s.Transport()
	if err != nil {
		return nil, err
	}
	name := "osd-new"
	if _, err := cluster.Keys.Find(auth.BootstrapName); err == nil {
		name = "bootstrap-osd"
	}
	return client.Connect(ctx, client.Config{Cluster: s.WithKnownMonitors(cluster), Transport: transport, Name: name})
}
