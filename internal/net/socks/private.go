package socks

import (
	"context"
	"errors"
	"io"
	"time"
)

// methodFaults is in the range that RFC 1928 reserves for private methods. A client that offers only this method asks
// Zeph's relay for the cluster's injected faults. Any other server rejects it at once, without resolving or dialing.
const methodFaults = 0xC5

// maxFaultsReply bounds what AskFaults reads.
const maxFaultsReply = 4 << 20

// ErrAsksFaults is returned by ReadRequest for a client that has called AskFaults. The server then writes its reply,
// and closes the connection.
var ErrAsksFaults = errors.New("the client asks for the injected faults")

// AskFaults returns the reply of a relay, or errors.ErrUnsupported if the proxy is another server.
func (p Proxy) AskFaults(ctx context.Context, dial DialFunc) ([]byte, error) {
	c, err := dial(ctx, "tcp", string(p))
	if err != nil {
		return nil, err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.SetDeadline(time.Unix(1, 0)) })()
	if _, err := c.Write([]byte{version, 1, methodFaults}); err != nil {
		return nil, err
	}
	choice, err := readBytes(c, 2)
	if err != nil {
		return nil, err
	}
	if choice[0] != version || choice[1] != methodFaults {
		return nil, errors.ErrUnsupported
	}
	return io.ReadAll(io.LimitReader(c, maxFaultsReply))
}
