package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"zeph/pkg/client"
)

// summed is an open file of a generation. It computes the checksum of what is read.
type summed struct {
	ctx  context.Context
	file *os.File
	sum  *xxhash.Digest
	size int64
	also io.Writer
}

func (s *summed) Read(b []byte) (int, error) {
	if s.ctx.Err() != nil {
		return 0, context.Cause(s.ctx)
	}
	n, err := s.file.Read(b)
	s.sum.Write(b[:n])
	s.also.Write(b[:n])
	s.size += int64(n)
	return n, err
}

// Seek lets the archive's reader skip a bad sector, after which the checksum does not match.
func (s *summed) Seek(offset int64, whence int) (int64, error) { return s.file.Seek(offset, whence) }

// read passes a file to use, and describes the bytes that use has read. They are also written to also.
func (g *Generation) read(ctx context.Context, name string, also io.Writer, use func(io.Reader) error) (File, error) {
	f, err := os.Open(g.file(name))
	if err != nil {
		return File{}, err
	}
	defer f.Close()
	s := &summed{ctx: ctx, file: f, sum: xxhash.New(), also: also}
	err = use(s)
	return File{Name: name, Size: s.size, Sum: sumText(s.sum.Sum64())}, err
}

// measure copies a file to w, and describes it.
func (g *Generation) measure(ctx context.Context, name string, w io.Writer) (File, error) {
	return g.read(ctx, name, w, func(r io.Reader) error {
		_, err := io.Copy(io.Discard, r)
		return err
	})
}

// matches passes on err, or else returns an error unless the manifest lists a file as it was read.
func (g *Generation) matches(got File, err error) error {
	listed := func(f File) bool { return f.Name == got.Name && f.Size == got.Size && f.Sum == got.Sum }
	if err == nil && !slices.ContainsFunc(g.Files, listed) {
		err = fmt.Errorf("%s is corrupt or was replaced: it does not match its checksum in the manifest", g.file(got.Name))
	}
	return err
}

// Verify reads every file and every object of a generation, and reports each one that is missing or corrupt.
func (g *Generation) Verify(ctx context.Context, report Reporter) error {
	if g.Err != nil {
		return g.Err
	}
	progress := counter(report.Step("verifying "+g.Name, g.Size()))
	var bad []string
	for _, f := range g.Files {
		var err error
		if p := find(g.Pools, func(p *Pool) bool { return p.Archive() == f.Name }); p == nil {
			err = g.matches(g.measure(ctx, f.Name, progress))
		} else {
			err = g.matches(g.read(ctx, f.Name, progress, func(r io.Reader) error {
				res, err := client.VerifyArchive(ctx, r, client.ArchiveOptions{Done: reportFailures(report)})
				if err == nil && res.Objects != p.Objects {
					err = fmt.Errorf("it has %d objects instead of %d", res.Objects, p.Objects)
				}
				if err != nil {
					err = fmt.Errorf("%s: %w", g.file(f.Name), err)
				}
				return err
			}))
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			report.Note("%v", err)
			bad = append(bad, f.Name)
		}
	}
	if len(bad) > 0 {
		return errors.New(g.Path + " cannot be restored completely, because of " + strings.Join(bad, ", "))
	}
	return nil
}

// CheckSizes is a quick form of Verify, which finds only missing and truncated files.
func (g *Generation) CheckSizes() error {
	if g.Err != nil {
		return g.Err
	}
	for _, f := range g.Files {
		if info, err := os.Stat(g.file(f.Name)); err != nil {
			return err
		} else if info.Size() != f.Size {
			return fmt.Errorf("%s has %d bytes instead of %d", g.file(f.Name), info.Size(), f.Size)
		}
	}
	return nil
}
