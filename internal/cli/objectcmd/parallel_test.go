package objectcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"zeph/internal/cli/app"
	"zeph/pkg/client"
)

func TestNewClusterStopsTheCommand(t *testing.T) {
	fails := &failures{of: 2}
	if err := fails.add(fmt.Errorf("put: %w", client.ErrNewCluster)); !errors.Is(err, client.ErrNewCluster) {
		t.Errorf("got %v, want ErrNewCluster", err)
	}
}

func TestSimultaneousTimeoutsDoNotFloodTheScreen(t *testing.T) {
	var said strings.Builder
	fails := &failures{a: &app.App{Stderr: &said}}
	for i := 1; i <= smallInFlight; i++ {
		if err := fails.add(client.ErrTimeout); (err != nil) != (i >= maxSilent) {
			t.Fatalf("timeout %d has the result %v", i, err)
		}
	}
	if lines := strings.Count(said.String(), "\n"); lines != maxSilent {
		t.Errorf("%d lines, want %d", lines, maxSilent)
	}
}

// Files start until either limit is reached, and the rest follow as those finish.
func TestWorkLimit(t *testing.T) {
	limit := workLimit{files: 64, bytes: 8 * client.PieceSize}
	for size, want := range map[int64]int64{0: 64, 4 << 10: 64, 1 << 20: 32, 1 << 30: 8} {
		synctest.Test(t, func(t *testing.T) {
			files := slices.Repeat([]*filePair{{file: fileRecord{size: size}}}, 200)
			var started atomic.Int64
			finish, done := make(chan struct{}), make(chan error)
			go func() {
				done <- limit.each(t.Context(), files, func(context.Context, *filePair) error {
					started.Add(1)
					<-finish
					return nil
				})
			}()
			synctest.Wait()
			if got := started.Load(); got != want {
				t.Errorf("%d files of %d bytes run at once, want %d", got, size, want)
			}
			close(finish)
			if err := <-done; err != nil || started.Load() != int64(len(files)) {
				t.Errorf("%d files of %d bytes have run, with the error %v", started.Load(), size, err)
			}
		})
	}
}

func TestWorkLimitStopsAtAnError(t *testing.T) {
	files := slices.Repeat([]*filePair{{file: fileRecord{size: 1 << 20}}}, 1000)
	err := defaultLimit(largeInFlight).each(t.Context(), files, func(context.Context, *filePair) error { return client.ErrClosed })
	if !errors.Is(err, client.ErrClosed) {
		t.Errorf("got %v, want ErrClosed", err)
	}
}
