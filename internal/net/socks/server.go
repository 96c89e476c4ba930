package socks

import (
	"cmp"
	"errors"
	"io"
	"slices"
)

// ReadRequest runs the server's side of the handshake up to the request, and returns the HOST:PORT that the client
// asks for. The caller then calls WriteReply. After an error, the client has been told as much as the protocol allows.
func ReadRequest(c io.ReadWriter) (target string, err error) {
	// The first byte is checked alone, so that another protocol is rejected at once. That includes HTTP, which any web
	// page can make a browser send to a loopback port.
	first, err := readBytes(c, 1)
	if err != nil {
		return "", err
	}
	if first[0] != version {
		return "", errVersion
	}
	methods, err := readCounted(c)
	if err != nil {
		return "", err
	}
	if slices.Equal(methods, []byte{methodFaults}) {
		_, err := c.Write([]byte{version, methodFaults})
		return "", cmp.Or(err, ErrAsksFaults)
	}
	if !slices.Contains(methods, methodNoAuth) {
		_, err := c.Write([]byte{version, methodUnacceptable})
		return "", errors.Join(errMethod, err)
	}
	if _, err := c.Write([]byte{version, methodNoAuth}); err != nil {
		return "", err
	}
	command, target, err := readMessage(c)
	if err == nil && command != commandConnect {
		err = BadCommand
	}
	if reply, ok := err.(Reply); ok {
		return "", errors.Join(err, WriteReply(c, reply))
	}
	return target, err
}

// WriteReply completes the server's side of the handshake. The bound address in the reply is always 0.0.0.0:0, because
// clients have no use for it.
func WriteReply(w io.Writer, r Reply) error {
	_, err := w.Write([]byte{version, byte(r), 0, typeIPv4, 0, 0, 0, 0, 0, 0})
	return err
}
