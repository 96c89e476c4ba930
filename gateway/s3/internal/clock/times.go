package clock

import (
	"errors"
	"fmt"
	"time"

	"zeph/internal/text/units"
)

const (
	// Tolerance is how far the two clocks may differ. It is what S3 signatures allow between a client and the gateway.
	Tolerance = 15 * time.Minute

	// noise is the largest difference between two times that is put down to the delay of messages.
	noise = 2 * time.Second
)

// The reasons for which a decision that depends on the time cannot be made.
var (
	ErrUnknown = errors.New("no majority of the monitors has reported the same time")
	ErrSkew    = errors.New("the clocks disagree")
)

// Times is what the two clocks said at one instant. Each kind of decision has a method that picks its time. All times
// are in UTC.
type Times struct {
	local     time.Time
	cluster   time.Time     // zero if the monitors have never reported their time
	confirmed bool          // a majority of the monitors has recently confirmed cluster
	tentative bool          // cluster is from the first few seconds of readings, none of which has been confirmed
	lead      time.Duration // how far the gateway's clock was ahead, at least, when cluster was read
	failure   error         // why the last reading failed, or nil
}

// skew returns how far the gateway's clock is ahead of the cluster's time, or 0 if that is unknown.
func (t Times) skew() time.Duration {
	if t.cluster.IsZero() {
		return 0
	}
	return t.local.Sub(t.cluster)
}

// Skewed reports whether the clocks are known to differ by more than Tolerance.
func (t Times) Skewed() bool { return t.skew().Abs() > Tolerance }

// Cluster returns the time on which all gateways agree, or the gateway's own if that is close or the only one known.
func (t Times) Cluster() time.Time {
	if t.skew().Abs() <= noise {
		return t.local
	}
	return t.cluster
}

// Earliest returns the earlier of the two times.
func (t Times) Earliest() time.Time {
	if t.skew() > 0 {
		return t.cluster
	}
	return t.local
}

// Latest returns the later of the two times.
func (t Times) Latest() time.Time {
	if t.skew() < 0 {
		return t.cluster
	}
	return t.local
}

// canDate reports whether a date may be stored. The first readings can show the time of one wrong monitor, if another
// has yet to report after an election, so they count only if the gateway's clock agrees.
func (t Times) canDate() bool {
	doubtful := t.tentative && t.Skewed()
	return !t.cluster.IsZero() && !doubtful
}

// Stamp returns the date for a write, which is never before the cluster's time. A gateway that is minutes ahead dates
// by the cluster's time, because sync tools compare dates. Beyond Tolerance, it may be the monitors that are wrong, and
// the later time is the one that cannot make an object expire early.
func (t Times) Stamp() (time.Time, error) {
	if !t.canDate() {
		return time.Time{}, t.unknown()
	}
	if t.lead > noise && t.lead <= Tolerance {
		t.local = t.local.Add(-t.lead)
	}
	return t.Latest(), nil
}

// RetainFrom returns the start of a default retention. That cannot be corrected later, so the clocks must agree.
func (t Times) RetainFrom() (time.Time, error) {
	if !t.canDate() {
		return time.Time{}, t.unknown()
	}
	return t.Latest(), t.checkSkew()
}

// Passed returns a time that has passed by both clocks. If it also returns ErrUnknown, the time is only a guess, and
// nothing may be destroyed because of it.
func (t Times) Passed() (time.Time, error) {
	if !t.confirmed {
		return t.Earliest(), t.unknown()
	}
	return t.Earliest(), nil
}

// Agreed is like Passed, but also fails if the clocks differ by more than Tolerance.
func (t Times) Agreed() (time.Time, error) {
	if err := t.checkSkew(); err != nil {
		return t.Earliest(), err
	}
	return t.Passed()
}

func (t Times) checkSkew() error {
	if !t.Skewed() {
		return nil
	}
	direction := "ahead of"
	if t.skew() < 0 {
		direction = "behind"
	}
	by := units.SecondsText(int64(t.skew().Abs() / time.Second))
	return fmt.Errorf("%w: the gateway's is %s %s the monitors'", ErrSkew, by, direction)
}

func (t Times) unknown() error {
	if t.failure == nil {
		return ErrUnknown
	}
	return fmt.Errorf("%w (%v)", ErrUnknown, t.failure)
}
