// Package guarded sends an operator's commands to the monitors under the protection of package guard. The CLI and the
// web UI send every mutating command through it.
package guarded

import (
	"context"
	"maps"
	"slices"
	"strings"

	"zeph/internal/core/guard"
	"zeph/pkg/client"
)

// Cluster is the part of a client.Client that this package uses.
type Cluster interface {
	MonCommand(ctx context.Context, name string, args client.Args) (*client.Answer, error)
}

// Operator sends a command from the CLI, under the guard unless the operator has overridden it: with the argument "yes"
// for the loss of redundancy, or with "force" for a lockout, because "auth rm" always needs "yes".
func Operator(ctx context.Context, c Cluster, name string, args client.Args) (*client.Answer, error) {
	override := "yes"
	if isAuth(name) {
		override = "force"
	}
	switch {
	case args[override] == "" && args["dry_run"] == "":
		return Command(ctx, c, name, args)
	case Covers(name) && !strings.HasPrefix(name, "pool "): // only pool commands pass "yes" on to the monitors
		args = maps.Clone(args)
		delete(args, override)
	}
	return c.MonCommand(ctx, name, args)
}

// Command sends a command under the guard.
func Command(ctx context.Context, c Cluster, name string, args client.Args) (*client.Answer, error) {
	if Covers(name) {
		args = with(args, guard.Arg)
	}
	return c.MonCommand(ctx, name, args)
}

// covered lists the commands that are sent under the guard. The others either cannot fail guard.Check, or always need
// the operator's confirmation; a test lists them.
var covered = []string{
	"pool create", "pool set", "osd out", "osd drain", "osd reweight",
	"crush add", "crush move", "crush weight", "crush set-device-class", "crush rm-device-class",
	"auth rm", "auth caps", "auth untrust",
}

// Covers reports whether a monitor command is sent under the guard.
func Covers(command string) bool { return slices.Contains(covered, command) }

func isAuth(command string) bool { return strings.HasPrefix(command, "auth ") }

// with returns a copy of args in which a boolean argument is set.
func with(args client.Args, name string) client.Args {
	all := client.Args{name: "true"}
	maps.Copy(all, args)
	return all
}

type wantedKey struct{}

// Want returns a context that asks code shared with scenarios to send its commands through Command.
func Want(ctx context.Context) context.Context { return context.WithValue(ctx, wantedKey{}, true) }

// IsWanted reports whether ctx descends from Want.
func IsWanted(ctx context.Context) bool { return ctx.Value(wantedKey{}) != nil }
