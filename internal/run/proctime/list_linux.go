package proctime

import (
	"bytes"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"syscall"
	"time"
)

// list returns the processes of some groups.
func list(isWanted func(group int) bool) (all []process, err error) {
	pids, err := numbersIn("/proc")
	for _, pid := range pids {
		// Asking for the group is much cheaper than reading the status.
		if group, err := syscall.Getpgid(pid); err != nil || !isWanted(group) {
			continue
		}
		if p, ok := readStat(fmt.Sprintf("/proc/%d/stat", pid)); ok {
			p.pid = pid
			all = append(all, p)
		}
	}
	return all, err
}

// withThreads returns the usage of a process, whose own state is only that of its first thread.
func (p process) withThreads() Usage {
	isSelf := p.pid == os.Getpid()
	if !isSelf && (p.IsRunnable || p.Tasks == 1) {
		return p.Usage
	}
	runtime.LockOSThread() // the thread that takes the sample is always running, so it must not count
	defer runtime.UnlockOSThread()
	threads, _ := numbersIn(fmt.Sprintf("/proc/%d/task", p.pid)) // none if the process has exited
	p.IsRunnable = false
	for i := 0; i < len(threads) && !p.IsRunnable; i++ {
		thread, _ := readStat(fmt.Sprintf("/proc/%d/task/%d/stat", p.pid, threads[i]))
		p.IsRunnable = thread.IsRunnable && threads[i] != syscall.Gettid()
	}
	return p.Usage
}

// numbersIn returns the names in a directory that are numbers.
func numbersIn(dir string) (numbers []int, err error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	names, err := f.Readdirnames(0)
	for _, name := range names {
		if n, err := strconv.Atoi(name); err == nil {
			numbers = append(numbers, n)
		}
	}
	return numbers, err
}

// The numbers of the fields of a stat file, as in proc_pid_stat(5).
const (
	stateField    = 3 // the first after the command's name, which may contain anything
	parentField   = 4
	groupField    = 5
	firstCPUField = 14 // followed by system time, and by both times for the children
	threadsField  = 20
	residentField = 24
)

// tick is the unit of CPU time in a stat file.
const tick = 10 * time.Millisecond

// readStat reads the status of a process or thread. It reports false if that has exited.
func readStat(file string) (p process, ok bool) {
	text, _ := os.ReadFile(file)
	fields := bytes.Fields(text[bytes.LastIndexByte(text, ')')+1:])
	if len(fields) <= residentField-stateField {
		return p, false
	}
	number := func(field int) int {
		n, _ := strconv.Atoi(string(fields[field-stateField]))
		return n
	}
	p.parent, p.group, p.Tasks = number(parentField), number(groupField), number(threadsField)
	p.Memory = int64(number(residentField)) * int64(os.Getpagesize())
	for i := range 4 {
		p.CPU += time.Duration(number(firstCPUField+i)) * tick
	}
	state := fields[0][0]
	p.IsRunnable = state == 'R' || state == 'D'
	if state != 'Z' || p.Tasks > 1 {
		p.Alive = 1
	}
	return p, true
}

// Waited returns how long the threads of a process have been ready to run while no CPU was free.
func Waited(pid int) (sum time.Duration, err error) {
	threads, err := numbersIn(fmt.Sprintf("/proc/%d/task", pid))
	for _, thread := range threads {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/schedstat", pid, thread)) // empty if it has exited
		var ran, waited time.Duration
		if _, err := fmt.Sscan(string(text), &ran, &waited); err == nil {
			sum += waited
		}
	}
	return sum, err
}
