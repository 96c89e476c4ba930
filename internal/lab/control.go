package lab

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"zeph/internal/run/runninglab"
)

// Kill kills a daemon with SIGKILL, simulating a crash.
func (l *Lab) Kill(ctx context.Context, name string) error {
	return l.withRunning(ctx, name, func(d *Daemon) error { return kill(d) })
}

// Stop stops a daemon with SIGTERM and waits for it to exit.
func (l *Lab) Stop(ctx context.Context, name string) error {
	return l.withRunning(ctx, name, func(d *Daemon) error { return terminate(ctx, []*Daemon{d}, exitTimeout) })
}

// Pause suspends a daemon with SIGSTOP. Its sockets stay open, but it does not respond.
func (l *Lab) Pause(ctx context.Context, name string) error {
	return l.withRunning(ctx, name, func(d *Daemon) error { return d.signalAndWait(ctx, syscall.SIGSTOP, Paused) })
}

// Resume resumes a paused daemon with SIGCONT.
func (l *Lab) Resume(ctx context.Context, name string) error {
	return l.withRunning(ctx, name, func(d *Daemon) error {
		if d.currentState() != Paused {
			return fmt.Errorf("%s is not paused", name)
		}
		return l.resume(ctx, d)
	})
}

func (l *Lab) resume(ctx context.Context, d *Daemon) error {
	l.noteRunning(d)
	return d.signalAndWait(ctx, syscall.SIGCONT, Running)
}

// signalAndWait sends a signal and waits for the process to reach the given state, which can take a while if the
// process is in a system call.
func (d *Daemon) signalAndWait(ctx context.Context, sig syscall.Signal, to State) error {
	if err := d.signal(sig); err != nil {
		return err
	}
	for end := time.Now().Add(exitTimeout); d.currentState() != to; {
		if time.Now().After(end) {
			return fmt.Errorf("%s: pid %d is %s, expected %s after %v", d.Name, d.Pid, d.currentState(), to, sig)
		}
		if err := Sleep(ctx, pollInterval/10); err != nil {
			return err
		}
	}
	return nil
}

// withRunning calls do for the named daemon, which must be running or paused.
func (l *Lab) withRunning(ctx context.Context, name string, do func(*Daemon) error) error {
	return l.update(ctx, func(s *state) error {
		d, err := s.find(name)
		if err != nil {
			return err
		}
		if d.hasExited() {
			return fmt.Errorf("%s is not running: it is %s", name, d.currentState())
		}
		return do(d)
	})
}

// readyTimeout is how long a single daemon may take to become ready.
const readyTimeout = 30 * time.Second

// Start restarts a daemon that has exited, with its existing data, and waits until it is ready.
func (l *Lab) Start(ctx context.Context, name string) error {
	var started Daemon
	err := l.update(ctx, func(s *state) error {
		d, err := s.find(name)
		if err != nil {
			return err
		}
		if d.currentState() == Paused {
			return fmt.Errorf("%s is already running, but paused; resume it: zeph lab %s resume %s", name, d.Kind, d.ID())
		}
		if !d.hasExited() {
			return fmt.Errorf("%s is already running: it is %s, pid %d", name, d.currentState(), d.Pid)
		}
		if by := s.removed()[name]; by != "" {
			return &NotMemberError{name, by}
		}
		err = l.launch(s, d)
		started = *d
		return err
	})
	if err != nil {
		return err
	}
	return l.awaitStarted(ctx, &started)
}

// awaitStarted waits until a daemon is ready. Only then is a monitor's reports port known to the packet filter.
func (l *Lab) awaitStarted(ctx context.Context, d *Daemon) error {
	if err := d.awaitReady(ctx); err != nil || d.Kind != Mon {
		return err
	}
	return l.update(ctx, l.refreshFilter)
}

// awaitReady waits up to readyTimeout for a daemon to become ready. Callers release the lab's lock first, so that other
// processes can use the lab in the meantime.
func (d *Daemon) awaitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	return d.pollReady(ctx, pollInterval)
}

// AddOSD creates and starts an OSD, and returns its name. A negative id selects the lowest free id. The at argument is
// the CRUSH location; if it is empty, the location with the fewest OSDs is used. AddOSD does not hold the lab's lock
// while it creates the data directory, so that concurrent calls start their OSDs at about the same time. If the OSDs
// came up one at a time, each would trigger another round of peering.
func (l *Lab) AddOSD(ctx context.Context, id int, at string) (string, error) {
	var s *state
	var added *Daemon
	err := l.update(ctx, func(now *state) error {
		s = now
		if id < 0 {
			id = s.freeID()
		}
		if _, err := s.find(osdName(id)); err == nil {
			return fmt.Errorf("%s already exists", osdName(id))
		}
		if at == "" {
			at = s.emptiestLocation()
		}
		added = l.newDaemon(OSD, strconv.Itoa(id), at)
		self, _ := runninglab.FindProcess(os.Getpid())
		added.Unmade, added.Adder, added.AdderBegan = true, os.Getpid(), self.Began
		s.add(added)
		return nil
	})
	if err != nil {
		return "", err
	}
	made := l.mkfs(ctx, s, added)
	err = l.update(context.WithoutCancel(ctx), func(s *state) error {
		d, err := s.find(added.Name)
		if err != nil {
			return err
		}
		added = d
		d.setMade()
		err = made
		if err == nil {
			err = l.setUpNetwork(s)
		}
		if err == nil {
			err = l.launch(s, d)
		}
		if err != nil {
			s.Daemons = slices.DeleteFunc(s.Daemons, func(o *Daemon) bool { return o == d })
		}
		return err
	})
	if err != nil {
		return "", err
	}
	return added.Name, added.awaitReady(ctx)
}

func (s *state) freeID() int {
	for id := 0; ; id++ {
		if _, err := s.find(osdName(id)); err != nil {
			return id
		}
	}
}

// emptiestLocation returns the location with the fewest OSDs, breaking ties by name.
func (s *state) emptiestLocation() string {
	count := make(map[string]int)
	var places []string
	for _, d := range s.daemonsOf(OSD) {
		if count[d.Location]++; count[d.Location] == 1 {
			places = append(places, d.Location)
		}
	}
	if len(places) == 0 {
		return location(0, 0)
	}
	slices.SortStableFunc(places, func(a, b string) int {
		if count[a] != count[b] {
			return count[a] - count[b]
		}
		return strings.Compare(a, b)
	})
	return places[0]
}
