package wire

import "time"

// Protocol limits. Sizes are in bytes, and message sizes include the header.
const (
	MaxHelloFrame     = 4 << 10         // the first message in each direction: a hello, a welcome or a rejection
	MaxControlFrame   = 1 << 20         // a message of class control
	MaxDataFrame      = 16<<20 + 64<<10 // a message of class data or bulk
	MaxHeartbeatFrame = 4 << 10         // a message of class heartbeat
	MaxHintFrame      = 64 << 10        // a hint or a report
	MaxCommand        = 512             // a ZMTP command after the handshake
	MaxSubscriptions  = 64              // topic prefixes that one connection may subscribe to
	MaxTopic          = 64              // length of a topic prefix
	ReplyAllowance    = 4 << 10         // size of a reply beyond its header and the requested bulk
	ReplyOverdraft    = 80 << 20        // how far a client's reservations may exceed an OSD's reply queue

	HelloTimeout = 2 * time.Second // from the start of a connection to its hello
	StallTimeout = 5 * time.Second // a peer is dropped if it reads less than the stall bytes limit in this time
	StallBytes   = 4 << 10         // minimum that a peer must read within the stall timeout
)

// FullPacket is the size in bytes, including the header, to which pings are padded with zeros. It exceeds the Ethernet
// MTU because a faulty link may drop full-size packets while passing small ones. If the receiver's maximum message size
// is lower, pings are padded to that size instead.
const FullPacket = 2000

// Padding returns the zeros that pad a message with a payload of n bytes to FullPacket.
func Padding(n int) []byte {
	n = min(HeaderSize+n, FullPacket)
	return zeros[n:]
}

var zeros [FullPacket]byte

// MaxFrame returns the maximum message size for the class, in bytes, including the header.
func (c Class) MaxFrame() int {
	switch c {
	case Control:
		return MaxControlFrame
	case Data, Bulk:
		return MaxDataFrame
	case Heartbeat:
		return MaxHeartbeatFrame
	}
	return 0
}

// Structural limits on a CBOR message body.
const (
	maxDepth    = 8       // nesting of arrays and maps, including the body itself
	maxElements = 1 << 16 // elements in an array, or pairs in a map
)
