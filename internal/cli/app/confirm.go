package app

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"

	"zeph/internal/cli/render"
	"zeph/internal/core/guard"
	"zeph/internal/run/terminal"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Change sends a mutating command to the monitors. If they require confirmation and stdin is a terminal, it prompts the
// user and resends the command with the argument "yes". Without a terminal, it returns the monitors' error instead.
func (a *App) Change(ctx context.Context, c Commander, name string, args Arguments) ([]byte, string, error) {
	send := func() ([]byte, string, error) {
		ctx, cancel := a.WithTimeout(ctx)
		defer cancel()
		return c.MonCommand(ctx, name, args.Given())
	}
	raw, text, err := send()
	var rejected *wire.Error
	if !errors.As(err, &rejected) || !rejected.Confirm || !a.isInteractive() {
		return raw, text, err
	}
	meant, err := a.poolOf(ctx, c, name, args)
	if err != nil {
		return nil, "", err
	}
	if !a.confirm(ctx, a.Stdin, rejected.Text) {
		return nil, "", fmt.Errorf("%s: not confirmed, so nothing has changed", name)
	}
	// The user may have taken any time to reply.
	if now, err := a.poolOf(ctx, c, name, args); err != nil {
		return nil, "", err
	} else if now != meant {
		return nil, "", fmt.Errorf("%s: %s is now the name of another pool, so nothing has changed", name, args["name"])
	}
	args.With("yes", "true")
	return send()
}

// poolOf returns the id of the pool that a command names, or 0 if it names none that exists.
func (a *App) poolOf(ctx context.Context, c Commander, name string, args Arguments) (osdmap.PoolID, error) {
	if !strings.HasPrefix(name, "pool ") && !strings.HasPrefix(name, "snap ") {
		return 0, nil
	}
	ctx, cancel := a.WithTimeout(ctx)
	defer cancel()
	m, err := c.Map(ctx)
	if err != nil {
		return 0, err
	}
	pool, _ := m.PoolNamed(args["name"])
	return pool.ID, nil
}

// isInteractive reports whether the user can be prompted.
func (a *App) isInteractive() bool {
	in, ok := a.Stdin.(io.Writer)
	return ok && terminal.Is(in) && terminal.Is(a.Stdout)
}

// ConfirmOnTerminal prints a warning and returns nil if the user wants to continue. It reads the reply from the
// controlling terminal, so it also works for a command whose standard input is data.
func (a *App) ConfirmOnTerminal(ctx context.Context, warning string) error {
	errNoTerminal := errors.New("there is no terminal to ask on, so nothing has changed" + guard.ConfirmAdvice)
	if !terminal.Is(a.rawStderr()) {
		return errNoTerminal
	}
	device := "/dev/tty"
	if runtime.GOOS == "windows" {
		device = "CONIN$"
	}
	terminal, err := os.Open(device)
	if err != nil {
		return errNoTerminal
	}
	defer terminal.Close()
	if !a.confirm(ctx, terminal, warning) {
		return errors.New("not confirmed, so nothing has changed")
	}
	return nil
}

// confirm prints a warning and reports whether the user wants to continue. Ctrl-C counts as no.
func (a *App) confirm(ctx context.Context, in io.Reader, warning string) bool {
	fmt.Fprintf(a.Stderr, "%s\nContinue? [y/N] ", render.OneLine(warning))
	reply := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(in).ReadString('\n')
		reply <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case word := <-reply:
		return word == "y" || word == "yes"
	case <-ctx.Done():
		fmt.Fprintln(a.Stderr)
		return false
	}
}
