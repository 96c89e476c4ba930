// Package guarded sends an operator's commands to the monitors under the protection of package guard. The CLI and the
// web UI send every mutating command through it.
package guarded

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"strings"

	"zeph/internal/core/guard"
	"zeph/internal/net/oldmon"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// Cluster is the part of a client.Client that this package uses.
type Cluster interface {
	MonCommand(ctx context.Context, name string, args client.Args) (*client.Answer, error)
	Map(ctx context.Context, opt client.MapOptions) (*osdmap.Map, error)
}

// Operator sends a command from the CLI, under the guard unless the operator has overridden it: with the argument "yes"
// for the loss of redundancy, or with "force" for a lockout, because "auth rm" always needs "yes".
func Operator(ctx context.Context, c Cluster, name string, args client.Args) (*client.Answer, error) {
	override := "yes"
	if isAuth(name) {
		override = "force"
	}
	switch {
	case name == "mon ok-to-stop":
		return monOkToStop(ctx, c, args)
	case args[override] == "" && args["dry_run"] == "":
		return Command(ctx, c, name, args)
	case Covers(name) && !strings.HasPrefix(name, "pool "): // only pool commands pass "yes" on to the monitors
		args = maps.Clone(args)
		delete(args, override)
	}
	return c.MonCommand(ctx, name, args)
}

// monOkToStop corrects the reply of a leader of release 0.4 or older, which does not count the votes.
func monOkToStop(ctx context.Context, c Cluster, args client.Args) (*client.Answer, error) {
	var r status.MonOkToStop
	answer, err := ask(ctx, c, "mon ok-to-stop", args, &r)
	if err != nil || !r.OK {
		return answer, err
	}
	var mons status.MonList
	if _, err := ask(ctx, c, "mon ls", nil, &mons); err != nil {
		return nil, err
	}
	if r.Why = guard.QuorumWithout(&mons, r.Mon); r.Why != "" {
		r.OK = false
		answer.JSON, err = json.Marshal(r)
	}
	return answer, err
}

// ask sends a query, and parses the reply into value.
func ask(ctx context.Context, c Cluster, name string, args client.Args, value any) (*client.Answer, error) {
	answer, err := c.MonCommand(ctx, name, args)
	if err != nil {
		return nil, err
	}
	return answer, json.Unmarshal(answer.JSON, value)
}

// Command sends a command under the guard.
func Command(ctx context.Context, c Cluster, name string, args client.Args) (*client.Answer, error) {
	if !Covers(name) {
		return c.MonCommand(ctx, name, args)
	}
	answer, err := c.MonCommand(ctx, name, with(args, guard.Arg))
	if !oldmon.IsMissing(err, oldmon.Argument(guard.Arg)) {
		return answer, err
	}
	warning, err := checkHere(ctx, c, name, args)
	if err != nil {
		return nil, err
	}
	if answer, err = c.MonCommand(ctx, name, args); err == nil {
		answer.Text += warning
	}
	return answer, err
}

// checkHere runs the guard on behalf of a leader of release 0.4 or older. Unlike the leader, it cannot see a change
// that another operator makes at the same moment.
func checkHere(ctx context.Context, c Cluster, name string, args client.Args) (warning string, err error) {
	before, err := stateFor(ctx, c, name)
	if err != nil {
		return "", err
	}
	after, unknown := predictions[name](before, args)
	if unknown == nil {
		warning, err = guard.Check(before, after)
	} else {
		err = guard.NeedsYes("cannot tell whether the pools would keep their redundancy: %v", unknown)
	}
	rejected, ok := errors.AsType[*wire.Error](err)
	if !ok {
		return warning, err
	}
	// Do not ask the operator to override the guard for a command that would fail anyway.
	_, err = c.MonCommand(ctx, name, with(args, "dry_run"))
	if err != nil && !oldmon.IsMissing(err, oldmon.Argument("dry_run")) {
		return "", err
	}
	rejected.Text = name + ": " + rejected.Text
	return "", rejected
}

// stateFor fetches the part of the cluster's state that a command can change.
func stateFor(ctx context.Context, c Cluster, name string) (guard.State, error) {
	if !isAuth(name) {
		m, err := c.Map(ctx, client.MapOptions{Fresh: true})
		return guard.State{Map: m}, err
	}
	var list status.AuthList
	_, err := ask(ctx, c, "auth ls", nil, &list)
	return guard.State{Entities: list.Entities}, err
}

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
