package lab

import (
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
)

// RunAsInit acts as the init process when the caller is PID 1 in a container. It reruns the executable as a child,
// forwards signals to it, and reaps orphaned processes. It returns the child's exit code or, as shells do, 128 plus the
// signal number if a signal killed the child.
func RunAsInit() (code int, err error) {
	program, err := os.Executable()
	if err != nil {
		return 0, err
	}
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2)
	defer signal.Stop(signals)
	cmd := exec.Command(program, os.Args[1:]...)
	cmd.Args[0] = os.Args[0]
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	// Put the child in its own process group. Otherwise it would receive SIGINT twice on Ctrl-C: once from the terminal
	// and once forwarded by this process.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	go func() {
		for sig := range signals {
			_ = cmd.Process.Signal(sig) // fails only if the child has exited
		}
	}()
	for {
		var how syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &how, 0, nil)
		switch {
		case err == syscall.EINTR, err == nil && pid != cmd.Process.Pid:
		case err != nil:
			return 0, fmt.Errorf("wait for pid %d: %w", cmd.Process.Pid, err)
		case how.Signaled():
			return 128 + int(how.Signal()), nil
		default:
			return how.ExitStatus(), nil
		}
	}
}
