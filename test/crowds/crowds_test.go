// Package crowds tests that no crowd of clients can exhaust a daemon's memory.
//
// For each kind of request, many clients ask for the largest reply and stop reading, or send the largest request and
// stop before its end. The daemon must survive in the 512 MiB that Compose gives it, and serve a bystander. Then the
// clients resume, and each request must complete or fail cleanly.
//
// The rows come from the product's tables of messages, steps and routes, so a new kind of request either gets a row
// automatically, or fails the test until it has one.
//
// The rows under "stuck" test that no request keeps a scarce turn or reservation while it waits for something else.
// Their crowd waits for an inactive PG or a paused monitor, and a bystander that needs neither must be served promptly.
//
// To run one row:
//
//	go test -v ./test/crowds -run TestCrowds/osd/encrypted/erasure/read/list_omap
//
// The limit is a memory cgroup below the test's own. Where none can be created, the daemons get the corresponding
// GOMEMLIMIT instead, and only their measured memory is checked.
package crowds

import (
	"runtime"
	"testing"
	"time"

	"zeph/internal/test/testenv"
)

// crowd is the clients of one row.
type crowd interface {
	// stall sends the requests, and leaves the clients paused.
	stall(t *testing.T)
	// resume lets the clients continue, and checks how their requests end.
	resume(t *testing.T)
}

// prompt is how long a bystander may take on an idle machine.
const prompt = 2 * time.Second

func TestCrowds(t *testing.T) {
	testenv.Long(t, "starts real daemons and hundreds of clients")
	if runtime.GOOS != "linux" {
		t.Skip("needs /proc")
	}
	for _, daemon := range []struct {
		name      string
		rows      func(t *testing.T, isEncrypted bool)
		stuckRows func(t *testing.T)
	}{
		{"osd", osdRows, stuckOSDRows}, {"monitor", monitorRows, stuckMonitorRows},
		{"gateway", gatewayRows, stuckGatewayRows}, {"web-ui", webRows, stuckWebRows},
	} {
		t.Run(daemon.name, func(t *testing.T) {
			t.Run("plain", func(t *testing.T) { daemon.rows(t, false) })
			t.Run("encrypted", func(t *testing.T) { daemon.rows(t, true) })
			t.Run("stuck", daemon.stuckRows)
		})
	}
}

// This much of TestCrowds needs no daemon.
func TestEveryRouteHasARow(t *testing.T) {
	requests := webRequests()
	for _, route := range webRoutes(t) {
		if _, ok := requests[route]; !ok {
			t.Errorf("the web UI's route %q needs an entry in webRequests", route)
		}
	}
	for _, op := range s3Operations(t) {
		if op.takesDocument() && documents[op.name] == nil {
			t.Errorf("the S3 operation %s needs an entry in documents", op.name)
		}
	}
}

// endure runs one row against some daemons, of which the first is the crowd's target.
func endure(t *testing.T, daemons []*daemon, c crowd, bystander func() error) {
	for _, d := range daemons {
		if !d.isAlive() {
			t.Fatalf("%s has not survived an earlier row", d.name)
		}
		defer d.watch(t)()
	}
	c.stall(t)
	defer c.resume(t)
	daemons[0].awaitIdle()
	began := time.Now()
	if err := bystander(); err != nil {
		t.Errorf("the bystander: %v", err)
	}
	took := time.Since(began).Round(time.Millisecond)
	t.Logf("the bystander took %v", took)
	testenv.Deadline(t, took < prompt, "the bystander took %v", took)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
