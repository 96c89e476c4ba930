package core

import "time"

// Trace accompanies a request whose sender wants a latency breakdown. The reply to such a request includes a
// wire.Times.
type Trace struct {
	ID      uint64        // shared by all requests that one client operation causes
	Arrived time.Duration // when the request arrived on this machine; monotonic, as Time.Mono
	Inbox   time.Duration // time from arrival until the core received it; set by the OSD
}

// Measure asks the runtime to time the next effect, which is a Submit, Read or Call with the same token. The result is
// in the Took field of the completion event, which is 0 if nothing was measured. Cores measure only work that belongs
// to a traced request.
type Measure struct {
	Token Token
}
