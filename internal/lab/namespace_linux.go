package lab

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"
)

// inNamespace calls do in a network namespace, so that the sockets it opens and the processes it starts belong to that
// namespace. Namespaces are per thread, so inNamespace uses a dedicated thread that exits afterwards.
func inNamespace(namespace string, do func() error) error {
	if !strings.HasPrefix(namespace, "/") {
		namespace = filepath.Join(namespaces, namespace)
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
			if err := unix.Setns(int(f.Fd()), unix.CLONE_NEWNET); err != nil {
				return fmt.Errorf("enter network namespace %s: %w", namespace, err)
			}
			return do()
		}()
	}()
	return <-done
}
