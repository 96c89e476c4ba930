//go:build !unix

package cutgate

import "errors"

func lockFile(string) (unlock func(), err error) { return nil, errors.ErrUnsupported }

func (Dir) acknowledge(string) {}

// Ungated returns all the given daemons, because none runs on this system.
func (Dir) Ungated(daemons []string) ([]string, error) { return daemons, nil }

func (Dir) incarnationOf(string) uint32 { return 0 }
