package bucket

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"golang.org/x/sync/semaphore"

	"zeph/internal/test/bubble"
)

// TestBudget starts an upload while a slow upload holds the entire memory budget. The new upload must complete without
// waiting if it can be spooled, and otherwise as soon as the memory is free. Either way its body must be intact.
func TestBudget(t *testing.T) {
	text := randomText(5 * readSize)
	broken := errors.New("the connection broke")
	for name, c := range map[string]struct {
		dir   string
		disk  int64
		end   error
		waits bool
	}{
		"spooled":      {disk: spoolLimit, end: io.EOF},
		"broken":       {disk: spoolLimit, end: broken},
		"spool full":   {disk: 2 * readSize, end: io.EOF, waits: true},
		"no directory": {dir: "missing", disk: spoolLimit, end: io.EOF, waits: true},
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				u := newUploadBudget(0, slog.New(slog.DiscardHandler))
				u.dir, u.disk = filepath.Join(t.TempDir(), c.dir), semaphore.NewWeighted(c.disk)
				admit := func(end error) (io.Reader, func(), error) {
					in, _ := readAhead(io.MultiReader(strings.NewReader(text), failing{end}), 0)
					return u.admit(context.Background(), in)
				}
				_, releaseSlow, err := admit(io.EOF)
				want(t, "the first upload", err, nil)
				done := make(chan error, 1)
				go func() {
					body, release, err := admit(c.end)
					if err == nil {
						if got, _ := io.ReadAll(body); string(got) != text {
							t.Errorf("the body has changed, and has %d of %d bytes", len(got), len(text))
						}
						err = io.EOF
					}
					release()
					done <- err
				}()
				synctest.Wait()
				if waits := len(done) == 0; waits != c.waits {
					t.Errorf("the upload waits: %v", waits)
				}
				releaseSlow()
				want(t, "the second upload", <-done, c.end)
				if !u.receiving.TryAcquire(streamMemory) || !u.received.TryAcquire(streamMemory) || !u.disk.TryAcquire(c.disk) {
					t.Error("a reservation was not released")
				}
			})
		})
	}
}
