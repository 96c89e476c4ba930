package daemon

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"time"

	"zeph/internal/disk/durable"
)

// profileOnSignal records profiles whenever a signal arrives, until ctx is done.
func (c *Common) profileOnSignal(ctx context.Context, signals <-chan os.Signal, log *slog.Logger) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-signals:
		}
		log.Info("recording a CPU profile", "time", c.profileTime)
		if err := c.profile(ctx); err != nil {
			log.Warn("cannot record the profiles", "err", err)
		} else {
			log.Info("wrote cpu.pprof and heap.pprof", "data", c.Data)
		}
	}
}

// profile samples the CPU for profileTime or until ctx is done, and writes the CPU and heap profiles to the data
// directory. Each file appears atomically, and cpu.pprof last, so that scripts can wait for it.
func (c *Common) profile(ctx context.Context) error {
	var cpu, heap bytes.Buffer
	if err := pprof.StartCPUProfile(&cpu); err != nil {
		return err
	}
	select {
	case <-ctx.Done():
	case <-time.After(c.profileTime):
	}
	pprof.StopCPUProfile()
	runtime.GC() // the heap profile describes the state at the last collection
	if err := pprof.WriteHeapProfile(&heap); err != nil {
		return err
	}
	if err := durable.WriteFile(filepath.Join(c.Data, "heap.pprof"), heap.Bytes(), 0o600); err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(c.Data, "cpu.pprof"), cpu.Bytes(), 0o600)
}
