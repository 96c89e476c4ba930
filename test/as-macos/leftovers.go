package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"
)

// exitTime is how long a process may outlive the command, because some exit only once they notice that.
const exitTime = 10 * time.Second

// killLeftovers kills the processes that have mark in their environment, and returns an error that lists them.
func killLeftovers(mark string) error {
	entries, err := os.ReadDir("/proc")
	errs := []error{err}
	end := time.Now().Add(exitTime)
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		process, err := os.FindProcess(pid) // a handle, so that a process that reuses the pid cannot be hit
		if err != nil {
			continue
		}
		for isMarked(pid, mark) && time.Now().Before(end) {
			time.Sleep(100 * time.Millisecond)
		}
		if isMarked(pid, mark) {
			line := bytes.ReplaceAll(readProc(pid, "cmdline"), []byte{0}, []byte(" "))
			errs = append(errs, fmt.Errorf("process %d was left running: %s", pid, line), process.Kill())
		}
		_ = process.Release()
	}
	return errors.Join(errs...)
}

func isMarked(pid int, mark string) bool {
	return bytes.Contains(readProc(pid, "environ"), []byte(mark+"\x00"))
}

// readProc returns a file of a process, or nil if the process has exited or belongs to another user.
func readProc(pid int, name string) []byte {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, name))
	return text
}
