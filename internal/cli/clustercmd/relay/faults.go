package relay

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"time"

	"zeph/internal/fault"
	"zeph/internal/net/socks"
)

// faultsReply is the relay's reply to Faults.
type faultsReply struct {
	Faults []fault.Fault `json:"faults"`
	Now    time.Time     `json:"now"` // the relay may run in a virtual machine, with a clock of its own
}

// Faults asks the relay at a proxy's URL for the cluster's injected faults, apart from the hidden ones. It needs neither
// a key nor a quorum.
func Faults(ctx context.Context, url string) ([]fault.Fault, error) {
	proxy, err := socks.ParseProxy(url)
	if err != nil {
		return nil, err
	}
	text, err := proxy.AskFaults(ctx, new(net.Dialer).DialContext)
	if err != nil {
		return nil, err
	}
	var reply faultsReply
	if err := json.Unmarshal(text, &reply); err != nil {
		return nil, err
	}
	fault.Rebase(reply.Faults, reply.Now)
	return reply.Faults, nil
}

// tellFaults replies to Faults.
func (s *server) tellFaults(w io.Writer) {
	reply := faultsReply{Now: time.Now()}
	if s.faults != "" {
		all, _ := s.faults.List() // if the list is unreadable, none of it applies
		reply.Faults = fault.Visible(all)
	}
	for i := range reply.Faults {
		reply.Faults[i].Container = "" // only the host's engine has a use for it
	}
	_ = json.NewEncoder(w).Encode(reply) // the connection is closed either way
}

// settleInterval is how soon the relay records that a killed daemon has been started through the container engine.
const settleInterval = 2 * time.Second

// settleFaults keeps the list of faults current until ctx is done, because the daemons can only read it.
func settleFaults(ctx context.Context, dir fault.Dir) {
	for dir != "" && ctx.Err() == nil {
		_ = dir.Settle() // readers reach the same result for as long as the daemon runs
		sleep(ctx, settleInterval)
	}
}
