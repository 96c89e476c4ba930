package blockio

// A bounce buffer is aligned memory through which a direct write is copied. Where possible it is a huge page, which is
// contiguous in physical memory. Ordinary memory reaches the disk as one segment per 4 KiB page, and a virtual disk
// handles each segment separately, which takes much longer than the copy.
const (
	bounceBytes = 2 << 20  // the size of a huge page
	leastCopied = 32 << 10 // smaller writes have too few segments to benefit from a huge page
)

// bounce is a bounce buffer. Its memory is valid only while the bounce is reachable.
type bounce struct{ memory []byte }

// bounces holds idle bounce buffers. It has room for as many as one store uses concurrently.
var bounces = make(chan *bounce, 6)

// gainsFromBounce reports whether a write of n bytes should use a bounce buffer even if its memory is aligned.
func gainsFromBounce(n int) bool { return n >= leastCopied && hugePagesOnRequest() }

func takeBounce() *bounce {
	select {
	case b := <-bounces:
		return b
	default:
		return newBounce()
	}
}

func returnBounce(b *bounce) {
	select {
	case bounces <- b:
	default:
	}
}
