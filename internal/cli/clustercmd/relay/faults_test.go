package relay

import (
	"context"
	"fmt"
	"log/slog"
	"testing"

	"zeph/internal/fault"
	"zeph/internal/net/socks"
)

func TestRelayTellsVisibleFaults(t *testing.T) {
	l, dir := listen(t), fault.Dir(t.TempDir())
	faults := []fault.Fault{{Verb: fault.Cut, Side: []string{"osd.0"}, Hidden: true}, {Verb: fault.Kill, Side: []string{"osd.1"}}}
	if err := dir.Start(faults, fault.UntilHealed); err != nil {
		t.Fatal(err)
	}
	s := &server{slots: make(chan struct{}, 1), log: &limitedLog{to: slog.New(slog.DiscardHandler)}, faults: dir}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- s.run(ctx, l) }()
	got, err := Faults(ctx, socks.Scheme+l.Addr().String())
	if fmt.Sprint(got) != "[osd.1 killed]" || err != nil {
		t.Errorf("got %v, %v", got, err)
	}
	cancel()
	<-done
}
