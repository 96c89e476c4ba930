package monpoll

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	_ "zeph/internal/test/testenv"
	"zeph/pkg/wire"
)

func TestFallback(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var f Fallback
		accepted := []string{"status"}
		expect := func(ctx context.Context, name string, wantStale ...bool) {
			t.Helper()
			var sent []bool
			err := f.Send(ctx, name, map[string]string{"last": "1"}, func(args map[string]string) error {
				isStale := args[allowStale] != ""
				sent = append(sent, isStale)
				if args["last"] != "1" || (isStale && !slices.Contains(accepted, name)) {
					return wire.Denied.Errorf("%s: unknown argument %q", name, allowStale)
				}
				return nil
			})
			if err != nil || !slices.Equal(sent, wantStale) {
				t.Errorf("%s: allow_stale was %v, want %v; error: %v", name, sent, wantStale, err)
			}
		}
		watching := Watching(t.Context())
		expect(t.Context(), "status", false)
		expect(watching, "log", true, false)
		expect(watching, "log", false)
		expect(watching, "status", true)
		accepted = append(accepted, "log")
		time.Sleep(retryAfter)
		expect(watching, "log", true)
	})
}

func TestConfirm(t *testing.T) {
	if Confirm(t.Context(), IsWatching) {
		t.Error("a stale reply ended the wait")
	}
	if Confirm(t.Context(), func(ctx context.Context) bool { return !IsWatching(ctx) }) {
		t.Error("a wait that was not over used a barrier")
	}
	if !Confirm(t.Context(), func(context.Context) bool { return true }) {
		t.Error("the wait did not end")
	}
}
