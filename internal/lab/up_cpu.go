package lab

import (
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"zeph/internal/run/proctime"
	"zeph/internal/text/units"
	"zeph/pkg/status"
)

const (
	cpuSampleEvery = 2 * time.Second
	// starvedPercent is the share of their time that the daemons must spend waiting for a CPU to count as starved.
	starvedPercent = 20
	// slowMemory is how long the daemons' averages of commit and ping times remember a shortage of CPU time.
	slowMemory = 20 * time.Second
)

// cpuWait measures how much of their time a lab's daemons spend waiting for a CPU.
type cpuWait struct {
	waited func(pid int) (time.Duration, error) // nil means proctime.Waited

	mu        sync.Mutex
	sampledAt time.Time
	last      map[int]time.Duration // by pid
	percent   int                   // between the last two samples; 0 if unknown
}

// isStarved samples the processes if that is due, and reports whether they are short of CPU time.
func (c *cpuWait) isStarved(pids []int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if passed := time.Since(c.sampledAt); passed >= cpuSampleEvery {
		c.sample(pids, passed)
	}
	return c.percent >= starvedPercent
}

func (c *cpuWait) sample(pids []int, passed time.Duration) {
	waited := c.waited
	if waited == nil {
		waited = proctime.Waited
	}
	const most = 16 // enough for an average
	next := make(map[int]time.Duration)
	var sum, whole time.Duration
	for _, pid := range pids[:min(len(pids), most)] {
		now, err := waited(pid)
		if err != nil {
			continue
		}
		next[pid] = now
		if before, ok := c.last[pid]; ok {
			sum, whole = sum+max(0, now-before), whole+passed
		}
	}
	c.sampledAt, c.last, c.percent = time.Now(), next, int(100*sum/max(whole, 1))
}

// cpuShortage measures and describes the daemons' shortage of CPU time. It returns "" if they have enough, or if that is
// unknown.
func (u *startup) cpuShortage() string {
	u.running.Lock()
	pids := slices.Clone(u.running.pids)
	u.running.Unlock()
	if !u.cpu.isStarved(pids) {
		return ""
	}
	u.progress.noteStarved()
	return fmt.Sprintf("%s are short of CPU time on this machine's %s",
		units.CountText(len(pids), "daemon"), units.CountText(runtime.NumCPU(), "CPU"))
}

// explainHealth joins the summaries of the health checks. A daemon that is short of CPU time also measures its disk and
// its network as slow, so those checks then give way to their cause.
func (u *startup) explainHealth(h status.Health) string {
	shortage := u.cpuShortage()
	if shortage == "" && u.progress.wasStarvedWithin(slowMemory) {
		shortage = "the daemons were short of CPU time a moment ago"
	}
	if shortage == "" {
		return summaries(h)
	}
	h.Checks = slices.DeleteFunc(slices.Clone(h.Checks), func(c status.Check) bool {
		return slices.Contains([]string{"MON_SLOW_COMMIT", "OSD_SLOW_COMMIT", "OSD_SLOW_PING_TIME_BACK", "OSD_HEARTBEAT"}, c.Code)
	})
	h.Checks = append(h.Checks, status.Check{Summary: shortage})
	return summaries(h)
}
