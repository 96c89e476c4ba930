package lab

import "zeph/internal/run/runninglab"

// ErrNotRunning means that none of the user's labs is running.
var ErrNotRunning = runninglab.ErrNone

// RunningLab returns the user's running lab. It is an error if several are running.
func RunningLab() (*Lab, error) {
	dir, err := runninglab.Lab()
	if err != nil {
		return nil, err
	}
	return &Lab{dir: dir}, nil
}

// RunningLabs returns the user's labs that have a running daemon.
func RunningLabs() ([]*Lab, error) {
	dirs, err := runninglab.Labs()
	var labs []*Lab
	for _, dir := range dirs {
		labs = append(labs, &Lab{dir: dir})
	}
	return labs, err
}

// DefaultDir returns the lab directory to use when the user does not name one.
func DefaultDir() (string, error) { return runninglab.DefaultDir() }
