//go:build !linux

package lab

import "errors"

// inNamespace works on Linux only.
func inNamespace(string, func() error) error { return errors.ErrUnsupported }
