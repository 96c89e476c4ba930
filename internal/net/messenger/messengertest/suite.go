package messengertest

import (
	"embed"
	"io/fs"
	"path"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/messengertest/script"
	"zeph/internal/test/bubble"
)

// Scripts holds the conformance scripts, which other script.World implementations can run too.
//
//go:embed testdata/*.txt
var Scripts embed.FS

// Backend is a transport under test.
type Backend struct {
	// Transport returns a new transport for each case.
	Transport func(testing.TB) messenger.Transport

	// Endpoint returns an unused endpoint, such as one with port 0 or a new name.
	Endpoint func(testing.TB) string

	// Keys selects how the messengers authenticate to each other.
	Keys Keys
}

// Run tests that a transport conforms to the messenger.Transport contract. It runs all scripts and all Go test cases.
func Run(t *testing.T, b Backend) {
	t.Run("scripts", func(t *testing.T) {
		RunScripts(t, func(t *testing.T, s *script.Script) { b.play(t, s, wall) })
	})
	b.runGo(t)
}

// RunBubbles runs the scripts in synctest bubbles, where time is simulated and a leaked goroutine fails the test. It
// does not work for transports that use sockets.
func RunBubbles(t *testing.T, b Backend) {
	RunScripts(t, func(t *testing.T, s *script.Script) {
		bubble.Test(t, func(t *testing.T) { b.play(t, s, virtual) })
	})
}

// These are the clocks for test worlds. Their timeouts can be long, because only a failing script waits for a timeout
// to expire.
var (
	wall    = clock{wallPatience, func() {}}
	virtual = clock{30 * time.Minute, synctest.Wait}
)

const wallPatience = 3 * time.Minute

// RunScripts calls play for each script, in a subtest.
func RunScripts(t *testing.T, play func(*testing.T, *script.Script)) {
	names, err := fs.Glob(Scripts, "testdata/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		title := strings.TrimSuffix(path.Base(name), ".txt")
		t.Run(title, func(t *testing.T) {
			text, err := fs.ReadFile(Scripts, name)
			if err != nil {
				t.Fatal(err)
			}
			s, err := script.Parse(title, string(text))
			if err != nil {
				t.Fatal(err)
			}
			play(t, s)
		})
	}
}

// play runs one script with real messengers.
func (b Backend) play(t *testing.T, s *script.Script, c clock) {
	t.Helper()
	open := openWorld(b.Transport(t), func() string { return b.Endpoint(t) }, b.Keys, c)
	ok, err := s.Run(open)
	if err != nil {
		t.Error(err)
	} else if !ok {
		t.Skipf("the world is missing one of the features %v", s.Needs)
	}
}
