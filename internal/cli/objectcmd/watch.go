package objectcmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/text/units"
	"zeph/pkg/client"
	"zeph/pkg/wire"
)

func watchCommand(a *app.App) *cobra.Command {
	var count uint
	var reply string
	cmd := oneObjectCommand(a, "watch POOL/NAME", "Print an object's notifies and changes until interrupted",
		cmdline.ExactArgs("POOL/NAME"), func(ctx context.Context, p client.Pool, name string, _ []string) error {
			if err := wire.CheckNotifyReply(len(reply)); err != nil {
				return cmdline.Usage(fmt.Errorf("--reply: %w", err))
			}
			return printEvents(ctx, a, p, name, []byte(reply), count)
		})
	cmd.Long = cmd.Short + `. The object need not exist.

The events are started, notified, changed and lapsed. A watch lapses if the cluster is unreachable for a
few seconds; events may then be missed until it has started again. With -o json, each event is one line.`
	cmd.Flags().UintVar(&count, "count", 0, "exit after `N` notifies and changes")
	cmd.Flags().StringVar(&reply, "reply", "", "reply to each notify with `TEXT`")
	return cmd
}

// printEvents prints an object's events until ctx is done. If count is nonzero, it stops after that many Notified or
// Changed events.
func printEvents(ctx context.Context, a *app.App, p client.Pool, name string, reply []byte, count uint) error {
	seen := uint(0)
	for ev, err := range p.Watch(ctx, name) {
		if errors.Is(err, context.Canceled) {
			break // interrupted by the user
		}
		if err != nil {
			return err
		}
		if ev.Kind == client.Notified {
			err = ev.Reply(reply)
		}
		if err := errors.Join(err, a.PrintLine(newEventLine(ev))); err != nil {
			return err
		}
		if ev.Kind == client.Notified || ev.Kind == client.Changed {
			if seen++; seen == count {
				break
			}
		}
	}
	return nil
}

// eventLine is one event in the output of zeph watch.
type eventLine struct {
	Time          time.Time `json:"time"`
	Event         string    `json:"event"`
	Exists        bool      `json:"exists"`
	Version       string    `json:"version,omitempty"`
	From          string    `json:"from,omitempty"`
	Payload       *string   `json:"payload,omitempty"`
	PayloadBase64 []byte    `json:"payload_base64,omitempty"`

	ev *client.Event
}

func newEventLine(ev *client.Event) *eventLine {
	l := &eventLine{Time: time.Now(), Event: ev.Kind.String(), Exists: !ev.Version.IsZero(), From: ev.From, ev: ev}
	if l.Exists {
		l.Version = ev.Version.String()
	}
	if ev.Kind == client.Notified {
		l.Payload, l.PayloadBase64 = textOrBinary(ev.Payload)
	}
	return l
}

// textOrBinary returns data as text if it is valid UTF-8, and otherwise as bytes, which JSON encodes in base64.
func textOrBinary(data []byte) (*string, []byte) {
	if utf8.Valid(data) {
		return new(string(data)), nil
	}
	return nil, data
}

func (l *eventLine) WriteText(w *bufio.Writer) {
	text := "version " + l.Version
	switch {
	case l.ev.Kind == client.Notified:
		text = fmt.Sprintf("%s from %s", strconv.Quote(string(l.ev.Payload)), render.OneLine(l.From))
	case l.ev.Kind == client.Lapsed:
		text = "events may be missed until the watch has started again"
	case !l.Exists:
		text = "the object does not exist"
	}
	fmt.Fprintf(w, "%s  %-8s  %s\n", l.Time.Format(time.TimeOnly), l.Event, text)
}

func notifyCommand(a *app.App) *cobra.Command {
	cmd := oneObjectCommand(a, "notify POOL/NAME [TEXT|-]", "Send a message to an object's watchers, and wait for them",
		cmdline.ArgRange(1, "POOL/NAME", "TEXT"),
		func(ctx context.Context, p client.Pool, name string, args []string) error {
			payload, err := value(a, cmdline.Optional(args, 0))
			if err != nil {
				return err
			}
			slow := time.AfterFunc(slowNotify, func() {
				fmt.Fprintln(a.Stderr, "zeph: waiting: for watchers to reply, reconnect or lapse")
			})
			watchers, err := p.Notify(ctx, name, payload)
			slow.Stop()
			if err == nil || len(watchers) > 0 {
				err = errors.Join(err, a.Print(newWatcherList(watchers, true)))
			}
			if len(watchers) > 0 && errors.Is(err, client.ErrTimeout) {
				return cmdline.WithAdvice(err, "the watchers may have received it; to wait longer use --timeout")
			}
			return err
		})
	cmd.Long = cmd.Short + `. A TEXT of - reads stdin, up to 64 KiB.

If the command succeeds, each watcher has acknowledged the message or knows that its watch has lapsed.`
	return cmd
}

// slowNotify is how long "zeph notify" waits for the result before it prints an explanation of the delay.
const slowNotify = 2 * time.Second

func watchersCommand(a *app.App) *cobra.Command {
	return oneObjectCommand(a, "watchers POOL/NAME", "List the clients that watch an object",
		cmdline.ExactArgs("POOL/NAME"), func(ctx context.Context, p client.Pool, name string, _ []string) error {
			watchers, err := p.Watchers(ctx, name)
			if err != nil {
				return err
			}
			return a.Print(newWatcherList(watchers, false))
		})
}

// watcherList is the output of zeph watchers and zeph notify.
type watcherList struct {
	Watchers []watcherRow `json:"watchers"`
}

type watcherRow struct {
	Client      string  `json:"client"`
	GID         string  `json:"gid"` // a string, because JSON parsers lose precision beyond 53 bits
	Cookie      uint64  `json:"cookie"`
	Result      string  `json:"result,omitempty"` // acknowledged, lapsed or late
	Reply       *string `json:"reply,omitempty"`
	ReplyBase64 []byte  `json:"reply_base64,omitempty"`

	quotedReply string
}

// newWatcherList converts watchers for output. If notified is set, it includes each watcher's response to the notify.
func newWatcherList(watchers []client.Watcher, notified bool) watcherList {
	list := watcherList{Watchers: []watcherRow{}}
	for _, w := range watchers {
		row := watcherRow{Client: w.Client, GID: w.GID.String(), Cookie: w.Cookie}
		switch {
		case w.Lapsed:
			row.Result = "lapsed"
		case w.Late:
			row.Result = "late"
		case notified:
			row.Result = "acknowledged"
			row.Reply, row.ReplyBase64 = textOrBinary(w.Reply)
		}
		if len(w.Reply) > 0 {
			row.quotedReply = strconv.Quote(string(w.Reply))
		}
		list.Watchers = append(list.Watchers, row)
	}
	return list
}

func (l watcherList) WriteText(w *bufio.Writer) {
	if len(l.Watchers) > 0 {
		t := render.Columns("CLIENT<", "GID<", "COOKIE", "RESULT<", "REPLY<")
		for _, r := range l.Watchers {
			t.Row(render.OneLine(r.Client), r.GID, strconv.FormatUint(r.Cookie, 10), r.Result, r.quotedReply)
		}
		t.Drop("REPLY", "")
		t.Drop("RESULT", "")
		t.Write(w)
	}
	fmt.Fprintln(w, units.CountText(len(l.Watchers), "watcher"))
}
