package whatif

import (
	"context"
	"fmt"
	"testing"

	"zeph/internal/cli/app"
	_ "zeph/internal/test/testenv"

	"zeph/pkg/osdmap"
)

// oneAnswer is a fake cluster that supports a single command, with a fixed reply.
type oneAnswer struct {
	app.Commander
	command, answer string
}

func (c oneAnswer) MonCommand(_ context.Context, name string, _ map[string]string) ([]byte, string, error) {
	if name != c.command {
		return nil, "", fmt.Errorf("unexpected command %q", name)
	}
	return []byte(c.answer), "", nil
}

// TestRecoveryEstimate checks the figures from which the recovery time is estimated.
func TestRecoveryEstimate(t *testing.T) {
	t.Parallel()
	m := osdmap.New(osdmap.UUID{1}, 0)
	for status, want := range map[string]string{
		`{}`:                                     "time unknown: the leading monitor has not measured a recovery yet",
		`{"recovery_bytes_per_second": 1048576}`: "about 100 s at 1.0 MiB/s, the average of earlier recoveries",
		`{"recovery_bytes_per_second": 1024, "moving": [{"left_bytes": 104857600, "bytes_per_second": 1048576, "eta_seconds": 100}]}`: "about 3 min at the current 1.0 MiB/s, including 100 MiB already in flight",
	} {
		r, err := newRecovery(t.Context(), oneAnswer{command: "status", answer: status}, m, 100<<20)
		if err != nil || r.describe() != want {
			t.Errorf("%s: %v, %q, want %q", status, err, r.describe(), want)
		}
	}
}
