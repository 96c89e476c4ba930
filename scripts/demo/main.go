// Command demo demonstrates Zeph on real processes. Three monitors and six OSDs, on three hosts in two racks, store a
// directory and a large file, and lose no data while OSDs and monitors are killed, added and drained.
//
//	make demo                        the project's own tree, and a file of 256 MiB
//	make demo ARGS='-size 1G DIR'    another directory and size; SIZE=1G does the same
//
// The demo never marks a daemon down itself; the cluster has to detect the failures. The exit code is 1 if data was
// lost or a step took too long. All processes and data are removed on exit, even after Ctrl-C. The demo's lab (local
// cluster) is not registered as running, so the user's zeph commands still connect to the user's own lab.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"zeph/internal/lab"
	"zeph/internal/text/units"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	announced := make(chan struct{})
	cancelAnnouncement := context.AfterFunc(ctx, func() {
		defer close(announced)
		fmt.Println("\ninterrupted; stopping the daemons and removing their data, which a second Ctrl-C does not cut short")
	})
	err := run(ctx)
	if !cancelAnnouncement() {
		<-announced
	}
	interrupted := ctx.Err() != nil
	stop()
	switch {
	case interrupted:
		fmt.Println("nothing is left behind")
		os.Exit(130)
	case err != nil:
		fmt.Printf("\n%s", failed(err))
		os.Exit(1)
	}
}

func run(ctx context.Context) (err error) {
	size := flag.String("size", env("SIZE", "256M"), "size of the large file")
	dir := flag.String("dir", "", "`DIR` for the cluster (default: a temporary one)")
	keep := flag.Bool("keep", false, "keep the cluster's directory, with the logs")
	flag.Parse()
	directory := "."
	if flag.NArg() > 0 {
		directory = flag.Arg(0)
	}
	bytes, err := units.ParseSize(*size)
	if err == nil && bytes == 0 {
		err = errors.New("expected at least one byte")
	}
	if err != nil {
		return fmt.Errorf("size: %w", err)
	}
	if *dir == "" {
		if *dir, err = os.MkdirTemp("", "zeph-demo-"); err != nil {
			return err
		}
		defer func() {
			if !*keep {
				os.RemoveAll(*dir)
			}
		}()
	}
	s := newStory(directory, int64(bytes))
	defer func() { err = errors.Join(err, s.end()) }()
	err = s.tell(ctx, filepath.Join(*dir, "lab"))
	if err != nil && s.lab != nil && ctx.Err() == nil {
		*keep = true
		s.line("the logs are kept: %s", s.lab.Dir())
	}
	return err
}

// end stops the writer and takes the cluster down.
func (s *story) end() error {
	if s.writer != nil {
		s.writer.Stop()
		s.writer.client.Close()
	}
	s.disconnect()
	if s.lab == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	if err := s.lab.Down(ctx); err != nil && !errors.Is(err, lab.ErrNoLab) {
		return err
	}
	return nil
}

func env(name, otherwise string) string {
	if value := os.Getenv(name); value != "" {
		return value
	}
	return otherwise
}
