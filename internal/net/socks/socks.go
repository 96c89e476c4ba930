// Package socks implements both sides of SOCKS5 (RFC 1928), limited to the CONNECT command without authentication.
//
//	client                                 server
//	05 N METHOD…                       ─▶
//	                                   ◀─  05 METHOD
//	05 01 00 TYPE ADDRESS PORT         ─▶
//	                                   ◀─  05 REPLY 00 TYPE ADDRESS PORT
//
// Neither side reads past the handshake, so the connection can then be used directly. Deadlines are up to the caller.
package socks

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strconv"
)

// Protocol constants from RFC 1928.
const (
	version = 5

	methodNoAuth       = 0
	methodUnacceptable = 0xFF

	commandConnect = 1

	typeIPv4 = 1
	typeName = 3
	typeIPv6 = 4
)

// Reply is the server's result for a request. Every value but Succeeded is used as an error.
type Reply byte

// The replies of RFC 1928.
const (
	Succeeded Reply = iota
	Failed
	NotAllowed
	NetworkUnreachable
	HostUnreachable
	Refused
	Expired
	BadCommand
	BadAddressType
)

var replyTexts = [...]string{
	"succeeded", "general failure", "not allowed", "network unreachable", "host unreachable", "connection refused",
	"timed out", "command not supported", "address type not supported",
}

func (r Reply) Error() string {
	if int(r) < len(replyTexts) {
		return replyTexts[r]
	}
	return fmt.Sprintf("unknown reply %d", byte(r))
}

var (
	errVersion = errors.New("it does not speak SOCKS5")
	errMethod  = errors.New("it requires authentication, which is not supported")
)

// appendAddress encodes HOST:PORT. A host name is not resolved.
func appendAddress(b []byte, addr string) ([]byte, error) {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, err
	}
	number, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return nil, err
	}
	switch ip, err := netip.ParseAddr(host); {
	case err == nil && ip.Is4():
		b = append(append(b, typeIPv4), ip.AsSlice()...)
	case err == nil && ip.Zone() == "":
		b = append(append(b, typeIPv6), ip.AsSlice()...)
	case len(host) > 255:
		return nil, errors.New("the host name is longer than 255 bytes")
	default:
		b = append(append(b, typeName, byte(len(host))), host...)
	}
	return binary.BigEndian.AppendUint16(b, uint16(number)), nil
}

// readMessage reads a request or a reply, which have the same layout. code is the command or the Reply.
func readMessage(r io.Reader) (code byte, addr string, err error) {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return 0, "", err
	}
	if head[0] != version || head[2] != 0 {
		return 0, "", errVersion
	}
	var host []byte
	switch head[3] {
	case typeIPv4:
		host, err = readBytes(r, net.IPv4len)
	case typeIPv6:
		host, err = readBytes(r, net.IPv6len)
	case typeName:
		host, err = readCounted(r)
	default:
		err = BadAddressType
	}
	if err != nil {
		return head[1], "", err
	}
	port, err := readBytes(r, 2)
	if err != nil {
		return head[1], "", err
	}
	name := string(host)
	if head[3] != typeName {
		ip, _ := netip.AddrFromSlice(host)
		name = ip.String()
	}
	return head[1], net.JoinHostPort(name, strconv.Itoa(int(binary.BigEndian.Uint16(port)))), nil
}

// readCounted reads a length byte and then that many bytes.
func readCounted(r io.Reader) ([]byte, error) {
	n, err := readBytes(r, 1)
	if err != nil {
		return nil, err
	}
	return readBytes(r, int(n[0]))
}

func readBytes(r io.Reader, n int) ([]byte, error) {
	b := make([]byte, n)
	_, err := io.ReadFull(r, b)
	return b, err
}
