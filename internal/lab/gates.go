package lab

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"zeph/internal/net/cutgate"
)

// In a lab without a packet filter, the daemons enforce cuts themselves; see package cutgate. In every lab, they also
// enforce the faults that expire, which are not part of the lab's state.

// FaultsDir returns the directory in which the lab's daemons find the faults of zeph chaos cut and zeph chaos delay.
func (l *Lab) FaultsDir() string { return filepath.Join(l.dir, "cuts") }

func (l *Lab) expiringFaults() cutgate.Dir { return cutgate.Dir(l.FaultsDir()) }

// gateFile returns the path of a daemon's partition rules file. The daemon reads the file and blocks the listed traffic
// itself.
func (l *Lab) gateFile(d *Daemon) string { return filepath.Join(l.FaultsDir(), d.Name) }

// gateEnv returns the environment variable that gives a daemon its gate.
func (l *Lab) gateEnv(d *Daemon) []string { return []string{cutgate.Env + "=" + l.gateFile(d)} }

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
