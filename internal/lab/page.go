package lab

import (
	"context"
	"os/exec"
	"time"

	"zeph/internal/lab/weblink"
	"zeph/internal/text/shell"
)

// pageKind is the kind of the web UI process.
const pageKind Kind = "page"

// startPage starts the lab's web UI (zeph serve) on an address chosen by bindBeside.
func (l *Lab) startPage(s *state, at string) error {
	program, err := findBinary("zeph")
	if err != nil {
		return err
	}
	d := s.Page
	socks, err := d.bindBeside(at, "")
	if err != nil {
		return err
	}
	defer socks.close()
	cmd := exec.Command(program, "serve", "--cluster", l.ClusterFile(), "--listen", "fd://3")
	cmd.Env = s.environ()
	return d.startBeside(cmd, socks)
}

// PageAddress returns the URL of the lab's web UI, such as http://127.0.0.1:12345. It returns "" if the lab has no web
// UI or its process has exited.
func (l *Lab) PageAddress() string {
	s, err := l.load()
	if err != nil || s.Page == nil || s.Page.hasExited() {
		return ""
	}
	return s.Page.url()
}

// PageLinkCommand returns the command that prints the owner's link to the lab's web UI.
func (l *Lab) PageLinkCommand() string {
	return weblink.Command + " --cluster " + shell.Quote(l.ClusterFile())
}

// DescribePage tells the user how to open the lab's web UI at address. With showSecrets, it returns the owner's link,
// and otherwise the address and the command that prints the link.
func (l *Lab) DescribePage(address string, showSecrets bool) string {
	if showSecrets {
		if link, err := l.pageLink(address); err == nil { // otherwise the command reports the error
			return link
		}
	}
	return address + "   to print the owner's link: " + l.PageLinkCommand()
}

func (l *Lab) pageLink(address string) (string, error) {
	cluster, err := l.readCluster()
	if err != nil {
		return "", err
	}
	return weblink.Owner{Cluster: cluster}.Link(address)
}

// HasPage reports whether pid is the process that serves the lab's web UI. It returns false if the lab has been removed
// or is down.
func (l *Lab) HasPage(pid int) bool {
	s, err := l.load()
	return err == nil && s.Page != nil && s.Page.Pid == pid
}

// printPage starts the web UI if it was requested and prints its URL. A failure to start is not fatal, because the
// cluster works without the web UI.
func (u *startup) printPage(ctx context.Context, conn commander) {
	// First stop the previous web UI process, which is still running if only the daemons were killed.
	if err := terminate(ctx, withProcess(u.s.page()), time.Second); err != nil {
		u.print("%-11s %v", "page", err)
	}
	if !u.opts.Page {
		return
	}
	if err := u.runPage(ctx, conn); err != nil {
		u.print("%-11s not started: %v", "page", err)
		return
	}
	u.print("%-11s %s", "page", u.l.DescribePage(u.s.Page.url(), u.opts.ShowSecrets))
}

// runPage starts the web UI and waits until it is ready. A failure is recorded, so that the next Up tries again.
func (u *startup) runPage(ctx context.Context, conn commander) error {
	if u.s.Page == nil {
		u.s.Page = u.l.newBeside(pageKind)
	}
	if err := u.l.startPage(u.s, u.opts.PageAt); err != nil {
		u.s.Page.setExited(Dead)
		return err
	}
	if err := u.awaitBeside(ctx, conn, u.s.Page); err != nil {
		return err
	}
	// The web UI exits unless it finds its pid in lab.json, which cannot wait for a gateway that is slow to start.
	return u.l.save(u.s)
}
