package serve

import (
	"context"
	"net/http/httptest"
	"testing"
	"time"

	"zeph/internal/test/bubble"
	"zeph/internal/view/raftview"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// TestPollsWriteNothing counts Raft entries, and checks that the polls still notice a lost quorum.
func TestPollsWriteNothing(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		cluster := zephtest.Start(t, 3, 1)
		admin, leader := cluster.Client(), cluster.Leader()
		time.Sleep(30 * time.Second) // until the monitors have logged the cluster's health
		entries := func() uint64 {
			v, err := raftview.Ask(t.Context(), admin, time.Minute)
			if err != nil {
				t.Fatal(err)
			}
			return v.Mons[0].State.Last
		}
		c := newCollector(Config{Connect: func(context.Context) (*client.Client, error) { return admin, nil }}, nil)
		c.ask(t.Context(), true) // the first session with an OSD needs tickets
		time.Sleep(time.Second)  // the OSD requests its own in the background
		before := entries()
		for range 5 {
			if state, _ := c.ask(t.Context(), true); state.Err != nil {
				t.Fatal(state.Err)
			}
			time.Sleep(framePause)
		}
		if n := entries() - before; n > 0 {
			t.Errorf("the polls wrote %d entries", n)
		}
		for _, mon := range []string{"mon.a", "mon.b", "mon.c"} {
			if mon != leader {
				cluster.Kill(mon)
			}
		}
		time.Sleep(time.Second)
		if state, _ := c.ask(t.Context(), false); state.Err == nil {
			t.Error("a poll succeeded a second after the quorum was lost")
		}
	})
}

func TestPutsTriggerNoPoll(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		s, err := New(Config{})
		if err != nil {
			t.Fatal(err)
		}
		pool := zephtest.Start(t, 1, 1).Pool("demo")
		for range maxLines + 1 {
			q := &objectRequest{w: httptest.NewRecorder(), r: httptest.NewRequest("POST", "/", nil), pool: pool, name: "a"}
			if _, err := putObject(t.Context(), s, q); err != nil {
				t.Fatal(err)
			}
		}
		if polls, lines := len(s.collector.wake), len(s.feed.lines); polls != 0 || lines != maxLines {
			t.Errorf("%d polls and %d log lines, want 0 and %d", polls, lines, maxLines)
		}
	})
}

func TestPauseAfter(t *testing.T) {
	for took, want := range map[time.Duration]time.Duration{0: framePause, time.Second: 4 * time.Second, time.Hour: maxPause} {
		if got := pauseAfter(took); got != want {
			t.Errorf("after a poll of %v: %v, want %v", took, got, want)
		}
	}
}
