// Package terminal keeps a terminal from silently corrupting the data that a command reads or writes.
//
// A terminal is not a pipe: it turns each newline into CR LF, mixes stderr into stdout, interprets control characters
// and truncates long lines. That is harmless for text that a person reads or types, so text passes, and binary data is
// rejected.
//
// "docker exec -t", which Compose 1.29 runs unless it is given -T, puts a terminal in front of a command even if the
// user has redirected the output to a file. Then not even text is safe. The command can tell only from the terminal's
// size, which the docker client sets only if its own stdout is a terminal.
package terminal

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"sync"
	"time"
)

// ContainerAdvice says how to run a command in a container without a terminal.
const ContainerAdvice = "in a container, use docker compose exec -T, or docker exec without -t"

var (
	// ErrBinary means that the data is not text.
	ErrBinary = errors.New("binary data cannot pass through a terminal: use a file or a pipe; " + ContainerAdvice)

	errRedirected = errors.New("the container's terminal is redirected, and would corrupt the data: " + ContainerAdvice)
	errLongLine   = errors.New("the terminal has truncated a long line: use a file or a pipe")
)

const (
	// maxLine is the length, with its newline, to which Linux truncates a line of input.
	maxLine = 4096
	// sizeWait is how long a container's terminal may stay without a size. Older docker clients set it only after the
	// command has started.
	sizeWait = 2 * time.Second
)

// Output returns w, or if w is a terminal, a writer that fails instead of letting the terminal corrupt the data.
func Output(w io.Writer) io.Writer {
	if !Is(w) {
		return w
	}
	return &output{w, sync.OnceValue(func() bool { return isRedirected(w) })}
}

type output struct {
	w          io.Writer
	redirected func() bool
}

func (o *output) Write(data []byte) (int, error) {
	switch {
	case isBinary(data):
		return 0, ErrBinary
	case o.redirected():
		return 0, errRedirected
	}
	return o.w.Write(data)
}

// Input returns r, or if r is a terminal, a reader that fails on input that the terminal may have corrupted. In that
// case it tells the user on prompt how to end the input.
func Input(r io.Reader, prompt io.Writer) io.Reader {
	if !Is(r) {
		return r
	}
	endKey := "Ctrl-D"
	if runtime.GOOS == "windows" {
		endKey = "Ctrl-Z and Enter"
	}
	fmt.Fprintf(prompt, "reading from the terminal; end with %s\n", endKey)
	return &input{r: r}
}

type input struct {
	r    io.Reader
	line int // bytes read of the current line
}

func (in *input) Read(data []byte) (int, error) {
	n, err := in.r.Read(data)
	if isBinary(data[:n]) {
		return 0, ErrBinary
	}
	for line := range bytes.Lines(data[:n]) {
		if in.line += len(line); in.line >= maxLine {
			return 0, errLongLine
		}
		if line[len(line)-1] == '\n' {
			in.line = 0
		}
	}
	return n, err
}

// isBinary reports whether data has a control character other than those in text: BEL, BS, whitespace and ESC. It
// ignores the encoding, because a byte range or a single write may start in the middle of a character.
func isBinary(data []byte) bool {
	return slices.ContainsFunc(data, func(b byte) bool { return b < '\a' || (b > '\r' && b < ' ' && b != '\x1b') })
}

// isRedirected reports whether a container engine has made this terminal for a client whose output is not a terminal.
// Other terminals without a size, such as serial consoles, have a person behind them.
func isRedirected(terminal any) bool {
	if os.Getppid() != 0 { // 0 means that the parent is outside this PID namespace
		return false
	}
	for start := time.Now(); time.Since(start) < sizeWait; time.Sleep(10 * time.Millisecond) {
		if rows, columns, _ := Size(terminal); rows > 0 || columns > 0 {
			return false
		}
	}
	return true
}
