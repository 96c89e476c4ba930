package lineproc

import (
	"errors"
	"os/exec"
)

func setGroup(*exec.Cmd) error {
	return errors.New("this needs process groups, which Windows does not have; use WSL")
}

func killGroup(int) {}

func readNow(uintptr, []byte) (int, error) { return 0, errors.ErrUnsupported }

// Track does nothing, because Start always fails here.
func Track(*exec.Cmd) (killAll func()) { return func() {} }
