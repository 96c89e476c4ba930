package record

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"zeph/internal/text/textfile"
)

// Lines appends values to a file, as JSON lines. When Write returns, other processes can read the line.
type Lines struct {
	mu   sync.Mutex
	file *os.File
	err  error
}

// CreateLines creates a file of JSON lines, which must not exist yet.
func CreateLines(path string) (*Lines, error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY|os.O_APPEND, 0o644)
	return &Lines{file: f}, err
}

// Write appends value as one line of JSON. Any error is saved and returned by Close.
func (l *Lines) Write(value any) {
	text, err := json.Marshal(value)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil {
		_, err = l.file.Write(append(text, '\n'))
	}
	l.err = errors.Join(l.err, err)
}

// Close closes the file and returns any errors from earlier writes.
func (l *Lines) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return errors.Join(l.err, l.file.Close())
}

// ReadLines reads a file of JSON lines.
func ReadLines[T any](path string) ([]T, error) {
	src, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var all []T
	dec := json.NewDecoder(bytes.NewReader(textfile.Decode(src)))
	for {
		var one T
		switch err := dec.Decode(&one); {
		case errors.Is(err, io.EOF):
			return all, nil
		case err != nil:
			return nil, fmt.Errorf("%s: after line %d: %w", path, len(all), err)
		}
		all = append(all, one)
	}
}
