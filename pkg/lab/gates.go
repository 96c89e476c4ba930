package lab

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"zeph/internal/cutgate"
)

// In a lab without a packet filter, the daemons enforce partitions themselves; see package cutgate.

// gateFile returns the path of a daemon's partition rules file. The daemon reads the file and blocks the listed traffic
// itself.
func (l *Lab) gateFile(d *Daemon) string { return filepath.Join(l.dir, "cuts", d.Name) }

// gateEnv returns the environment variable that points a daemon to its partition rules file. It returns nil if the lab
// uses a packet filter instead.
func (l *Lab) gateEnv(s *state, d *Daemon) []string {
	if s.supportsCuts() {
		return nil
	}
	return []string{cutgate.Env + "=" + l.gateFile(d)}
}

// checkGates returns an error if c needs a packet filter, so that the daemons cannot enforce it themselves.
func (l *Lab) checkGates(s *state, c Cut) error {
	if c.Refuse || c.Large || c.Port != "" || c.Queue > 0 || c.Loss > 0 || slices.Contains(c.From, Clients) {
		return fmt.Errorf("%s: %w", l.dir, ErrNoCuts)
	}
	for _, d := range s.running() {
		if !cutgate.IsObeyed(l.gateFile(d), d.Pid) {
			return fmt.Errorf("%s is still starting, or must be restarted with this release; until then, %w", d.Name, ErrNoCuts)
		}
	}
	return nil
}

// writeGates rewrites each daemon's partition rules file to match the lab's current cuts.
func (l *Lab) writeGates(s *state) error {
	var err error
	for _, d := range s.Daemons {
		err = errors.Join(err, cutgate.Write(l.gateFile(d), s.gateRules(d)))
	}
	return err
}

// gateRules returns the partition rules that d must enforce: the peer ports to block in each direction.
func (s *state) gateRules(d *Daemon) cutgate.Rules {
	var r cutgate.Rules
	block := func(port int, out, in bool) {
		if out {
			r.Out = append(r.Out, port)
		}
		if in {
			r.In = append(r.In, port)
		}
	}
	for _, c := range s.Cuts {
		out, in := c.Direction != In, c.Direction != Out
		if c.Daemon == d.Name && len(c.From) == 0 {
			block(cutgate.Everyone, out, in)
			continue
		}
		for _, peer := range s.Daemons {
			for _, a := range peer.allAddresses() {
				switch {
				case c.Daemon == d.Name && slices.Contains(c.From, peer.Name):
					block(cutgate.PortOf(a.Addr), out, in)
				case c.Daemon == peer.Name && (len(c.From) == 0 || slices.Contains(c.From, d.Name)):
					block(cutgate.PortOf(a.Addr), in, out)
				}
			}
		}
	}
	return r
}
