package messenger_test

import (
	"strings"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/inproc"
)

// Validate reports every error, not only the first.
func TestValidateNamesEverything(t *testing.T) {
	bad := messenger.Config{Listen: map[string]string{"date": "inproc://*", "data": "inproc://*"}}
	bad.Limits.Class[0].Window = 100
	bad.Limits.Stall = -time.Second
	err := bad.Validate()
	if err == nil {
		t.Fatal("accepted")
	}
	for _, want := range []string{"entity", "gid", "transport", `"date"`, "class control: 100 bytes", "negative"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%q does not mention %s", err, want)
		}
	}
	good := messenger.Config{Entity: entity(t, "osd.1"), GID: 7, Transport: inproc.New()}
	if err := good.Validate(); err != nil {
		t.Error(err)
	}
}

// If one endpoint cannot be opened, New closes the others, and the error names the one that failed.
func TestListenIsAllOrNothing(t *testing.T) {
	network := inproc.New()
	cfg := messenger.Config{Entity: entity(t, "osd.1"), GID: 7, Transport: network,
		Listen: map[string]string{"data": "inproc://a", "control": "nonsense"}}
	if _, err := messenger.New(cfg); err == nil || !strings.Contains(err.Error(), "listen for control on nonsense") {
		t.Fatalf("%v", err)
	}
	cfg.Listen = map[string]string{"data": "inproc://a"}
	m, err := messenger.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	m.Close(t.Context())
}
