package lab

import (
	"fmt"
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"zeph/internal/fault"
	"zeph/internal/test/testenv"
)

// Delayed packets arrive late, but complete and in order. Once the delay fault is healed, or the process that applies
// it exits, packets pass without delay.
func TestDelay(t *testing.T) {
	testenv.Needs(t, CanDelay())
	f := &fakeMons{}
	opts := f.options(t, t.TempDir())
	opts.Mons, opts.OSDs, opts.Cuts = 1, 1, true
	l := up(t, f, opts)
	const by = 50 * time.Millisecond
	q, err := OpenQueue("", by)
	if err != nil {
		t.Fatal(err)
	}
	late := fault.Fault{Verb: fault.Delay, Way: fault.Out, Delay: by, Queue: q.Number, InFilter: true}.On("osd.0")
	if err := l.Inject(t.Context(), late); err != nil {
		t.Fatal(err)
	}
	if d := find(t, l, "osd.0"); !slices.Equal(d.Faults, []string{late.Effect()}) {
		t.Errorf("%q", d.Faults)
	}
	began := time.Now() // the daemon's handshake packet is delayed, so the dial is slow
	if got := dial(t, find(t, l, "osd.0"), "open"); got != "open" {
		t.Error(got)
	}
	if took := time.Since(began); took < by {
		t.Errorf("a connection was open after %v, expected a delay of %v", took, by)
	}
	if err := l.Undo(t.Context(), late); err != nil {
		t.Error(err)
	}
	if err := q.Close(); err != nil {
		t.Error(err)
	}
	if d := find(t, l, "osd.0"); len(d.Faults) > 0 {
		t.Errorf("%q", d.Faults)
	}
}

// TestQueue sends a TCP stream through a packet delay Queue, and closes the Queue midway.
func TestQueue(t *testing.T) {
	testenv.Needs(t, CanDelay())
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	const by, size = 20 * time.Millisecond, 4 << 20
	q, err := OpenQueue("", by)
	if err != nil {
		t.Fatal(err)
	}
	leadTo(t, listener, q)
	got := make(chan error, 1)
	go func() {
		c, err := listener.Accept()
		if err != nil {
			got <- err
			return
		}
		defer c.Close()
		all, err := io.ReadAll(c)
		for i := range all {
			if all[i] != byte(i>>10) {
				err = fmt.Errorf("byte %d of %d is wrong", i, len(all))
				break
			}
		}
		if len(all) != size {
			err = fmt.Errorf("%d bytes of %d: %w", len(all), size, err)
		}
		got <- err
	}()
	began := time.Now()
	c, err := net.Dial("tcp4", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	if took := time.Since(began); took < by {
		t.Errorf("connected after %v", took)
	}
	text := make([]byte, size)
	for i := range text {
		text[i] = byte(i >> 10)
	}
	for part := range slices.Chunk(text, size/2) {
		if _, err := c.Write(part); err != nil {
			t.Fatal(err)
		}
		if q != nil { // Close the queue but keep its iptables rule, as if the owning process had exited.
			if err := q.Close(); err != nil {
				t.Error(err)
			}
			q = nil
		}
	}
	c.Close()
	if err := <-got; err != nil {
		t.Error(err)
	}
}

// leadTo routes the packets addressed to a listener through the queue q.
func leadTo(t *testing.T, to net.Listener, q *Queue) {
	t.Helper()
	filter := Filter{Hook: "OUTPUT", Owner: "zeph test " + t.TempDir()}
	_, port, _ := net.SplitHostPort(to.Addr().String())
	var rules CutRules
	rules.Add(fault.Fault{Verb: fault.Delay, Queue: q.Number, InFilter: true}, []string{"-p tcp --dport " + port})
	if err := filter.Set(rules.All()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { filter.Remove() })
}

// Throttling limits a link's throughput. After Close, packets pass without delay.
func TestThrottle(t *testing.T) {
	testenv.Needs(t, CanDelay())
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	const rate = 1 << 20
	q, err := OpenThrottle("", rate)
	if err != nil {
		t.Fatal(err)
	}
	leadTo(t, listener, q)
	c, err := net.Dial("tcp4", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	end, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer end.Close()
	const first, rest = rate / 4, 64 * rate // at the throttled rate, "rest" bytes would take over a minute
	go c.Write(make([]byte, first+rest))
	began := time.Now()
	if _, err := io.CopyN(io.Discard, end, first); err != nil {
		t.Fatal(err)
	}
	// Require only half the expected time, because some bytes were already in flight.
	if took := time.Since(began); took < time.Second/8 {
		t.Errorf("%d bytes arrived in %v, expected %d a second", first, took, rate)
	}
	if err := q.Close(); err != nil {
		t.Error(err)
	}
	if err := end.SetReadDeadline(time.Now().Add(testenv.Patience)); err != nil {
		t.Fatal(err)
	}
	if _, err := io.CopyN(io.Discard, end, rest); err != nil {
		t.Error(err)
	}
}

// A link has one rule for loss, which comes before a delay, because a delayed packet skips the remaining rules.
func TestLossRules(t *testing.T) {
	var rules CutRules
	for _, c := range []fault.Fault{{Verb: fault.Delay, Queue: 7}, {Verb: fault.Drop, Share: 10_00}, {Verb: fault.Drop, Share: 25_00}} {
		rules.Add(c, []string{"-p tcp"})
	}
	want := []string{
		"-p tcp -m statistic --mode random --probability 0.250000 -j NFQUEUE --queue-num 65535",
		"-p tcp -j NFQUEUE --queue-bypass --queue-num 7",
	}
	if got := rules.All(); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}
