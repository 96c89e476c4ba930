package api

import (
	"context"
	"testing"
)

func TestDrain(t *testing.T) {
	t.Parallel()
	w := serve(t)
	closesConnection := func() bool {
		response, err := w.client.Get("http://" + testDomain + healthPrefix + "live")
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		return response.Close
	}
	if closesConnection() {
		t.Fatal("the server does not keep connections open")
	}
	expired, cancel := context.WithCancel(t.Context())
	cancel()
	w.server.Drain(expired)
	if !closesConnection() {
		t.Fatal("a draining server keeps connections open")
	}
	w.server.Drain(t.Context()) // returns because the only connection is closed
}
