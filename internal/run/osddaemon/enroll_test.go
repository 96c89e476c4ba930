package osddaemon

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"zeph/internal/net/auth"
	"zeph/internal/run/realtime"
	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/pkg/wire"
)

// bootstrapped returns the settings of a new OSD, and a cluster that accepts its bootstrap key.
func bootstrapped(t *testing.T) (*settings, *realtime.Cluster) {
	t.Helper()
	s := &settings{id: 3}
	s.Data = filepath.Join(t.TempDir(), "osd.3")
	if err := os.Mkdir(s.Data, 0o755); err != nil {
		t.Fatal(err)
	}
	return s, &realtime.Cluster{Keys: realtime.Keyrings{Ring: auth.FirstKeys(nil)}}
}

// TestEnrollKeepsKeyAfterCrash crashes the OSD at each step between generating and registering its key. The next start
// must continue with the same key, because the monitors may already know it and would accept no other.
func TestEnrollKeepsKeyAfterCrash(t *testing.T) {
	t.Parallel()
	s, cluster := bootstrapped(t)
	var registered auth.Key
	crash := errors.New("crash")
	for step, end := range []error{crash, crash, nil} {
		// The first attempt crashes before the monitors have the key, the second crashes before the key file is
		// renamed, and the third succeeds.
		func() {
			defer func() {
				if r := recover(); r != nil && r != end {
					panic(r)
				}
			}()
			err := s.enroll(t.Context(), cluster, slog.New(slog.DiscardHandler), func(_ context.Context, _ *realtime.Cluster, key auth.Key) (bool, error) {
				if step > 0 && !registered.IsZero() && registered.Text() != key.Text() {
					t.Errorf("step %d: another key", step)
				}
				registered = key
				if end != nil {
					panic(end)
				}
				return true, nil
			})
			if err != nil {
				t.Error(err)
			}
		}()
	}
	ring, err := auth.ReadKeyring(s.KeyringPath())
	if err != nil || len(ring.Entries) != 1 || ring.Entries[0].Name != "osd.3" || ring.Entries[0].Key.Text() != registered.Text() {
		t.Errorf("the keyring has %v, %v; want the registered key", ring, err)
	}
	if info, err := os.Stat(s.KeyringPath()); err != nil || info.Mode() != 0o600 {
		t.Errorf("%v, %v", info, err)
	}
	if keys, err := s.Auth("osd.3"); err != nil || keys == nil || keys.Key.Text() != registered.Text() {
		t.Errorf("the OSD starts with %v, %v", keys, err)
	}
	// Enrolling again must succeed, now that the OSD has a key.
	if err := s.enroll(t.Context(), cluster, slog.New(slog.DiscardHandler), nil); err != nil {
		t.Error(err)
	}
}

// TestEnrollAnswers checks what an OSD does with each reply from the monitors.
func TestEnrollAnswers(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		s, cluster := bootstrapped(t)
		enroll := func(known bool, errs ...error) error {
			return s.enroll(t.Context(), cluster, slog.New(slog.DiscardHandler), func(context.Context, *realtime.Cluster, auth.Key) (bool, error) {
				if len(errs) == 0 {
					return known, nil
				}
				err := errs[0]
				errs = errs[1:]
				return false, err
			})
		}
		hasKey := func() bool { _, err := os.Stat(s.KeyringPath()); return !errors.Is(err, fs.ErrNotExist) }
		if err := enroll(false); err != nil || hasKey() {
			t.Errorf("a cluster without keys: %v, has a key: %v", err, hasKey())
		}
		if err := enroll(true, wire.NoAccess.Errorf("osd.3 has another key")); !errors.Is(err, wire.NoAccess) || hasKey() {
			t.Errorf("a refusal: %v, has a key: %v", err, hasKey())
		}
		if err := enroll(true, wire.NoQuorum, context.DeadlineExceeded); err != nil || !hasKey() {
			t.Errorf("after elections: %v, has a key: %v", err, hasKey())
		}
	})
	s, _ := bootstrapped(t)
	if err := s.enroll(t.Context(), new(realtime.Cluster), slog.New(slog.DiscardHandler), nil); err != nil {
		t.Errorf("without a bootstrap key: %v", err)
	}
}

// TestEnrollWhileKeysAppear lets the cluster get its keys before each of the OSD's commands in turn. The OSD must never
// take the rejection by a cluster without keys as final.
func TestEnrollWhileKeysAppear(t *testing.T) {
	for keyless, want := range []bool{true, true, false} {
		sent := 0
		known, err := sendEnroll(t.Context(), func(_ context.Context, name string, _ client.Args) (*client.Answer, error) {
			switch sent++; {
			case sent > keyless:
				return &client.Answer{JSON: []byte(`{"proof": "key"}`)}, nil
			case name == "auth whoami":
				return &client.Answer{JSON: []byte(`{"proof": "none"}`)}, nil
			}
			return nil, wire.Denied.Errorf("this cluster has no keys yet")
		}, nil)
		if known != want || err != nil {
			t.Errorf("keys after %d commands: got %v, %v, want %v", keyless, known, err, want)
		}
	}
}
