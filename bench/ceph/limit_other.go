//go:build !linux

package main

import (
	"errors"
	"os"
)

func createSynced(string) (*os.File, error) { return nil, errors.ErrUnsupported }

func directBuffer(int) ([]byte, func() error, error) { return nil, nil, errors.ErrUnsupported }
