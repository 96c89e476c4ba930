package app

import (
	"bufio"
	"errors"
	"fmt"
	"net"

	"github.com/spf13/cobra"

	"zeph/internal/cli/cmdline"
	"zeph/internal/run/daemon"
)

// ListenHTTP listens on the address given with --listen.
func ListenHTTP(cmd *cobra.Command, address string) (net.Listener, error) {
	at, err := daemon.Listen(address)
	switch {
	case daemon.IsUsage(err):
		return nil, cmdline.Usagef(cmd, "%w", err)
	case errors.Is(err, daemon.ErrPortInUse):
		return nil, cmdline.WithAdvice(err, "to use a free port: --listen 127.0.0.1:0")
	}
	return at, err
}

// Serving is what a web server prints once it is listening.
type Serving struct {
	Address string `json:"address"`
}

func (s *Serving) WriteText(w *bufio.Writer) {
	fmt.Fprintf(w, "web UI: %s   stop: Ctrl-C\n", s.Address)
}
