package cause

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"zeph/internal/lab/chaos/record"
	_ "zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/wire"
)

func TestOf(t *testing.T) {
	expired, cancel := WithLimit(t.Context(), 0)
	defer cancel()
	for want, err := range map[record.Cause]error{
		record.OtherCause: errors.New("get corrupt/timed out: not within 1s"),
		record.NoReply:    fmt.Errorf("get corrupt/damaged: %w", client.ErrTimeout),
		record.Corrupt:    fmt.Errorf("get timeout/a: %w", wire.Damaged.Errorf("block 0")),
		record.Late:       fmt.Errorf("step 1: %w", context.Cause(expired)),
		record.Exited:     errors.Join(Errorf(record.NoReply, "osd.0"), Errorf(record.Exited, "osd.1")),
	} {
		if got := Of(err); got != want {
			t.Errorf("%v: got %q, want %q", err, got, want)
		}
	}
}
