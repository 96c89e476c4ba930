package durable

import "errors"

// FreeSpace returns an error, because no daemon runs on Windows.
func FreeSpace(string) (uint64, error) { return 0, errors.New("free space: not known on Windows") }
