//go:build !linux

package realtime

import "time"

// timerFile exists on Linux only.
type timerFile struct{}

func openTimerFile(func()) *timerFile { return nil }
func (*timerFile) set(time.Duration)  {}
func (*timerFile) close()             {}
