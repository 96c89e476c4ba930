//go:build !linux

package realtime

import "time"

// sinceBoot returns the time since the process started. Whether that includes time spent suspended depends on the
// system. On systems where it does not, a machine that was suspended must not serve reads under the leases that it held
// before the suspend.
func sinceBoot() time.Duration { return sinceStart() }
