package chaos

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab/chaos/live"
	"zeph/internal/lab/deployment"
	"zeph/pkg/client"
)

// UserCluster is the user's lab or Compose project, into which single commands inject faults, without a workload.
//
// Its methods select daemons with words: the selectors of scenario steps in either spelling, or any CRUSH bucket.
type UserCluster struct {
	*live.Found
	timeout time.Duration // the user's limit for a request to the monitors; 0 for the default
}

// OpenUserCluster finds the cluster that any other command would use. The caller must call Close.
func OpenUserCluster(ctx context.Context, o client.OpenOptions) (*UserCluster, error) {
	found, err := live.Find(ctx, o)
	if err != nil {
		return nil, err
	}
	return &UserCluster{found, o.Timeout}, nil
}

// Select returns the daemons that words select.
func (u *UserCluster) Select(ctx context.Context, words ...string) ([]string, error) {
	r, err := u.readRoster(ctx, needOf(words))
	if err != nil {
		return nil, err
	}
	return r.selectAll(words, nil)
}

// Injected is the effect of UserCluster.Start.
type Injected struct {
	deployment.Outcome
	Daemons []string // all daemons of the cluster; nil if they are not known
	Skipped []string // the selected daemons that were not running
}

// Start injects a fault whose Side and From are words. After an error, it still returns what it has injected.
func (u *UserCluster) Start(ctx context.Context, f fault.Fault, duration time.Duration) (result Injected, err error) {
	if err := u.Can(f.Verb); err != nil {
		return result, err
	}
	words := selectorsIn(f.Side)
	r, err := u.readRoster(ctx, needOf(slices.Concat(words, f.From)))
	if err != nil {
		return result, err
	}
	if f.Side, err = r.selectAll(words, nil); err != nil {
		return result, err
	}
	f.As = r.groups
	if r.isComplete() {
		result.Daemons = r.all()
	}
	if f.IsNetwork() {
		err = r.selectOtherSide(&f)
	} else if slices.ContainsFunc(f.Side, r.isRunning) { // otherwise the attempt says what is wrong
		result.Skipped = slices.DeleteFunc(slices.Clone(f.Side), r.isRunning)
		f.Side = slices.DeleteFunc(f.Side, func(name string) bool { return !r.isRunning(name) })
	}
	if err == nil {
		result.Outcome, err = deployment.Start(ctx, u.Deployment, f, duration, r.running)
	}
	return result, err
}

// Healed is the effect of UserCluster.Heal.
type Healed struct {
	Healed  []fault.Fault
	Removed []fault.Fault // their daemons are no longer part of the cluster, and were not started
	Run     string        // the directory of an abandoned chaos run that was undone; empty if there was none

	WasCorrupt bool // the list was corrupt, so Deployment.Release has undone what it could instead
}

// Heal ends the faults that concern the selected daemons, or all if there are no words. A word means what it meant when
// a fault was injected with it, so "leader" is the monitor that was the leader then.
func (u *UserCluster) Heal(ctx context.Context, words ...string) (result Healed, err error) {
	active, err := u.Faults(ctx)
	if errors.Is(err, fault.ErrCorrupt) && len(words) == 0 {
		err := u.Release(ctx)
		return Healed{WasCorrupt: err == nil}, err
	}
	if err != nil {
		return result, err
	}
	daemons, err := u.selectVictims(ctx, selectorsIn(words), active)
	if err != nil {
		return result, err
	}
	// Starting daemons comes last, because the monitors may first have to recover to say who is still a member.
	var first, exitedOSDs, exitedMons []fault.Fault
	for _, f := range fault.Concerning(active, daemons) {
		switch {
		case f.OfRun:
		case !f.EndsProcess():
			first = append(first, f)
		case deployment.IsOSD(f.Daemon()):
			exitedOSDs = append(exitedOSDs, f)
		default:
			exitedMons = append(exitedMons, f)
		}
	}
	result.Healed, err = deployment.Heal(ctx, u.Deployment, first)
	err = errors.Join(err, u.restart(ctx, exitedMons, &result), u.restart(ctx, exitedOSDs, &result))
	if len(words) == 0 && slices.ContainsFunc(active, func(f fault.Fault) bool { return f.OfRun }) {
		var errRun error
		result.Run, errRun = u.UndoAbandonedRun(ctx)
		err = errors.Join(err, errRun)
	}
	return result, err
}

// restart undoes kills and stops, except for daemons that an operator has since removed from the cluster. Without a
// quorum it starts them all, and the monitors later reject any that is not a member.
func (u *UserCluster) restart(ctx context.Context, faults []fault.Fault, result *Healed) error {
	if len(faults) == 0 {
		return nil
	}
	r, err := u.readRoster(ctx, helpful)
	if err != nil {
		return err
	}
	var members, removed []fault.Fault
	for _, f := range faults {
		if r.members != nil && !slices.Contains(r.members, f.Side[0]) {
			removed = append(removed, f)
		} else {
			members = append(members, f)
		}
	}
	healed, err := deployment.Heal(ctx, u.Deployment, members)
	result.Healed, result.Removed = append(result.Healed, healed...), append(result.Removed, removed...)
	return errors.Join(err, u.List().End(removed))
}

// selectVictims returns the daemons that words select. It asks the monitors only about words that no fault explains.
func (u *UserCluster) selectVictims(ctx context.Context, words []string, active []fault.Fault) ([]string, error) {
	var daemons, unknown []string
	for _, word := range words {
		name, before := spell(word), len(daemons)
		for _, f := range active {
			daemons = append(daemons, f.As[name]...)
			if slices.Contains(f.Side, name) || (slices.Contains(f.From, name) && name != fault.Others) {
				daemons = append(daemons, name)
			}
		}
		if len(daemons) == before {
			unknown = append(unknown, word)
		}
	}
	if len(unknown) > 0 {
		more, err := u.Select(ctx, unknown...)
		if err != nil {
			return nil, err
		}
		daemons = append(daemons, more...)
	}
	return fault.SortedSet(daemons), nil
}

// ErrSelection is matched by the error for words that do not select daemons of the cluster.
var ErrSelection = errors.New("invalid selection of daemons")

type selectionError string

func (e selectionError) Error() string      { return string(e) }
func (selectionError) Is(target error) bool { return target == ErrSelection }

// ServeGate is the part of a UserCluster or a run that executes in a container of a Compose project, where it can reach
// the volume with the faults. It serves requests until in ends.
func ServeGate(in io.Reader, out io.Writer) error {
	dir := os.Getenv(fault.DirEnv)
	if dir == "" {
		return fmt.Errorf("%s is not set: this command is for the containers of a Compose project", fault.DirEnv)
	}
	return deployment.Serve(fault.Dir(dir), in, out)
}
