package zmq

import (
	"bytes"
	"fmt"
	"io"
)

// Each side sends a 64-byte greeting with this layout (ZMTP 3.0 and 3.1):
//
//	offset  size  field
//	     0     1  0xFF
//	     1     8  anything; libzmq has the length of an identity here, for ZMTP 1 peers
//	     9     1  0x7F
//	    10     2  version, major and minor
//	    12    20  mechanism, padded with zeros
//	    32     1  as-server, 0 or 1; NULL does not use it
//	    33    31  anything
const greetingSize = 64

// mechanism is the padded name of the NULL mechanism.
var mechanism = append([]byte("NULL"), make([]byte, 16)...)

// readGreeting reads a greeting, and checks each part as it arrives. It cannot wait for the whole greeting, because
// some peers send the rest only after they have seen our greeting, and a peer that does not speak ZMTP may never send
// that many bytes.
func readGreeting(r io.Reader) ([]byte, error) {
	var greeting [greetingSize]byte
	for got := 0; got < greetingSize; {
		n, err := r.Read(greeting[got:])
		got += n
		if bad := checkGreeting(greeting[:got]); bad != nil {
			return nil, misuse{bad, "speak ZMTP 3.0 or later, with the NULL mechanism"}
		}
		if err != nil && got < greetingSize {
			return nil, readError(err, "greeting", got, greetingSize)
		}
	}
	return greeting[:], nil
}

// checkGreeting returns an error if b cannot be a prefix of a valid greeting.
func checkGreeting(b []byte) error {
	if (len(b) > 0 && b[0] != 0xFF) || (len(b) > 9 && b[9] != 0x7F) {
		return fmt.Errorf("not ZMTP: starts with %q", b[:min(len(b), 10)])
	}
	if len(b) > 10 && b[10] < 3 {
		return fmt.Errorf("ZMTP older than 3.0 (version byte %d)", b[10])
	}
	if len(b) > 12 {
		mechanismSent := b[12:min(len(b), 32)]
		if !bytes.HasPrefix(mechanism, mechanismSent) {
			return fmt.Errorf("mechanism %q, expected NULL", bytes.TrimRight(mechanismSent, "\x00"))
		}
	}
	if len(b) > 32 && b[32] > 1 {
		return fmt.Errorf("as-server is %d, expected 0 or 1", b[32])
	}
	return nil
}
