package scenario

import (
	"cmp"
	"strconv"
	"strings"
	"time"
)

// Command is an operator's command.
type Command struct {
	Name string   // such as "osd out"
	Args []string // alternating names and values
	PG   string   // the PG whose primary receives the command; empty if the command goes to the monitors
}

// Commands returns the operator commands that apply and undo a step. The step's verb must have ByCommand set. The osds
// argument lists the OSDs that the step selected. The commands of a create step must be sent in order.
func (s *Step) Commands(l *Layout, osds []string) (do, undo []Command) {
	toOSDs := func(name string, args ...string) (all []Command) {
		for _, osd := range osds {
			all = append(all, Command{Name: name, Args: append([]string{"id", strings.TrimPrefix(osd, "osd.")}, args...)})
		}
		return all
	}
	toPGs := func(name string) (all []Command) {
		for _, pg := range l.selectPGs(s.Selectors()) {
			all = append(all, Command{Name: name, PG: pg})
		}
		return all
	}
	switch s.Do {
	case "out":
		return toOSDs("osd out"), toOSDs("osd in")
	case "in":
		return toOSDs("osd in"), toOSDs("osd out")
	case "down":
		return toOSDs("osd down"), nil
	case "reweight":
		return toOSDs("osd reweight", "weight", s.To), toOSDs("osd reweight", "weight", "1")
	case "drain":
		return toOSDs("osd drain", "yes", "true"), nil
	case "weight":
		for _, osd := range osds {
			do = append(do, Command{Name: "crush weight", Args: []string{"name", osd, "weight", s.To}})
		}
		return do, nil
	case "create":
		if p := s.NewPool(); p.K > 0 {
			return p.ErasureCommands(), nil
		}
		args := []string{"name", s.Pool, "pg_num", strconv.Itoa(s.PGs), "size", strconv.Itoa(s.Size), "yes", "true"}
		if s.Min > 0 {
			args = append(args, "min_size", strconv.Itoa(s.Min))
		}
		return []Command{{Name: "pool create", Args: args}}, nil
	case "flag":
		flag := []string{"flag", s.Flag}
		return []Command{{Name: "flag set", Args: flag}}, []Command{{Name: "flag unset", Args: flag}}
	case "balancer":
		on, off := []Command{{Name: "balancer on"}}, []Command{{Name: "balancer off"}}
		if s.To == "off" {
			return off, on
		}
		return on, off
	case "pool":
		set := SetPool(cmp.Or(s.Pool, l.FirstPool), s.Size, s.Min, s.Lease)
		if s.PGs > 0 {
			set.Args = append(set.Args, "pg_num", strconv.Itoa(s.PGs))
		}
		return []Command{set}, nil
	case "scrub":
		if s.Deep {
			return toPGs("pg deep-scrub"), nil
		}
		return toPGs("pg scrub"), nil
	case "repair":
		return toPGs("pg repair"), nil
	}
	return nil, nil
}

// SetPool returns the command that changes a pool's size, min_size and read_lease_interval. A zero argument leaves the
// corresponding setting unchanged.
func SetPool(name string, size, minSize int, lease time.Duration) Command {
	args := []string{"name", name, "yes", "true"}
	if size > 0 {
		args = append(args, "size", strconv.Itoa(size))
	}
	if minSize > 0 {
		args = append(args, "min_size", strconv.Itoa(minSize))
	}
	if lease > 0 {
		args = append(args, "read_lease_interval", Millis(lease))
	}
	return Command{Name: "pool set", Args: args}
}

// Millis formats a duration for commands and settings, in milliseconds.
func Millis(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) + "ms" }
