package objectcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strconv"
	"sync"
	"syscall"

	"github.com/spf13/cobra"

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
	gaveUp  error    // set after maxSilent of them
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
	isSilence := errors.Is(err, client.ErrTimeout) || errors.Is(err, client.ErrUnknown)
	if isSilence && f.gaveUp != nil { // hundreds of requests may time out together
		return f.gaveUp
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
	if !isSilence {
		f.silent = 0
		return nil
	}
	if f.silent++; f.silent < maxSilent {
		return nil
	}
	skipped := fmt.Errorf("the others were skipped: %w, %d times in a row", client.ErrTimeout, f.silent)
	f.gaveUp = cmdline.WithAdvice(skipped, "find out what is wrong: zeph status")
	return f.gaveUp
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

// workLimit limits the files or objects that a command works on at a time.
type workLimit struct {
	files int
	bytes int64 // for all of them, where none counts for more than a chunk; 0 means no limit
}

const (
	largeInFlight = 8
	// smallInFlight lets the OSDs share a journal write among many objects, and a download a sync among many files.
	smallInFlight = 512
)

// defaultLimit allows many small files, which mostly wait for a reply or a sync, but only the given number of large
// ones, whose buffers take memory. Even with a file and a directory open for each, it leaves half of the process's file
// descriptors to the connections.
func defaultLimit(large int) workLimit {
	return workLimit{files: min(smallInFlight, max(large, connlimit.Clients()/2)), bytes: int64(large) * client.PieceSize}
}

// parallelFlag is the flag --parallel, which replaces the default limit with a fixed number.
type parallelFlag struct {
	large int
	n     int // 0 unless the flag is given
}

// addTo adds the flag to a command. what says what is counted, such as "files to upload".
func (f *parallelFlag) addTo(cmd *cobra.Command, what string, large int) {
	f.large = large
	cmd.Flags().Var(f, "parallel",
		fmt.Sprintf("`number` of %s concurrently (default %d large ones, or up to %d small ones)", what, large, smallInFlight))
}

func (f *parallelFlag) Set(text string) error {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		return errors.New("expected a number of at least 1")
	}
	f.n = n
	return nil
}

func (f *parallelFlag) String() string { return strconv.Itoa(f.n) }
func (f *parallelFlag) Type() string   { return "number" }

func (f *parallelFlag) limit() workLimit {
	if f.n > 0 {
		return workLimit{files: f.n}
	}
	return defaultLimit(f.large)
}

// each calls work for each pair, within the limit.
func (l workLimit) each(ctx context.Context, pairs []*filePair, work func(context.Context, *filePair) error) error {
	size := func(p *filePair) uint64 { return max(p.size, uint64(p.file.size)) }
	return forAllWithin(ctx, l, slices.Values(pairs), size, work)
}

// forAllWithin is like forAllParallel, within a limit. It starts the items in order, so that small ones cannot starve a
// large one.
func forAllWithin[T any](ctx context.Context, l workLimit, things iter.Seq[T], size func(T) uint64,
	work func(context.Context, T) error) error {
	if l.bytes == 0 {
		return forAllParallel(ctx, l.files, things, work)
	}
	type admission struct {
		thing T
		cost  int64 // computed only once, because the work may change the item's size
	}
	freed := make(chan int64, l.files+1) // has room for every item that is in progress or about to start
	admitted := func(yield func(admission) bool) {
		used := int64(0)
		for thing := range things {
			cost := int64(min(size(thing), client.PieceSize))
			for len(freed) > 0 || used+cost > l.bytes {
				used -= <-freed
			}
			used += cost
			if !yield(admission{thing, cost}) {
				return
			}
		}
	}
	return forAllParallel(ctx, l.files, admitted, func(ctx context.Context, a admission) error {
		defer func() { freed <- a.cost }()
		return work(ctx, a.thing)
	})
}

// forAllParallel calls work for each item, up to parallel at a time, until a call returns an error. It consumes the
// iterator only as fast as the work completes.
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
