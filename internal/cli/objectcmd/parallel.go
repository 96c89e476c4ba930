package objectcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"sync"
	"syscall"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/net/connlimit"
	"zeph/pkg/client"
)

// failures collects the errors of a command that works on many objects or files. It prints each error as it occurs and
// lets the command continue.
type failures struct {
	a *app.App
	// Total number of objects or files, or 0 if unknown. If there is only one, its error is returned instead of
	// printed.
	of  int
	bar *app.Progress // the progress bar on the terminal; may be nil

	mu      sync.Mutex
	count   int
	silent  int      // consecutive timeouts so far
	advices []string // deduplicated advice, printed at the end
}

// maxSilent is the number of consecutive timeouts after which a command gives up.
const maxSilent = 16

// add records the outcome of processing one object or file. It returns an error if the command must stop.
func (f *failures) add(err error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err == nil {
		f.silent = 0
		return nil
	}
	if stop := (stopError{}); errors.As(err, &stop) {
		return stop.error
	}
	fatal := []error{context.Canceled, client.ErrClosed, client.ErrNewCluster, syscall.EPIPE, io.ErrClosedPipe}
	for _, end := range fatal {
		if errors.Is(err, end) {
			return err
		}
	}
	err = withLibraryAdvice(err)
	if f.of == 1 {
		return err
	}
	f.count++
	f.bar.Clear()
	fmt.Fprintf(f.a.Stderr, "zeph: %s\n", render.OneLine(err.Error()))
	if advice := cmdline.Advice(err); advice != "" && !slices.Contains(f.advices, advice) {
		f.advices = append(f.advices, advice)
	}
	if !errors.Is(err, client.ErrTimeout) && !errors.Is(err, client.ErrUnknown) {
		f.silent = 0
		return nil
	}
	if f.silent++; f.silent < maxSilent {
		return nil
	}
	return cmdline.WithAdvice(fmt.Errorf("the others were skipped: %w, %d times in a row", client.ErrTimeout, f.silent), "find out what is wrong: zeph status")
}

// end prints the collected advice and returns the command's error. That error carries only an exit code, because the
// individual failures have already been printed.
func (f *failures) end() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, advice := range f.advices {
		fmt.Fprintf(f.a.Stderr, "  %s\n", advice)
	}
	if f.count > 0 {
		return cmdline.ExitError(cmdline.ExitFailed)
	}
	return nil
}

// stopError marks an error that aborts the command, because every other object would fail the same way.
type stopError struct{ error }

// each calls the function do for each target in turn, continuing after errors.
func (o *objects) each(ctx context.Context, c *client.Client, targets []target, do func(client.Pool, target) error) error {
	fails := &failures{a: o.a, of: len(targets)}
	for _, t := range targets {
		p, err := o.pool(ctx, c, t.pool)
		if err == nil {
			err = do(p, t)
		}
		if err = fails.add(err); err != nil {
			return err
		}
	}
	return fails.end()
}

// forEachParallel calls work for each item, up to parallel at a time, until a call returns an error.
func forEachParallel[T any](ctx context.Context, parallel int, things []T, work func(context.Context, T) error) error {
	return forAllParallel(ctx, parallel, slices.Values(things), work)
}

// uploadLimit limits the files that are uploaded at a time.
type uploadLimit struct {
	files int
	bytes int64 // for all of them, where none counts for more than a chunk; 0 means no limit
}

// defaultUploadLimit allows many small files, whose uploads mostly wait for a reply, but only a few large ones, whose
// buffers take memory. It leaves most of the process's file descriptors to the connections.
func defaultUploadLimit() uploadLimit {
	const large, small = 8, 64
	return uploadLimit{files: min(small, max(large, connlimit.Clients()/2)), bytes: large * client.PieceSize}
}

// each is like forEachParallel. It starts the files in order, so that small ones cannot starve a large one.
func (l uploadLimit) each(ctx context.Context, files []*filePair, work func(context.Context, *filePair) error) error {
	if l.bytes == 0 {
		return forEachParallel(ctx, l.files, files, work)
	}
	cost := func(f *filePair) int64 { return min(f.file.size, client.PieceSize) }
	freed := make(chan int64, l.files+1) // has room for every file that is in progress or about to start
	admitted := func(yield func(*filePair) bool) {
		used := int64(0)
		for _, f := range files {
			for len(freed) > 0 || used+cost(f) > l.bytes {
				used -= <-freed
			}
			used += cost(f)
			if !yield(f) {
				return
			}
		}
	}
	return forAllParallel(ctx, l.files, admitted, func(ctx context.Context, f *filePair) error {
		defer func() { freed <- cost(f) }()
		return work(ctx, f)
	})
}

// forAllParallel is like forEachParallel, but takes an iterator, which it consumes only as fast as the work completes.
func forAllParallel[T any](ctx context.Context, parallel int, things iter.Seq[T], work func(context.Context, T) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	line := make(chan T)
	var all sync.WaitGroup
	for range max(1, parallel) {
		all.Go(func() {
			for thing := range line {
				if err := work(ctx, thing); err != nil {
					cancel(err)
				}
			}
		})
	}
feeding:
	for thing := range things {
		select {
		case line <- thing:
		case <-ctx.Done():
			break feeding
		}
	}
	close(line)
	all.Wait()
	return context.Cause(ctx)
}
