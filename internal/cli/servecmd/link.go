//go:build !windows

package servecmd

import (
	"bufio"
	"fmt"
	"net"
	"os"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/disk/private"
	"zeph/internal/lab"
	"zeph/internal/lab/weblink"
	"zeph/internal/run/terminal"
	"zeph/internal/text/shell"
)

// composeLinkCommand prints the link on the host of a Compose cluster, even if the host has no key.
const composeLinkCommand = "docker compose exec serve " + weblink.Command

// pagePortVariable holds the port on which a Compose cluster publishes its web UI.
const pagePortVariable = "ZEPH_PAGE_PORT"

func serveLinkCommand(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "link [URL]",
		Short: "Print the owner's link to the web UI",
		Long: `Print the link that shows the web UI with its buttons and objects. Keep it secret: whoever has it can use
the web UI with the server's key. It stays the same until that key changes.

Select the same cluster and key as for "zeph serve". URL is the address at which your browser reaches
the web UI. By default, it is the lab's web UI, or else http://` + defaultListen + `, whose port
$` + pagePortVariable + ` replaces.`,
		Example: "  zeph serve link\n  zeph serve link --name client.page https://zeph.example.com\n  " + composeLinkCommand,
		Args:    cobra.MaximumNArgs(1),
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		cluster, path, err := a.ReadCluster()
		if err != nil {
			return err
		}
		o := a.Options()
		if err := o.CheckKeyring(cluster); err != nil {
			return err
		}
		address := "http://" + defaultListen
		if len(args) > 0 {
			address = args[0]
		} else if l := lab.OfClusterFile(path); l != nil && l.PageAddress() != "" {
			address = l.PageAddress()
		} else if port := os.Getenv(pagePortVariable); port != "" {
			address = "http://127.0.0.1:" + port
		}
		if _, err := weblink.ParseAddress(address); err != nil {
			return cmdline.Usagef(cmd, "%w", err)
		}
		owner := weblink.Owner{Cluster: cluster, Name: a.Name}
		link, err := owner.Link(address)
		if err != nil {
			return err
		}
		if !owner.HasKey() {
			a.Warn("no key was found for this cluster, so the link works only for a server that you run on this machine "+
				"without one; under Docker Compose, use: %s", composeLinkCommand)
		}
		private.Output(a.Stdout)
		return a.Print(&ownerLink{link})
	}
	return cmd
}

// ownerLink is the output of zeph serve link.
type ownerLink struct {
	Link string `json:"link"`
}

func (l *ownerLink) WriteText(w *bufio.Writer) { fmt.Fprintln(w, l.Link) }

// ownerOf returns the owner of the web UI that a serves. It reads the cluster file again, so that a key that has been
// replaced no longer counts.
func ownerOf(a *app.App) (weblink.Owner, error) {
	cluster, _, err := a.ReadCluster()
	return weblink.Owner{Cluster: cluster, Name: a.Name}, err
}

// linkCommand returns the command that prints the link to this server, without the URL.
func linkCommand(cmd *cobra.Command, l *lab.Lab) string {
	text, flags := weblink.Command, []string{"cluster", "keyring", "name"}
	switch {
	case l != nil:
		text, flags = l.PageLinkCommand(), flags[1:]
	case isCompose():
		text = composeLinkCommand
	}
	for _, name := range flags {
		if f := cmd.Flags().Lookup(name); f.Changed {
			text += " --" + name + " " + shell.Quote(f.Value.String())
		}
	}
	return text
}

// serving is what zeph serve prints once it is listening.
type serving struct {
	app.Serving
	LinkCommand string `json:"link_command"`

	link string // the owner's link; set only for a terminal
}

func (s *serving) WriteText(w *bufio.Writer) {
	if s.link != "" {
		(&app.Serving{Address: s.link}).WriteText(w)
		return
	}
	s.Serving.WriteText(w)
	fmt.Fprintf(w, "to print the owner's link: %s\n", s.LinkCommand)
}

// printServing prints where a server listens. Only a terminal gets the owner's link, because others may read a log.
func printServing(a *app.App, owner weblink.Owner, at net.Addr, command string) error {
	s := &serving{Serving: app.Serving{Address: "http://" + at.String()}, LinkCommand: command}
	address := s.Address
	if tcp, ok := at.(*net.TCPAddr); ok && tcp.IP.IsUnspecified() {
		address = fmt.Sprint("http://127.0.0.1:", tcp.Port)
	}
	if !isCompose() { // its container does not know the port on the host
		s.LinkCommand += " " + shell.Quote(address)
	}
	if terminal.Is(a.Stdout) {
		var err error
		if s.link, err = owner.Link(address); err != nil {
			a.Warn("%v", err)
		}
	}
	return a.Print(s)
}
