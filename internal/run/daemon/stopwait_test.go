package daemon

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/test/bubble"
)

func TestBeforeEnd(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		signalled, signal := context.WithCancel(t.Context())
		ctx, cancel := withShutdown(signalled)
		defer cancel()
		BeforeEnd(ctx, func(context.Context) { time.Sleep(time.Minute) })
		signal()
		time.Sleep(59 * time.Second)
		synctest.Wait()
		if ctx.Err() != nil {
			t.Error("it ended before the wait was over")
		}
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if ctx.Err() == nil {
			t.Error("it continues after the wait")
		}
	})
}

func TestEndsAtOnceWithoutWait(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		signalled, signal := context.WithCancel(t.Context())
		ctx, cancel := withShutdown(signalled)
		defer cancel()
		signal()
		synctest.Wait()
		if ctx.Err() == nil {
			t.Error("it continues")
		}
	})
}

func TestAwaitDispensable(t *testing.T) {
	for _, tt := range []struct {
		name    string
		answers []string // successive replies; the last one repeats indefinitely
		took    time.Duration
		said    []string
	}{
		{"at once", []string{""}, 0, nil},
		{"a PG waits, then another", []string{"1.0", "1.0", "1.1", ""}, 3 * time.Second, []string{"1.0", "1.1"}},
		{"never", []string{"no quorum"}, 10 * time.Second, []string{"no quorum"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				began, asked := time.Now(), 0
				var said []string
				awaitDispensable(t.Context(), 10*time.Second, func(context.Context) string {
					asked++
					return tt.answers[min(asked, len(tt.answers))-1]
				}, func(reason string) { said = append(said, reason) })
				if took := time.Since(began); took != tt.took || !slices.Equal(said, tt.said) {
					t.Errorf("%v, %q; want %v, %q", took, said, tt.took, tt.said)
				}
			})
		})
	}
}

func TestReasonInReply(t *testing.T) {
	const bad = `"bad": [{"pg": "1.0", "why": "1 copy would be left"}]`
	for reply, want := range map[string]string{
		`{"ok_to_stop": true}`:               "",
		`{` + bad + `}`:                      "pg 1.0: 1 copy would be left",
		`{"unavoidable": true, ` + bad + `}`: "",
		`{"why": "mon.b is about to stop"}`:  "mon.b is about to stop",
		`{}`:                                 "the monitors do not know yet",
	} {
		if got, err := reasonInReply([]byte(reply), slog.New(slog.DiscardHandler)); err != nil || got != want {
			t.Errorf("%s: got %q, %v", reply, got, err)
		}
	}
}
