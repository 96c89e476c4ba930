package cephcmd

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/mapinput"
	"zeph/internal/cli/render"
	"zeph/internal/core/cephreply"
	"zeph/internal/disk/private"
	"zeph/internal/view"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// cephAnswer specifies how a command produces Ceph-compatible output. At most one of reply, convert and run is set.
type cephAnswer struct {
	// reply is a command prefix from cephreply.Commands, followed by argument templates. In the template name=VALUE,
	// the placeholder VALUE is replaced by the command-line argument of that name. In name=a|b, the value is a or b,
	// whichever word appears on the command line.
	reply string
	// convert turns the zeph command's JSON output into Ceph's JSON format. Text output is left in Zeph's format.
	convert func(output []byte, given arguments) (any, error)
	// run, if set, is called instead of running a zeph command.
	run func(ctx context.Context, a *app.App, given arguments, t *translation) error

	isSecret bool // the result of convert contains a key
}

// arguments holds a command line's argument values, keyed by the argument names in its cephCommand pattern.
type arguments = map[string][]string

// object is a JSON object.
type object = map[string]any

// unformatted marks a command whose output in Ceph does not depend on --format: most mutating commands print nothing,
// and reads print the raw data. Such commands accept -f json, because scripts often pass it to every command.
var unformatted = &cephAnswer{}

func reply(template string) *cephAnswer { return &cephAnswer{reply: template} }

// request returns the command and arguments for package cephreply.
func (a *cephAnswer) request(given arguments) (prefix string, args cephreply.Args) {
	args = cephreply.Args{}
	for part := range strings.FieldsSeq(a.reply) {
		name, source, isArgument := strings.Cut(part, "=")
		switch values, ok := given[source]; {
		case !isArgument:
			prefix = strings.TrimSpace(prefix + " " + part)
		case ok && len(values) == 0: // a flag without a value
			args[name] = "true"
		case ok:
			args[name] = strings.Join(values, ",")
		default:
			for word := range strings.SplitSeq(source, "|") {
				if slices.Contains(given[literals], word) {
					args[name] = word
				}
			}
		}
	}
	return prefix, args
}

// replaces reports whether the cephAnswer produces the output for the given format on its own, in which case the zeph
// command is not run. An empty format means text.
func (a *cephAnswer) replaces(format string) bool {
	if a == nil {
		return false
	}
	prefix, _ := a.request(nil)
	return a.run != nil || (prefix != "" && (format != "" || !cephreply.Commands[prefix].OwnText))
}

// command returns a command that prints the answer.
func (a *cephAnswer) command(ap *app.App, given arguments, t *translation) *cobra.Command {
	cmd := &cobra.Command{Use: "ceph-answer", Hidden: true}
	if a.run != nil {
		cmd.RunE = func(cmd *cobra.Command, _ []string) error { return a.run(cmd.Context(), ap, given, t) }
		return cmd
	}
	prefix, args := a.request(given)
	args["format"] = cmp.Or(t.format, "plain")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		var last cephreply.Reply
		err := ap.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (_ render.Result, err error) {
			if last, err = cephreply.Run(labSource{source{ctx, c}, ap}, prefix, args); err != nil {
				return nil, err
			}
			return t.formatted(last)
		})
		if err == nil && last.Err != nil {
			return last.Err
		}
		return err
	}
	return app.AddWatch(cmd)
}

// source runs the queries that package cephreply needs against a cluster connection.
type source struct {
	ctx context.Context
	c   app.Commander
}

func (s source) Map(epoch osdmap.Epoch) (*osdmap.Map, error) {
	return mapinput.MapAt(s.ctx, s.c, epoch)
}

func (s source) Query(name string, args cephreply.Args) (any, error) {
	var raw json.RawMessage
	var err error
	if pg := args["to_pg"]; pg != "" {
		raw, _, err = s.c.PGCommand(s.ctx, pg, name, nil)
	} else if osd := args["to_osd"]; osd != "" {
		id, _ := strconv.Atoi(strings.TrimPrefix(osd, "osd.")) // cannot fail: the name comes from the osdmap
		raw, err = s.c.OSDCommand(s.ctx, osdmap.OSDID(id), name)
	} else {
		raw, _, err = s.c.MonCommand(s.ctx, name, app.Arguments(maps.Clone(args)).Given())
	}
	return raw, err
}

// labSource is a source whose health checks advise a lab's commands if the cluster is a lab.
type labSource struct {
	source
	a *app.App
}

func (s labSource) Query(name string, args cephreply.Args) (any, error) {
	reply, err := s.source.Query(name, args)
	var h status.Health
	if err != nil || name != "health" || json.Unmarshal(reply.(json.RawMessage), &h) != nil {
		return reply, err
	}
	daemons, faults := s.a.Observe(len(h.Checks) > 0)
	if len(daemons) == 0 {
		return reply, nil
	}
	for i := range h.Checks {
		h.Checks[i].Next = view.HealFirst(view.Advise(h.Checks[i:i+1], daemons), faults)[0].Next
	}
	raw, err := json.Marshal(h)
	return json.RawMessage(raw), err
}

// cephText is text that is printed verbatim, with a trailing newline unless it is empty.
type cephText string

func (t cephText) WriteText(w *bufio.Writer) {
	if t != "" {
		w.WriteString(string(t) + "\n")
	}
}

// formatted returns a reply in the format that the command line selects.
func (t *translation) formatted(r cephreply.Reply) (cephText, error) {
	switch {
	case t.format == "" || r.JSON == nil:
		return cephText(render.Plain(r.Format("plain"))), nil
	case t.format == "yaml":
		var b strings.Builder
		err := render.FormatYAML.Write(&b, render.JSON{Value: r.JSON})
		return cephText(strings.TrimSuffix(b.String(), "\n")), err
	case t.pretty:
		return cephText(r.Format("json-pretty")), nil
	}
	return cephText(r.Format("json")), nil
}

// print writes a reply to stdout.
func (t *translation) print(a *app.App, r cephreply.Reply) error {
	text, err := t.formatted(r)
	if err != nil {
		return err
	}
	return render.FormatTable.Write(a.Stdout, text)
}

// runConverted runs the zeph command, and prints its output as Ceph's JSON.
func (tr *translator) runConverted(ctx context.Context, a *cephAnswer, given arguments, t *translation) error {
	var output bytes.Buffer
	if err := tr.redirected(&output, func() error { return tr.zeph.Execute(ctx, t.args) }); err != nil {
		return err
	}
	value, err := a.convert(output.Bytes(), given)
	if err != nil {
		return err
	}
	if a.isSecret { // the command could not protect stdout, because it wrote to the buffer
		private.Output(tr.app.Stdout)
	}
	return t.print(tr.app, cephreply.Reply{JSON: value})
}

// redirected calls run with stdout replaced by w.
func (tr *translator) redirected(w io.Writer, run func() error) error {
	defer func(was io.Writer) { tr.app.Stdout = was }(tr.app.Stdout)
	tr.app.Stdout = w
	return run()
}

// converted returns a cephAnswer that parses the zeph command's JSON output as a T and passes it to convert.
func converted[T any](convert func(*T, arguments) any) *cephAnswer {
	return &cephAnswer{convert: func(output []byte, given arguments) (any, error) {
		value := new(T)
		if err := app.UnmarshalAnswer(output, value); err != nil {
			return nil, err
		}
		return convert(value, given), nil
	}}
}

var (
	cephVersion = &cephAnswer{run: func(_ context.Context, a *app.App, given arguments, t *translation) error {
		version := cephreply.Version(app.ThisBuild().Version)
		// unlike the version command, --version prints plain text regardless of --format
		if given[literals][0] != "version" {
			version.JSON = nil
		}
		return t.print(a, version)
	}}
	cephKey = &cephAnswer{isSecret: true, convert: func(output []byte, _ arguments) (any, error) {
		return object{"key": string(bytes.TrimSpace(output))}, nil
	}}
	cephKeyring = &cephAnswer{isSecret: true, convert: converted(func(e *object, _ arguments) any {
		return []object{{"entity": (*e)["entity"], "key": (*e)["key"], "caps": (*e)["caps"]}}
	}).convert}
	cephNewOSD  = converted(func(osd *struct{ ID int }, _ arguments) any { return object{"osdid": osd.ID} })
	cephSuccess = converted(func(r *struct{ Done string }, _ arguments) any { return object{"success": r.Done} })
)

// exitAsCeph reports an error and returns the exit code that Ceph's tool would use: 1 for rados, or an errno for ceph.
func (tr *translator) exitAsCeph(err error, rados bool) error {
	switch code := tr.app.Report(err); {
	case code == cmdline.ExitDone:
		return nil
	case rados, code == cmdline.ExitNoAnswer:
		return cmdline.ExitError(cmdline.ExitFailed)
	case code == cmdline.ExitUsage:
		return cmdline.ExitError(cephreply.EINVAL)
	case code == cmdline.ExitDenied:
		return cmdline.ExitError(cephreply.EACCES)
	}
	return cmdline.ExitError(cephreply.Errno(err))
}

// forgive downgrades an error to a warning if the error only means that the change has already been made and the
// command is idempotent in Ceph.
func (tr *translator) forgive(c *cephCommand, err error) error {
	if errors.Is(err, wire.Exists) && strings.Contains(err.Error(), "cannot change to type") {
		return cmdline.Usage(err)
	}
	if done := cephIdempotent[c.ceph]; done != nil && errors.Is(err, done) {
		tr.app.Warn("%v; nothing was changed", err)
		return nil
	}
	return err
}

// checkFormat returns an error if the command cannot reproduce Ceph's output in the requested format.
func checkFormat(l *cephLine, c *cephCommand, t *translation) error {
	line := strings.Join(l.words, " ")
	switch {
	case t.format == "":
	case c.answer == nil:
		err := fmt.Errorf("%s: -f %s is not supported, because the output would not have Ceph's keys", line, t.format)
		return cmdline.WithAdvice(cmdline.Usage(err), "for Zeph's own keys: zeph %s", quotedLine(t.args))
	case c.answer.convert != nil && (t.watch != nil || (l.given["OUT"] != nil && t.out == "")):
		return cmdline.Usage(fmt.Errorf("%s: -f %s cannot be combined with --watch, or with -o for a keyring", line, t.format))
	}
	return nil
}
