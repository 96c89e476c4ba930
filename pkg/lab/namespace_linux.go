package lab

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
)

// setns holds the number of the setns system call by architecture, because package syscall does not define it for every
// architecture.
var setns = map[string]uintptr{"386": 346, "amd64": 308, "arm": 375, "arm64": 268, "loong64": 268, "riscv64": 268, "ppc64le": 350, "s390x": 339}

// inNamespace calls do in a network namespace, so that the sockets it opens and the processes it starts belong to that
// namespace. Namespaces are per thread, so inNamespace uses a dedicated thread that exits afterwards.
func inNamespace(namespace string, do func() error) error {
	if !strings.HasPrefix(namespace, "/") {
		namespace = filepath.Join(namespaces, namespace)
	}
	if setns[runtime.GOARCH] == 0 {
		return fmt.Errorf("network namespaces on %s: %w", runtime.GOARCH, errors.ErrUnsupported)
	}
	f, err := os.Open(namespace)
	if err != nil {
		return err
	}
	defer f.Close()
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked: other goroutines must not use the thread
		done <- func() error {
			if _, _, errno := syscall.RawSyscall(setns[runtime.GOARCH], f.Fd(), syscall.CLONE_NEWNET, 0); errno != 0 {
				return fmt.Errorf("enter network namespace %s: %w", namespace, errno)
			}
			return do()
		}()
	}()
	return <-done
}
