package policyproc

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"zeph/internal/core/guard"
	"zeph/internal/core/objecter"
	"zeph/internal/sim/policy"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// commandKind says where a command goes, and whether it is an action.
type commandKind struct{ isChange, toPG bool }

// commands lists what a policy may send. It leaves out the commands that destroy data or change the monitors or keys,
// after which the checkers could not tell a bug from an order.
var commands = func() map[string]commandKind {
	all := make(map[string]commandKind)
	for kind, names := range map[commandKind][]string{
		{}: {
			"status", "health", "df", "top", "log", "pool io", "heartbeat matrix", "osd ls", "osd df", "osd tree", "osd dump",
			"osd ok-to-stop", "osd safe-to-destroy", "pg ls", "pg map", "pool ls", "pool get", "crush dump", "crush rule ls",
			"config ls", "config get", "flag ls", "balancer status", "features", "mon ls",
		},
		{isChange: true}: {
			"osd out", "osd in", "osd down", "osd drain", "osd reweight", "osd primary-affinity", "osd upmap", "osd set-group",
			"osd unset-group", "crush weight", "crush move", "crush set-device-class", "crush rm-device-class",
			"crush rule create-replicated", "config set", "config rm", "flag set", "flag unset", "balancer on", "balancer off",
			"balancer mode", "pool set", "features enable",
		},
		{toPG: true}:                 {"pg query", "pg list-inconsistent"},
		{toPG: true, isChange: true}: {"pg scrub", "pg deep-scrub", "pg repair"},
	} {
		for _, name := range names {
			all[name] = kind
		}
	}
	return all
}()

// command returns the command that an effect asks for. A change always goes through the monitors' guard.
func (e *effect) command() (*policy.Command, error) {
	kind, ok := commands[e.Name]
	if !ok {
		return nil, fmt.Errorf("a policy has no command %.60q; %s", e.Name, similarCommands(e.Name))
	}
	c := &policy.Command{Name: e.Name, IsChange: kind.isChange}
	for _, name := range slices.Sorted(maps.Keys(e.Args)) {
		if name == guard.Arg || name == "offset" {
			return nil, fmt.Errorf("%s: a policy cannot set the argument %s", e.Name, name)
		}
		c.Args = append(c.Args, wire.Setting{Name: name, Value: string(e.Args[name])})
	}
	switch {
	case kind.toPG:
		var err error
		if c.PG, err = osdmap.ParsePGID(string(e.Args["pg"])); err != nil || c.PG.Pool == 0 || len(e.Args) != 1 {
			return nil, fmt.Errorf(`%s: expected only the argument pg, such as "1.1f"`, e.Name)
		}
	case kind.isChange && strings.HasPrefix(string(e.Args["name"]), "auth_") && strings.HasPrefix(e.Name, "config "):
		return nil, fmt.Errorf("%s: a policy cannot change how clients authenticate", e.Name)
	case kind.isChange:
		c.Args = append(c.Args, wire.Setting{Name: guard.Arg, Value: "true"})
	}
	return c, nil
}

// similarCommands lists the commands that start with the same word, or else all.
func similarCommands(name string) string {
	all := slices.Sorted(maps.Keys(commands))
	for _, known := range all {
		if strings.HasPrefix(name, known+" ") {
			return fmt.Sprintf("the arguments of %q go into args, by name", known)
		}
	}
	first, _, _ := strings.Cut(name, " ")
	if near := slices.DeleteFunc(slices.Clone(all), func(c string) bool { return !strings.HasPrefix(c, first+" ") }); len(near) > 0 {
		return "similar commands: " + strings.Join(near, ", ")
	}
	return "it has " + strings.Join(all, ", ")
}

// commandText describes a command, such as "osd reweight id=3 weight=0.5".
func (e *effect) commandText() string {
	text := e.Name
	for _, name := range slices.Sorted(maps.Keys(e.Args)) {
		text += " " + name + "=" + string(e.Args[name])
	}
	return shorten(text)
}

// replyError is the error in a reply.
type replyError struct {
	Code string `json:"code"`
	Text string `json:"text"`
}

// The codes that do not come from errorCodes.
const (
	codeRejected = "rejected"
	codeFailed   = "failed"
)

// errorCodes maps errors to their codes. The first match counts, because an unknown outcome may also be a timeout.
var errorCodes = []struct {
	err  error
	code string
}{
	{objecter.ErrUnknown, "unknown"}, {objecter.ErrTimeout, "timeout"}, {wire.NotFound, "not_found"},
	{wire.NoPool, "not_found"}, {wire.Exists, "exists"}, {wire.Mismatch, "mismatch"}, {wire.Full, "full"},
	{wire.Denied, codeRejected},
}

// errorOf returns nil for a nil error.
func errorOf(err error) *replyError {
	if err == nil {
		return nil
	}
	e := &replyError{codeFailed, err.Error()}
	if rejection, ok := errors.AsType[*wire.Error](err); ok && rejection.Text != "" {
		e.Text = strings.TrimSuffix(rejection.Text, guard.ConfirmAdvice)
		if e.Text != rejection.Text {
			e.Text += `; "yes": true confirms a command, but never one that takes away the last redundancy`
		}
	}
	for _, known := range errorCodes {
		if errors.Is(err, known.err) {
			e.Code = known.code
			break
		}
	}
	return e
}

// isRejection reports whether sending the command again would not help.
func (e *replyError) isRejection() bool {
	return e != nil && e.Code != "unknown" && e.Code != "timeout" && e.Code != codeFailed
}
