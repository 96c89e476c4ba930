package daemon

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"
)

// Inherited is the prefix of an address that names an open socket by its descriptor, such as fd://3. A lab (a local
// test cluster) uses such addresses to pass sockets to the servers that it starts.
const Inherited = "fd://"

// ErrPortInUse means that Listen failed because the port is taken.
var ErrPortInUse = errors.New("another program uses this port")

// Listen listens on the address given by an HTTP --listen flag. If the address is invalid, the error satisfies IsUsage.
func Listen(address string) (net.Listener, error) {
	l, err := listen(address)
	if errors.Is(err, syscall.EADDRINUSE) {
		err = ErrPortInUse
	}
	if err != nil {
		return nil, fmt.Errorf("--listen %s: %w", address, err)
	}
	return l, nil
}

func listen(address string) (net.Listener, error) {
	if fd, ok := strings.CutPrefix(address, Inherited); ok {
		return inheritedListener(fd)
	}
	if _, _, err := net.SplitHostPort(address); err != nil {
		return nil, Usage(errors.New("expected HOST:PORT, such as 127.0.0.1:9283"))
	}
	return net.Listen("tcp", address)
}

func inheritedListener(fd string) (net.Listener, error) {
	n, err := strconv.ParseUint(fd, 10, 16)
	if err != nil || n < 3 {
		return nil, Usage(errors.New("expected the number of an open socket, 3 or higher"))
	}
	file := os.NewFile(uintptr(n), "socket")
	defer file.Close() // the listener has its own descriptor
	return net.FileListener(file)
}
