package objectcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"github.com/cespare/xxhash/v2"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/disk/blocking"
	"zeph/internal/net/buffers"
	"zeph/internal/run/terminal"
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

	changed time.Time      // the file's change time when it was opened
	read    int64          // number of bytes read
	sum     *xxhash.Digest // of those bytes; nil unless the file was written so recently that it is read twice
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
	return blocking.Get(func() (*input, error) { return openInputFile(a, path) })
}

func openInputFile(a *app.App, path string) (*input, error) {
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
	in := &input{ReadCloser: f, path: path, size: info.Size(), file: f, was: info, changed: changeTime(f)}
	if min(time.Since(info.ModTime()), time.Since(in.changed)) < recentWrite {
		in.sum = xxhash.New()
	}
	return in, nil
}

// Read fails instead of returning io.EOF if the file has changed, so that a put does not commit a mix of two versions.
func (in *input) Read(b []byte) (int, error) {
	if in.file == nil {
		return in.readNext(b)
	}
	return blocking.Get(func() (int, error) { return in.readNext(b) })
}

func (in *input) Close() error { return blocking.Call(in.ReadCloser.Close) }

func (in *input) readNext(b []byte) (int, error) {
	n, err := in.ReadCloser.Read(b)
	in.read += int64(n)
	if in.sum != nil {
		in.sum.Write(b[:n])
	}
	if err == io.EOF && in.file != nil {
		err = cmp.Or(in.verify(), err)
	}
	return n, err
}

// sized returns a reader that tells Put how large a buffer a file needs. Otherwise all but the smallest files get one
// for a whole chunk.
func (in *input) sized() io.Reader {
	if in.size > 0 {
		return sizedInput{in}
	}
	return in
}

type sizedInput struct{ *input }

func (in sizedInput) Len() int { return int(min(in.size-in.read, client.PieceSize)) }

// checksum returns the xxhash64 of a stream.
func checksum(r io.Reader) (uint64, error) {
	buf := buffers.Get(buffers.Shortest)
	defer buffers.Put(buf)
	hash := xxhash.New()
	_, err := io.CopyBuffer(hash, struct{ io.Reader }{r}, buf) // hides a file's WriteTo, which allocates its own buffer
	return hash.Sum64(), err
}

// recentWrite is how long after a write the times of a file may miss another. Clocks are coarse, and a write to a mapped
// page changes the times only if the page has been written back since the last one, which Linux does after 30 s.
const recentWrite = time.Minute

// verify returns an error if the file has changed since it was opened. It must be called at EOF.
func (in *input) verify() error {
	same := true
	if in.sum != nil && in.read == in.size { // files in /proc do not have their stated size, and differ on each read
		again, err := checksum(io.NewSectionReader(in.file, 0, in.size))
		if err != nil {
			return err
		}
		same, in.sum = again == in.sum.Sum64(), nil
	}
	now, err := in.file.Stat()
	if err != nil {
		return err
	}
	// Adding or removing a name also sets the change time, as when an editor replaces the file, but the content is intact.
	_, had := inodeOf(in.was)
	_, has := inodeOf(now)
	if same && stateOf(now) == stateOf(in.was) && (had != has || changeTime(in.file).Equal(in.changed)) {
		return nil
	}
	return cmdline.WithAdvice(fmt.Errorf("%s changed while it was read, so it was not stored", client.QuoteName(in.path)),
		"stop the program that writes it, or upload a copy; to store it as it is read: zeph put POOL/NAME - < FILE")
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
