package objectcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"zeph/internal/terminal"
	"zeph/pkg/cli/app"
	"zeph/pkg/cli/localfile"
	"zeph/pkg/client"
)

// input is a file, or stdin, that is stored as an object.
type input struct {
	io.ReadCloser
	path  string
	size  int64 // in bytes; -1 if unknown
	typed bool  // whether it comes from a terminal

	file *os.File    // nil unless it is a regular file
	was  fs.FileInfo // file info at the time the file was opened
	now  fs.FileInfo // file info at EOF; nil until EOF is reached
}

// openInput opens a file, or stdin for "-". Stdin may never reach EOF, so reads from it are aborted when ctx is
// canceled.
func openInput(ctx context.Context, a *app.App, path string) (*input, error) {
	if path == "-" {
		stdin := terminal.Input(a.Stdin, a.Stderr)
		r, w := io.Pipe()
		go func() {
			_, err := io.CopyBuffer(w, stdin, make([]byte, 1<<20))
			w.CloseWithError(err)
		}()
		context.AfterFunc(ctx, func() { r.CloseWithError(ctx.Err()) })
		return &input{ReadCloser: r, path: path, size: -1, typed: terminal.Is(a.Stdin)}, nil
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, localfile.Error(client.QuoteName(path), localfile.Cause(err))
	}
	info, err := f.Stat()
	if err == nil && info.IsDir() {
		err = errors.New("is a directory")
	}
	if err != nil {
		f.Close()
		return nil, localfile.Error(client.QuoteName(path), localfile.Cause(err))
	}
	if !info.Mode().IsRegular() {
		checked := struct {
			io.Reader
			io.Closer
		}{terminal.Input(f, a.Stderr), f}
		return &input{ReadCloser: checked, path: path, size: -1, typed: terminal.Is(f)}, nil
	}
	return &input{ReadCloser: f, path: path, size: info.Size(), file: f, was: info}, nil
}

func (in *input) Read(b []byte) (int, error) {
	n, err := in.ReadCloser.Read(b)
	if err == io.EOF && in.file != nil && in.now == nil {
		in.now, _ = in.file.Stat()
	}
	return n, err
}

// warnIfChanged prints a warning if the file changed while it was being read, because the object may then be a mix of
// old and new contents.
func warnIfChanged(a *app.App, in *input, bar *app.Progress) {
	if in.now == nil {
		return
	}
	how := ""
	switch was, now := in.was.Size(), in.now.Size(); {
	case now < was:
		how = fmt.Sprintf("shrank from %d to %d bytes", was, now)
	case now > was:
		how = fmt.Sprintf("grew from %d to %d bytes", was, now)
	case !in.now.ModTime().Equal(in.was.ModTime()):
		how = "changed"
	default:
		return
	}
	bar.Clear()
	a.Warn("%s %s while it was read", client.QuoteName(in.path), how)
}

// hasNoName reports whether no object name can be derived from path, because path is stdin or a descriptor opened by
// the shell, such as /dev/fd/0.
func hasNoName(path string) bool {
	if path == "-" {
		return true
	}
	_, _, open, err := localfile.FollowLinks(path)
	return err == nil && open
}
