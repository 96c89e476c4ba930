//go:build !386

package zmq

import (
	"testing"
	"time"

	"zeph/internal/net/messenger"
)

// The kernel reports how long received data has been waiting unread in a socket.
func TestSinceArrival(t *testing.T) {
	t.Parallel()
	dealer, router := pair(t, Settings{}, "tcp://127.0.0.1:0")
	if _, err := dealer.Writev([][]byte{[]byte("unread")}, true); err != nil {
		t.Fatal(err)
	}
	clock := router.(messenger.ArrivalClock)
	for began := time.Now(); clock.SinceArrival() < 50*time.Millisecond; time.Sleep(time.Millisecond) {
		if time.Since(began) > patience {
			t.Fatalf("after %v the data has waited for %v", time.Since(began), clock.SinceArrival())
		}
	}
	if _, err := dealer.Writev([][]byte{[]byte("more")}, true); err != nil {
		t.Fatal(err)
	}
	for began := time.Now(); clock.SinceArrival() >= 50*time.Millisecond; time.Sleep(time.Millisecond) {
		if time.Since(began) > patience {
			t.Fatal("newer data does not count")
		}
	}
}
