package localfile

import (
	"errors"
	"fmt"
	"os"

	"zeph/internal/cli/cmdline"
	"zeph/internal/text/mapfile"
	"zeph/pkg/client"
)

// Error prefixes an error with the file's name. A syntax error also gets its line and column, in the format that
// editors understand.
func Error(path string, err error) error {
	var syntax *mapfile.Error
	if errors.As(err, &syntax) {
		return fmt.Errorf("%s:%d:%d: %s", DisplayName(path), syntax.Line, syntax.Col, syntax.Msg)
	}
	return fmt.Errorf("%s: %w", DisplayName(path), err)
}

// DisplayName returns the name to use for an input file in messages. An empty path means that the input came from the
// cluster.
func DisplayName(path string) string {
	switch path {
	case "-":
		return "stdin"
	case "":
		return "the cluster's map"
	}
	return path
}

// Cause strips the file name and the system call from a file error.
func Cause(err error) error {
	var p *os.PathError
	if errors.As(err, &p) {
		return p.Err
	}
	return err
}

// Unwritable returns the error for a file that cannot be replaced. This can happen even if the file itself is writable,
// for example if it is a mount point or is in another user's directory.
func Unwritable(to string, err error) error {
	err = Error(client.QuoteName(to), Cause(err))
	if info, e := os.Stat(to); e == nil && info.Mode().IsRegular() {
		return cmdline.WithAdvice(err, "the file cannot be replaced; to overwrite its content: zeph get POOL/NAME - > FILE")
	}
	return err
}
