package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"zeph/pkg/client"
)

// Reporter shows the user what happens during a long run.
type Reporter interface {
	// Step announces work on total bytes, or on an unknown amount if total is negative. It returns a function that adds
	// to the bytes that are done.
	Step(label string, total int64) (add func(n int))
	Note(format string, args ...any)
}

// maxTimeouts is the number of consecutive objects that may time out before an export or import gives up.
const maxTimeouts = 16

// reportFailures returns a function for ArchiveOptions.Done that names each failed object, and continues.
func reportFailures(to Reporter) func(error) error {
	timeouts := 0
	return func(err error) error {
		if err != nil {
			to.Note("%v", err)
		}
		if !errors.Is(err, client.ErrTimeout) && !errors.Is(err, client.ErrUnknown) {
			timeouts = 0
		} else if timeouts++; timeouts == maxTimeouts {
			return err
		}
		return nil
	}
}

// ask sends a command to the monitors, and decodes the reply unless reply is nil. It returns once the client has the
// map with the command's effect.
func ask(ctx context.Context, c *client.Client, command string, args client.Args, reply any) error {
	answer, err := c.MonCommand(ctx, command, args)
	if err == nil && answer.Epoch != 0 {
		_, err = c.Map(ctx, client.MapOptions{AtLeast: answer.Epoch})
	}
	if err != nil || reply == nil {
		return err
	}
	if err := json.Unmarshal(answer.JSON, reply); err != nil {
		return fmt.Errorf("%s: %w", command, err)
	}
	return nil
}

func unlessNotFound(err error) error {
	if errors.Is(err, client.ErrNotFound) {
		return nil
	}
	return err
}

// counter adapts the result of Reporter.Step to an io.Writer.
type counter func(n int)

func (add counter) Write(b []byte) (int, error) {
	add(len(b))
	return len(b), nil
}
