package daemon

import (
	"errors"
	"fmt"
	"log/slog"
	"syscall"
	"testing"

	"zeph/internal/test/bubble"
	"zeph/pkg/store"
)

func TestSuperviseRestartsOnlyForSpace(t *testing.T) {
	final := errors.New("cannot be opened again")
	for _, c := range []struct {
		err  error
		runs int
	}{
		{fmt.Errorf("transaction: %w", store.ErrFull), 2},
		{fmt.Errorf("open: %w", syscall.EDQUOT), 2},
		{fmt.Errorf("sync: %v", syscall.ENOSPC), 2},
		{syscall.EIO, 1},
		{errors.Join(final, syscall.ENOSPC), 1},
		{errors.Join(ErrFolderGone, syscall.ENOSPC), 1},
	} {
		bubble.Test(t, func(t *testing.T) {
			runs, common := 0, &Common{Data: t.TempDir()}
			err := common.Supervise(t.Context(), slog.New(slog.DiscardHandler), func() error {
				if runs++; runs == 1 {
					return c.err
				}
				return nil
			}, final)
			if runs != c.runs || (err == nil) != (runs == 2) {
				t.Errorf("%v: %d runs, expected %d; result %v", c.err, runs, c.runs, err)
			}
		})
	}
}
