package main

// variant is one of the transports being compared.
type variant struct {
	name  string
	about string

	// serve listens, calls ready with its address, and then counts and replies to messages until the process exits.
	serve func(l load, ready func(addr string)) error

	dial dialer
}

// dialer connects to a server. After that, answered is called with the slot of each reply, possibly from several
// goroutines. failed is called when no more replies can arrive.
type dialer func(addr string, l load, answered func(slot uint64), failed func(error)) (client, error)

// client is the sending side of a connection. The initial sends all come from one goroutine; later sends come from
// whichever goroutines run the dialer's answered callback.
type client interface {
	// send queues a message. It may block until the queue has room, but never waits for a reply.
	send(f flags, slot uint64) error

	// flush sends any queued messages. It is called when the sender is about to go idle, and never from the dialer's
	// answered callback.
	flush() error
}

var variants = []*variant{raw, rawQueued, zeph, sealed}

func variantNamed(name string) *variant {
	for _, v := range variants {
		if v.name == name {
			return v
		}
	}
	return nil
}
