package lab

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"zeph/internal/fault"
	"zeph/internal/run/runninglab"
)

// ErrNoCuts means that the lab was created without the packet filter that a network fault needs.
var ErrNoCuts = errors.New("this network fault needs a lab with a packet filter: create one with zeph lab up --cuts")

// CanCut returns nil if this machine can filter the packets of daemons that listen on host, and otherwise an error that
// explains why not.
func CanCut(host string) error {
	if os.Getuid() != 0 {
		return errors.New("the packet filter requires root")
	}
	for _, tool := range []string{"iptables", "iptables-restore"} {
		if _, err := exec.LookPath(tool); err != nil {
			return fmt.Errorf("the packet filter requires %s: apt-get install iptables", tool)
		}
	}
	if ip := net.ParseIP(host); ip != nil && ip.To4() == nil {
		return fmt.Errorf("the packet filter requires an IPv4 address, not %s", host)
	}
	return nil
}

// CanDelay returns nil if this machine can delay packets, and otherwise an error that explains why not.
func CanDelay() error {
	if err := CanCut(""); err != nil {
		return err
	}
	q, err := OpenQueue("", 0)
	if err != nil {
		return err
	}
	return q.Close()
}

// FilterNamespace returns the network namespace of the lab's packet filter, or "" for this process's own.
func (l *Lab) FilterNamespace() (string, error) {
	s, err := l.load()
	if err != nil || !s.Netns {
		return "", err
	}
	return l.namespace(router), nil
}

// Cuts returns the faults that a packet filter makes, as one for each daemon, in a cluster with the given daemons.
func Cuts(listed []fault.Fault, daemons []string) (cuts []fault.Fault) {
	for _, f := range fault.Matching(listed, (*fault.Fault).IsFiltered) {
		cuts = append(cuts, f.Split(daemons)...)
	}
	return cuts
}

// Filter is a custom iptables chain for TCP packets, called from one of the built-in chains. Its rules outlive this
// process, so each rule carries an iptables comment that names its owner. The comment makes it possible to find and
// remove the rules of a lab that no longer exists.
type Filter struct {
	Hook  string // the built-in chain that jumps to this one
	Owner string // iptables comment that identifies the owner, such as "zeph lab DIR"
	Table string // iptables table that holds Hook and this chain; empty means "filter"
}

const chainPrefix = "ZEPH-"

func (l *Lab) filter() Filter { return Filter{Hook: "OUTPUT", Owner: ownerPrefix + l.dir} }

func (f Filter) chain() string { return chainPrefix + runninglab.FolderHash(f.Owner) }

// Set replaces all rules atomically.
func (f Filter) Set(rules []string) error {
	text := "*" + f.table() + "\n:" + f.chain() + " - [0:0]\n"
	for _, r := range rules {
		text += "-A " + f.chain() + " " + r + "\n"
	}
	if err := run(text+"COMMIT\n", "iptables-restore", "-w", "10", "--noflush"); err != nil {
		return err
	}
	if f.call("-C", f.jump()...) == nil {
		return nil
	}
	return f.call("-I", f.jump()...)
}

func (f Filter) table() string { return cmp.Or(f.Table, "filter") }

// call runs an iptables command on the table.
func (f Filter) call(what string, args ...string) error {
	return run("", "iptables", append([]string{"-w", "10", "-t", f.table(), what}, args...)...)
}

func (f Filter) jump() []string {
	return []string{f.Hook, "-p", "tcp", "-m", "comment", "--comment", f.Owner, "-j", f.chain()}
}

// Remove removes the chain and the rule that jumps to it. It returns nil if they do not exist.
func (f Filter) Remove() error {
	for f.call("-C", f.jump()...) == nil {
		if err := f.call("-D", f.jump()...); err != nil {
			return err
		}
	}
	if f.call("-F", f.chain()) != nil {
		return nil // the chain does not exist
	}
	return f.call("-X", f.chain())
}

// CutRules collects the packet filter rules for several cuts, grouped by whether they drop packets, refuse connections
// or queue packets.
type CutRules struct{ drop, refuse, lose, queue []string }

// unreadQueue is the number of a netfilter queue that no process opens, so its packets vanish. DROP would not do for
// random loss: in the OUTPUT chain it returns an error to TCP, which then knows that the packet was never sent.
const unreadQueue = 1<<16 - 1

// Add adds the rules for a cut, one for each match expression in packets.
func (r *CutRules) Add(c fault.Fault, packets []string) {
	for _, p := range packets {
		switch {
		case c.Verb == fault.Delay || c.Verb == fault.Choke:
			// With --queue-bypass, packets pass without delay if no process has the queue open.
			r.queue = append(r.queue, fmt.Sprint(p, " -j NFQUEUE --queue-bypass --queue-num ", c.Queue))
		case c.Verb == fault.Drop:
			// Both ends of a link may name its packets, but each packet must get only one chance to be lost.
			random := p + " -m statistic --mode random"
			r.lose = slices.DeleteFunc(r.lose, func(rule string) bool { return strings.HasPrefix(rule, random) })
			share := float64(c.Share) / 100_00
			r.lose = append(r.lose, fmt.Sprintf("%s --probability %f -j NFQUEUE --queue-num %d", random, share, unreadQueue))
		case c.Verb == fault.Refuse:
			r.refuse = append(r.refuse, p+" -j REJECT --reject-with tcp-reset")
		default:
			r.drop = append(r.drop, p+" -j DROP")
		}
	}
}

// All returns the rules in evaluation order. DROP rules come before REJECT rules, because a packet that a partition
// drops silently must not trigger a reset. Queue rules come last, because a packet released from a queue skips the
// remaining rules.
func (r *CutRules) All() []string { return slices.Concat(r.drop, r.refuse, r.lose, r.queue) }

// removeStaleRules removes rules left behind by labs that have no running daemon.
func removeStaleRules() error {
	out, err := exec.Command("iptables", "-w", "10", "-S", "OUTPUT").Output()
	if err != nil {
		return fmt.Errorf("iptables -S OUTPUT: %w", err)
	}
	for line := range strings.Lines(string(out)) {
		_, dir, ok := strings.Cut(line, `--comment "zeph lab `)
		dir, _, ok2 := strings.Cut(dir, `" -j `+chainPrefix)
		if !ok || !ok2 {
			continue
		}
		l := &Lab{dir: filepath.Clean(dir)}
		if s, err := l.load(); err == nil && len(s.running()) > 0 {
			continue
		}
		if err := errors.Join(l.filter().Remove(), l.detours().Remove()); err != nil {
			return err
		}
	}
	return nil
}

// ports returns an iptables match expression for the ports that a daemon listens on. end is "s" to match them as source
// ports, or "d" to match them as destination ports.
func ports(end string, d *Daemon) string {
	var list []string
	for _, a := range d.allAddresses() {
		if _, port, err := net.SplitHostPort(strings.TrimPrefix(a.Addr, "tcp://")); err == nil {
			list = append(list, port)
		}
	}
	return fmt.Sprintf(" -m multiport --%sports %s", end, strings.Join(list, ","))
}

// run runs an external command.
func run(stdin, program string, args ...string) error {
	cmd := exec.Command(program, args...)
	cmd.Stdin = strings.NewReader(stdin)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", program, err, lastLines(out))
	}
	return nil
}
