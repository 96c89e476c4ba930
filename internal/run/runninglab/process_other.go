//go:build !linux

package runninglab

// psProgram is a full path, so that a lab can stop its daemons whatever the PATH is.
var psProgram = "/bin/ps"

// Process is what the OS reports about a process.
type Process struct {
	Began   string
	Stopped bool // stopped by a signal
	Exiting bool // always false: disks can be made to hang on Linux only
	Exited  bool // a zombie: it has exited but has not been reaped
}

// FindProcess looks up a process by pid.
func FindProcess(pid int) (Process, bool) {
	p, err := findWithPS(pid)
	return p, err == nil
}

func identify(pid int, began, dir string) (Process, error) {
	return identifyWithPS(pid, began, dir)
}
