package daemon

import (
	"context"
	"math"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// memoryShare is the percentage of a cgroup's memory limit that the Go runtime may use. The rest is left for the page
// cache, mapped files and socket buffers, which count against the same limit. Ceph uses the same default percentage to
// derive osd_memory_target from a cgroup limit.
const memoryShare = 80

const (
	memoryEvery = 5 * time.Second // how often the cgroup's limit is read, because it may change
	// the process's cgroup is looked up only once per this many reads, as the lookup is expensive
	findEvery = 12
)

// KeepWithinMemory keeps the Go runtime's memory limit in line with the process's cgroup until ctx is done. GOMEMLIMIT
// in the environment takes precedence. Main calls it.
func KeepWithinMemory(ctx context.Context) {
	if os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	files := limitFiles("/")
	setMemoryLimit(files)
	go func() {
		for n := 1; sleepUntilNext(ctx, memoryEvery); n++ {
			if n%findEvery == 0 {
				files = limitFiles("/")
			}
			setMemoryLimit(files)
		}
	}()
}

// sockets is the state of LeaveRoomForSockets. Its lock is held while the runtime's limit is changed.
var sockets struct {
	sync.Mutex
	percent int64 // the part of the runtime's limit that is left to them
}

// LeaveRoomForSockets lowers the Go runtime's memory limit by a quarter, if there is one. It is for a server with
// thousands of connections, because cgroup v2 charges their buffers to it. Call it before sizing any budget.
func LeaveRoomForSockets() {
	sockets.Lock()
	defer sockets.Unlock()
	if sockets.percent > 0 {
		return
	}
	sockets.percent = 25
	if n := Memory(); n > 0 {
		debug.SetMemoryLimit(withoutSockets(n))
	}
}

func withoutSockets(limit int64) int64 { return limit - limit/100*sockets.percent }

// setMemoryLimit sets the Go runtime's memory limit from the given cgroup files.
func setMemoryLimit(files []string) {
	sockets.Lock()
	defer sockets.Unlock()
	limit := int64(math.MaxInt64)
	if n := leastLimit(files); n > 0 {
		limit = withoutSockets(n / 100 * memoryShare)
	}
	if debug.SetMemoryLimit(-1) != limit {
		debug.SetMemoryLimit(limit)
	}
}

// Memory returns how many bytes the Go runtime may use, according to GOMEMLIMIT or the cgroup, or 0 if there is no
// limit.
func Memory() int64 {
	if n := debug.SetMemoryLimit(-1); n < math.MaxInt64 {
		return n
	}
	return 0
}

// AvailableMemory returns how many bytes this process could use: what the machine has available, but no more than
// GOMEMLIMIT and the process's cgroups allow. It returns 0 if it knows none of these.
func AvailableMemory() uint64 {
	limits := []int64{Memory(), leastLimit(limitFiles("/"))}
	info, _ := os.ReadFile("/proc/meminfo") // only Linux has it
	if _, rest, ok := strings.Cut(string(info), "MemAvailable:"); ok {
		kilobytes, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
		n, _ := strconv.ParseInt(kilobytes, 10, 64)
		limits = append(limits, n<<10)
	}
	if limits = slices.DeleteFunc(limits, func(n int64) bool { return n <= 0 }); len(limits) == 0 {
		return 0
	}
	return uint64(slices.Min(limits))
}

// limitFiles returns the paths of the memory limit files of the process's cgroups and their ancestors. root is the file
// system root under which /proc and the cgroup mounts are found.
func limitFiles(root string) []string {
	groups, err := os.ReadFile(filepath.Join(root, "proc/self/cgroup"))
	if err != nil {
		return nil
	}
	mounts, err := os.ReadFile(filepath.Join(root, "proc/self/mountinfo"))
	if err != nil {
		return nil
	}
	var files []string
	for line := range strings.Lines(string(groups)) {
		// Each line is number:controllers:path. In cgroup v2, the controllers field is empty.
		hierarchy := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(hierarchy) != 3 {
			continue
		}
		// Above memory.high, the kernel throttles a process until it has freed memory.
		version, names := "cgroup2", []string{"memory.max", "memory.high"}
		if hierarchy[1] != "" {
			if !slices.Contains(strings.Split(hierarchy[1], ","), "memory") {
				continue
			}
			version, names = "cgroup", []string{"memory.limit_in_bytes"}
		}
		for _, m := range cgroupMounts(string(mounts), version) {
			for dir := m.within(hierarchy[2]); ; dir = filepath.Dir(dir) {
				for _, name := range names {
					files = append(files, filepath.Join(root, m.point, dir, name))
				}
				if dir == "." {
					break
				}
			}
		}
	}
	return files
}

// noLimit is the threshold at which a memory limit is treated as unlimited. It is below the value that cgroup v1 uses
// for "no limit", and above any machine's memory.
const noLimit = 1 << 60

// cgroupMount is a mounted cgroup hierarchy that may have the memory controller.
type cgroupMount struct {
	root  string // path of the cgroup that is mounted, such as / or /system.slice
	point string // mount point
}

// within returns a cgroup's path relative to the mount point. Inside a container the path may lie outside the mount, in
// which case within assumes that the process's cgroup is the mount's root.
func (m *cgroupMount) within(path string) string {
	rel, err := filepath.Rel(m.root, path)
	if err != nil || rel == ".." || strings.HasPrefix(rel, "../") {
		return "."
	}
	return rel
}

// cgroupMounts extracts the mounts of one cgroup version from the contents of /proc/self/mountinfo.
func cgroupMounts(mountinfo, version string) []cgroupMount {
	var all []cgroupMount
	for line := range strings.Lines(mountinfo) {
		mount, fs, ok := strings.Cut(line, " - ")
		m, f := strings.Fields(mount), strings.Fields(fs)
		if !ok || len(m) < 5 || len(f) < 3 || f[0] != version {
			continue
		}
		if version == "cgroup" && !slices.Contains(strings.Split(f[2], ","), "memory") {
			continue
		}
		space := strings.NewReplacer(`\040`, " ")
		all = append(all, cgroupMount{space.Replace(m[3]), space.Replace(m[4])})
	}
	return all
}

// leastLimit returns the lowest limit in the files, in bytes, or 0 if there is none.
func leastLimit(files []string) int64 {
	least := int64(noLimit)
	for _, name := range files {
		if text, err := os.ReadFile(name); err == nil {
			if n, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil && n > 0 { // skips "max"
				least = min(least, n)
			}
		}
	}
	if least == noLimit {
		return 0
	}
	return least
}
