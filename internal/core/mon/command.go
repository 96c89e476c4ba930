package mon

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/core/guard"
	"zeph/internal/core/mon/softstate"
	"zeph/internal/core/paged"
	"zeph/internal/core/raftrecord"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// command describes an operator command. Exactly one of three function fields is set: query for a read-only command,
// change for one that modifies the state, or member for one that changes the monitors' membership or leader.
type command struct {
	args string // argument names, separated by spaces

	query  queryFunc
	change func(v *view, d *draft, a args) (outcome, error)
	member func(ms *membership, a asker, args args)

	// answered, if set, is called after a successful query so that the leader can record the result.
	answered func(l *leader, a args, answer any)

	secret bool // the reply describes an entity and must include its key
	open   bool // any client may run the command, regardless of its caps

	// inDoubt allows a change before a disaster recovery is confirmed. Such a command either helps to finish the
	// recovery, or changes keys, which a second recovery in the same directory keeps.
	inDoubt bool

	followsPlan bool // it can stop the balancer, so it waits a moment for a plan that is owed (protocol 22.9)

	isPolled bool // the query accepts the argument allowStale

	// approves is set for a guard that is polled. It reports whether a reply permits something, and so must not be stale.
	approves func(answer any) bool
}

// allowStale is the argument that lets the leader reply without a read barrier, which every monitor would write to its
// disk. The reply may then come from a leader that has just been deposed (protocol 14.3).
const allowStale = "allow_stale"

// queryFunc runs a read-only command and returns a value from package status.
type queryFunc func(v *view, a args) (any, error)

// answerWith adapts a function of the view to a queryFunc that ignores the command's arguments.
func answerWith[T any](answer func(*softstate.View) T) queryFunc {
	return func(v *view, _ args) (any, error) { return answer(v.View), nil }
}

// commands holds all commands by name. Their reply types are in package status.
var commands = join(
	statusCommands, osdCommands, crushCommands, poolCommands, pgCommands, clusterCommands, monCommands, authCommands,
	featureCommands, snapCommands, balancerCommands, profileCommands, s3Commands, chaosCommands,
)

// IsCommand reports whether name is a monitor command, such as "osd out".
func IsCommand(name string) bool {
	_, ok := commands[name]
	return ok || name == tapCommand || name == raftrecord.Command
}

func join(tables ...map[string]command) map[string]command {
	all := make(map[string]command)
	for _, t := range tables {
		for name, c := range t {
			all[name] = c
		}
	}
	return all
}

// outcome is the result of a change.
type outcome struct {
	text      string // human-readable description of what was done
	value     any    // machine-readable result, encoded as JSON; may be nil
	unchanged bool   // the command was a no-op and is not logged
	warning   string // appended to text in the reply, but not in the log
}

// args are the arguments of a command.
type args struct {
	cmd  *wire.Command
	from *asker
}

func (a args) text(name string) string {
	v, _ := a.cmd.Arg(name)
	return v
}

// required returns the named argument, or an error if it is missing.
func (a args) required(name string) (string, error) {
	if v := a.text(name); v != "" {
		return v, nil
	}
	return "", fmt.Errorf("argument %q is missing", name)
}

func (a args) isTrue(name string) bool {
	v := strings.ToLower(a.text(name))
	return v == "true" || v == "yes" || v == "1"
}

func (a args) number(name string, otherwise uint64) (uint64, error) {
	v := a.text(name)
	if v == "" {
		return otherwise, nil
	}
	n, err := strconv.ParseUint(v, 10, 32)
	if err != nil {
		return 0, fmt.Errorf("%s %q: expected a whole number", name, v)
	}
	return n, nil
}

func (a args) weight(name string) (crush.Weight, error) {
	v, err := a.required(name)
	if err != nil {
		return 0, err
	}
	return crush.ParseWeight(v)
}

// fraction parses the named argument as a weight between 0 and 1.
func (a args) fraction(name string) (crush.Weight, error) {
	w, err := a.weight(name)
	if err == nil && w > crush.One {
		err = fmt.Errorf("%s %v: must be 0 to 1", name, w)
	}
	return w, err
}

// splitList splits an argument at spaces and commas.
func splitList(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || r == ',' })
}

// osds parses the OSDs in the "id" and "ids" arguments. Each item is an OSD, written as 3 or osd.3, or the name of a
// CRUSH bucket, which expands to all OSDs in that bucket.
func (a args) osds(m *osdmap.Map) ([]osdmap.OSDID, error) {
	words := splitList(a.text("id") + " " + a.text("ids"))
	if len(words) == 0 {
		return nil, errors.New("argument \"id\" is missing: expected an OSD such as 3 or osd.3")
	}
	devices, err := m.Crush().SelectDevices(words...)
	if err != nil {
		return nil, err
	}
	var ids []osdmap.OSDID
	for _, id := range devices {
		if id >= osdmap.MaxOSDs {
			return nil, fmt.Errorf("osd \"%d\": expected an id such as 3 or osd.3", id)
		}
		ids = append(ids, osdmap.OSDID(id))
	}
	slices.Sort(ids)
	return ids, nil
}

// existingOSDs returns the OSDs in the "id" and "ids" arguments. It fails if any of them is not in the map.
func (a args) existingOSDs(m *osdmap.Map) ([]osdmap.OSDID, error) {
	ids, err := a.osds(m)
	for _, id := range ids {
		if !m.Exists(id) {
			return nil, notFound("%v does not exist", id)
		}
	}
	return ids, err
}

// notFound returns an error with the code NotFound.
func notFound(format string, args ...any) error { return wire.NotFound.Errorf(format, args...) }

// command handles an operator's command. A query is answered after a read barrier, so that the reply is not stale,
// unless the caller allows that. A mutating command is queued for the leader to propose.
func (l *leader) command(a asker, cmd *wire.Command) {
	c, ok := commands[cmd.Name]
	if !ok {
		l.c.fail(a, unknownCommand(cmd.Name))
		return
	}
	if err := c.check(cmd); err != nil {
		l.c.fail(a, err)
		return
	}
	switch {
	case c.query == nil && l.view().IsOutdated():
		l.refuse(a, commandError(cmd, outdatedError(l.view(), wire.Denied)))
	case c.member != nil:
		l.afterSharedBarrier(a, func() {
			if !l.membership.absorbResend(a, cmd) {
				c.member(&l.membership, a, args{cmd, &a})
			}
		})
	case c.query != nil && paged.IsLater(cmd):
		l.laterPage(a, cmd)
	case l.skipsBarrier(cmd):
		l.answerQuery(a, &c, cmd, c.approves)
	case c.query != nil:
		l.afterSharedBarrier(a, func() { l.answerQuery(a, &c, cmd, nil) })
	default:
		l.enqueue(&change{askers: []asker{a}, key: a.key, command: &c, cmd: cmd}, urgent)
	}
}

// skipsBarrier reports whether a request may get a stale reply.
func (l *leader) skipsBarrier(cmd *wire.Command) bool {
	return l.ready && commands[cmd.Name].isPolled && (args{cmd: cmd}).isTrue(allowStale)
}

// likelyCommands returns a suggestion to append to the error for an unknown command. If name starts with a known
// command, the suggestion names that command, because the user probably included arguments in the name. Otherwise it
// lists the commands with the same first word.
func likelyCommands(name string) string {
	words := strings.Fields(name)
	for n := len(words) - 1; n > 0; n-- {
		known := strings.Join(words[:n], " ")
		if c, ok := commands[known]; ok && c.args != "" {
			return fmt.Sprintf("; arguments of %q are not part of its name: %s", known, strings.Join(strings.Fields(c.args), ", "))
		} else if ok {
			return fmt.Sprintf("; %q takes no arguments", known)
		}
	}
	var near []string
	for known := range commands {
		if len(words) > 0 && strings.HasPrefix(known, words[0]+" ") {
			near = append(near, known)
		}
	}
	if near == nil {
		return ""
	}
	slices.Sort(near)
	return "; similar commands: " + strings.Join(near, ", ")
}

// dryRun is an argument accepted by every mutating command. It makes the leader validate the change without applying
// it.
const dryRun = "dry_run"

// switches lists the boolean arguments.
var switches = []string{dryRun, guard.Arg, provisional, allowStale, "yes", "force", "sticky", "claim", "no_key", "neighbors"}

// check rejects arguments that would otherwise be ignored: unknown or repeated ones, and malformed booleans.
func (c *command) check(cmd *wire.Command) *wire.Error {
	names := strings.Fields(c.args)
	for i, a := range cmd.Args {
		ofEveryQuery := a.Name == "offset" && c.query != nil
		ofEveryChange := (a.Name == dryRun || a.Name == guard.Arg) && c.change != nil
		ofPolledQuery := a.Name == allowStale && c.isPolled
		known := slices.Contains(names, a.Name) || ofEveryQuery || ofPolledQuery || ofEveryChange
		switch {
		case !known && len(names) == 0:
			return wire.Denied.Errorf("%s: unknown argument %q; the command takes no arguments", cmd.Name, a.Name)
		case !known:
			return wire.Denied.Errorf("%s: unknown argument %q; expected %s", cmd.Name, a.Name, strings.Join(names, ", "))
		case slices.ContainsFunc(cmd.Args[:i], func(b wire.Setting) bool { return b.Name == a.Name }):
			return wire.Denied.Errorf("%s: argument %q is given twice", cmd.Name, a.Name)
		case slices.Contains(switches, a.Name) && !slices.Contains([]string{"", "true", "yes", "1", "false", "no", "0"}, strings.ToLower(a.Value)):
			return wire.Denied.Errorf("%s: %s %q: expected true or false", cmd.Name, a.Name, a.Value)
		}
	}
	return nil
}

// answerQuery runs a query and sends the result. If the result is large, it sends the first page and caches the rest.
// If needsBarrier is set and returns true for the result, it runs the query again after a barrier instead.
func (l *leader) answerQuery(a asker, c *command, cmd *wire.Command, needsBarrier func(answer any) bool) {
	if l.c.st.m == nil {
		l.c.fail(a, wire.NoQuorum.Errorf("the cluster has not been created yet"))
		return
	}
	if busy := l.pages.Admit(l.c.now.Mono, cmd); busy != nil {
		l.c.fail(a, busy)
		return
	}
	v, err := c.query(l.viewFor(&a, &l.checker), args{cmd, &a})
	if errors.Is(err, wire.NoAccess) {
		l.refused(&a, commandError(cmd, err))
		return
	}
	if err != nil {
		l.c.fail(a, asFinal(commandError(cmd, doubted(l.view(), err))))
		return
	}
	if needsBarrier != nil && needsBarrier(v) {
		l.afterSharedBarrier(a, func() { l.answerQuery(a, c, cmd, nil) })
		return
	}
	page, busy := l.pages.First(l.c.now.Mono, a.peer(), cmd, jsonOf(v))
	if busy != nil {
		l.c.fail(a, busy)
		return
	}
	if c.answered != nil {
		c.answered(l, args{cmd, &a}, v)
	}
	l.replyPage(a, page)
}

// commandError converts err to the error reply for cmd. It keeps the error's code if it has one, and otherwise uses
// Denied.
func commandError(cmd *wire.Command, err error) *wire.Error {
	var e *wire.Error
	if errors.As(err, &e) {
		return &wire.Error{Code: e.Code, Text: cmd.Name + ": " + e.Text, Confirm: e.Confirm}
	}
	return wire.Denied.Errorf("%s: %v", cmd.Name, err)
}

func jsonOf(v any) []byte {
	if v == nil {
		return nil
	}
	if b, ok := v.(json.RawMessage); ok {
		return b
	}
	b, err := json.Marshal(v)
	if err != nil {
		panic("mon: reply: " + err.Error()) // every type in package status is encodable
	}
	return b
}

// change is an intent for a command that modifies the state. It is executed at most once, even if the client retries it
// (protocol 14.2).
type change struct {
	askers  []asker
	key     wire.Asker
	command *command
	cmd     *wire.Command

	rejection *wire.Error   // if set, the command has been rejected, and only that is left to store
	proceed   func([]asker) // if set, it is called on commit instead of replying
	halfDone  string        // if set, it describes an earlier step of the command that has taken effect
}

func (w *change) absorb(_ *leader, other intent) bool {
	o, ok := other.(*change)
	if !ok || o.key != w.key {
		return false
	}
	w.askers = append(w.askers, o.askers...)
	return true
}

func (w *change) cancel(l *leader, err *wire.Error) {
	if w.halfDone != "" { // the client must not conclude that nothing has changed (protocol 14.24)
		err = wire.Lost.Errorf("%s: %s, but the list of monitors may not show that yet (%s); repeat the command",
			w.cmd.Name, w.halfDone, err.Text)
	}
	for _, a := range w.askers {
		l.c.fail(a, err)
	}
}

func (w *change) answer(l *leader, an answer) {
	if w.command.secret {
		an.JSON = l.c.withKey(an.JSON)
	}
	for _, a := range w.askers {
		l.c.reply(a, &wire.CommandReply{Text: an.Text, Epoch: an.Epoch, Size: uint64(len(an.JSON))}, an.JSON)
	}
}

func (w *change) plan(l *leader, d *draft) verdict {
	if d.st.m == nil {
		if d.create != nil {
			return later
		}
		w.cancel(l, wire.NoQuorum.Errorf("the cluster has not been created yet"))
		return done
	}
	if w.replay(l, d.st) {
		return done
	}
	if d.decides(w.key) {
		return later
	}
	if w.rejection != nil {
		return w.reject(l, d, w.rejection)
	}
	if err := cmp.Or(w.command.whyPostponed(l.view(), args{w.cmd, &w.askers[0]}), l.awaitPlan(w.command)); err != nil {
		if w.halfDone != "" {
			w.cancel(l, err)
			return done
		}
		for _, a := range w.askers {
			l.refuse(a, commandError(w.cmd, err))
		}
		return done
	}
	before := *d
	given := args{w.cmd, &w.askers[0]}
	o, err := w.command.change(l.viewFor(given.from, &l.checker), d, given)
	if err == nil && given.isTrue(guard.Arg) {
		var warning string
		warning, err = d.guard(&before)
		o.warning += warning
	}
	if err != nil {
		clean := before.onlyReplies()
		*d = before
		if !clean {
			return later // the draft's other pending changes may have caused the failure, so retry in a later draft
		}
		return w.reject(l, d, asFinal(commandError(w.cmd, doubted(l.view(), err))))
	}
	if l.view().Unconfirmed != 0 && !w.command.inDoubt && !o.unchanged {
		o.warning += "; but no OSD has confirmed the monitors' recovery, so this change is lost if one has a newer map"
	}
	if given.isTrue(dryRun) {
		*d = before
		for _, a := range w.askers {
			l.afterSharedBarrier(a, func() { l.c.reply(a, &wire.CommandReply{Text: "not done: " + o.text, Epoch: l.c.st.Epoch()}, nil) })
		}
		return done
	}
	an := answer{Asker: w.key, Text: o.text + o.warning, Epoch: d.epoch(), JSON: jsonOf(o.value)}
	d.answers = append(d.answers[:len(d.answers):len(d.answers)], an)
	if !o.unchanged {
		d.audit(&w.askers[0], w.cmd.Name+": "+o.text)
	}
	d.onCommit = append(d.onCommit, func(osdmap.Epoch) {
		if w.proceed != nil {
			w.proceed(w.askers)
			return
		}
		w.answer(l, an)
	})
	return planned
}
