package main

// variant is a way to send messages between two processes.
type variant struct {
	name  string
	about string

	// serve listens, calls ready with its address, and counts and answers messages until the process ends.
	serve func(l load, ready func(addr string)) error

	dial dialer
}

// dialer connects to a server. After that, answered is called with the slot of each answer, perhaps by
// several goroutines. failed is called when no more answers can arrive.
type dialer func(addr string, l load, answered func(slot uint64), failed func(error)) (client, error)

// client is the sending end. One goroutine calls send first. After that, the goroutines that call answered
// do.
type client interface {
	// send queues a message. It may wait for space, but not for an answer.
	send(f flags, slot uint64) error

	// flush sends what is queued. It is called when no message follows for a while, but not from answered.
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
