package daemon

import (
	"context"
	"io"
	"log/slog"
	"os"
	"slices"
)

// systemd's journal takes a line's priority from these prefixes; see sd-daemon(3). The default is "info".
const (
	journalError   = "<3>"
	journalWarning = "<4>"
)

// logsToJournal reports whether stderr is connected to the journal. The variable alone does not show that, because a
// process whose stderr is redirected inherits it too.
func logsToJournal() bool {
	stream := os.Getenv("JOURNAL_STREAM")
	return stream != "" && stream == streamID(os.Stderr)
}

// prefixWriter puts a prefix in front of each write. A slog handler makes one write for each line.
type prefixWriter struct {
	w      io.Writer
	prefix string
}

func (p prefixWriter) Write(line []byte) (int, error) {
	n, err := p.w.Write(slices.Concat([]byte(p.prefix), line))
	return max(0, n-len(p.prefix)), err
}

// journalHandler gives warnings and errors their priority in the journal.
type journalHandler struct {
	slog.Handler     // for the lower levels
	warnings, errors slog.Handler
}

func newJournalHandler(w io.Writer, format func(io.Writer) slog.Handler) slog.Handler {
	return journalHandler{format(w), format(prefixWriter{w, journalWarning}), format(prefixWriter{w, journalError})}
}

func (h journalHandler) Handle(ctx context.Context, r slog.Record) error {
	switch {
	case r.Level >= slog.LevelError:
		return h.errors.Handle(ctx, r)
	case r.Level >= slog.LevelWarn:
		return h.warnings.Handle(ctx, r)
	}
	return h.Handler.Handle(ctx, r)
}

func (h journalHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return journalHandler{h.Handler.WithAttrs(attrs), h.warnings.WithAttrs(attrs), h.errors.WithAttrs(attrs)}
}

func (h journalHandler) WithGroup(name string) slog.Handler {
	return journalHandler{h.Handler.WithGroup(name), h.warnings.WithGroup(name), h.errors.WithGroup(name)}
}
