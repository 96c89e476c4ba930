package clustercmd

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/net/messenger"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

func tapCommand(a *app.App) *cobra.Command {
	f := &tapFlags{}
	cmd := cmdline.Verb("tap DAEMON", "Print the messages that a daemon sends and receives, as they happen", cmdline.ExactArgs("DAEMON"), func(cmd *cobra.Command, args []string) error {
		t, err := f.parse(cmd, args[0])
		if err != nil {
			return err
		}
		t.a = a
		c, err := a.Open(cmd.Context(), a)
		if err != nil {
			if _, _, missing := a.ReadCluster(); missing != nil && t.inBucket {
				return cmdline.Usagef(cmd, "%q: expected a daemon, such as osd.3 or mon.a, or a bucket of a cluster: %w", args[0], err)
			}
			return err
		}
		defer c.Close()
		t.cluster = c
		if f.object != "" || f.pg != "" {
			if err := t.find(cmd.Context(), f.object); err != nil {
				return err
			}
		}
		taps := []*tap{t}
		if t.inBucket {
			if taps, err = t.perOSD(cmd); err != nil {
				return err
			}
		}
		return runTaps(cmd.Context(), taps)
	})
	cmd.Long = `Print the messages that a daemon sends and receives, until interrupted. Each line shows the time,
peer, type, PG, object and size; replies also show the result and the time since the request. Object
contents are never shown.`
	cmd.Example = "  zeph tap osd.3                            all messages of an OSD\n" +
		"  zeph tap osd.3 --type write,sub-write     only these types\n" +
		"  zeph tap osd.3 --object demo/cat.jpg      only messages about one object\n" +
		"  zeph tap mon.a --type command -o json     one JSON object per message"
	cmd.Flags().StringSliceVar(&f.types, "type", nil, "show only messages of this `TYPE`, such as write; may be repeated")
	cmd.Flags().StringVar(&f.pg, "pg", "", "show only messages about this `PG`, such as 1.3")
	cmd.Flags().StringVar(&f.object, "object", "", "show only messages about this object: `POOL/NAME`, or just NAME for any pool")
	a.CompleteFlag(cmd, "type", cobra.FixedCompletions(tapTypes(), cobra.ShellCompDirectiveNoFileComp))
	cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, begin string) ([]string, cobra.ShellCompDirective) {
		if strings.HasPrefix(begin, "m") {
			return a.CompleteMons(cmd, args, begin)
		}
		return a.CompleteOSDs(cmd, args, begin)
	}
	return cmd
}

// tapTypes returns the names of all message types, as spelled in --type.
func tapTypes() (names []string) {
	for _, t := range wire.Types() {
		names = append(names, strings.ReplaceAll(t.String(), " ", "-"))
	}
	return names
}

type tapFlags struct {
	types      []string
	pg, object string
}

// parse builds a tap from the command line.
func (f *tapFlags) parse(cmd *cobra.Command, daemon string) (*tap, error) {
	t := &tap{asked: client.Args{}}
	if id, ok := strings.CutPrefix(daemon, "mon."); ok && id != "" {
		t.daemon, t.asked["mon"] = daemon, id
	} else if id, err := cmdline.OSDNumber(daemon); err != nil {
		t.daemon, t.inBucket = daemon, true
	} else {
		t.daemon, t.isOSD = "osd."+id, true
		_, _ = fmt.Sscan(id, &t.osd) // validated by cmdline.OSDNumber
	}
	for _, name := range f.types {
		if _, ok := wire.ParseType(name); ok {
			continue
		}
		err := cmdline.Usagef(cmd, "--type %q: unknown message type", name)
		if near := cmdline.Nearest(name, tapTypes()); near != "" {
			return nil, cmdline.WithAdvice(err, "did you mean: --type %s", near)
		}
		return nil, cmdline.WithAdvice(err, "expected one of: %s", strings.Join(tapTypes(), ", "))
	}
	if len(f.types) > 0 {
		t.asked["types"] = strings.Join(f.types, ",")
	}
	if f.pg != "" {
		pg, err := osdmap.ParsePGID(f.pg)
		if err != nil {
			return nil, cmdline.Usagef(cmd, "--pg: %w", err)
		}
		t.pg, t.asked["pg"] = pg, pg.String()
	}
	return t, nil
}

// tap captures and prints the messages that one daemon sends and receives.
type tap struct {
	a       *app.App
	cluster *client.Client
	daemon  string
	isOSD   bool
	osd     osdmap.OSDID
	pg      osdmap.PGID // from --pg or --object; zero matches any
	// Arguments for the next poll request: the filters, and the sequence number of the first message to fetch.
	asked client.Args

	inBucket bool // whether the user tapped a CRUSH bucket, in which case each message is labeled with its OSD
}

// perOSD expands a tap on a CRUSH bucket into one tap per OSD in the bucket, skipping OSDs that are down.
func (t *tap) perOSD(cmd *cobra.Command) ([]*tap, error) {
	m, err := t.cluster.Map(cmd.Context(), client.MapOptions{})
	if err != nil {
		return nil, err
	}
	if _, err := m.Crush().Select(t.daemon); err != nil {
		return nil, cmdline.Usagef(cmd, "%q: expected a daemon, such as osd.3 or mon.a, or a CRUSH bucket", t.daemon)
	}
	ids, err := reachableOSDs(t.a, cmd, m, t.daemon)
	var taps []*tap
	for _, id := range ids {
		one := *t
		one.daemon, one.isOSD, one.osd, one.asked = id.String(), true, id, maps.Clone(t.asked)
		taps = append(taps, &one)
	}
	return taps, err
}

// find resolves the POOL/NAME given with --object to a PG, and warns if the tapped daemon is an OSD that does not serve
// that PG.
func (t *tap) find(ctx context.Context, object string) error {
	m, err := t.cluster.Map(ctx, client.MapOptions{})
	if err != nil {
		return err
	}
	if object != "" {
		t.asked["object"] = client.UnquoteName(object)
		poolName, name := cmdline.SplitObject(object)
		if pool, ok := m.PoolNamed(poolName); ok && name != "" {
			t.asked["object"], t.asked["pool"] = name, fmt.Sprint(pool.ID)
			if t.pg == (osdmap.PGID{}) {
				t.pg = placement.Object{Name: name}.PG(&pool)
			}
		}
	}
	if t.pg != (osdmap.PGID{}) && !m.HasPG(t.pg) {
		return cmdline.WithAdvice(fmt.Errorf("tap: there is no PG %v", t.pg), "to list the PGs: zeph pg ls")
	}
	pool, ok := m.Pool(t.pg.Pool)
	if !ok || !t.isOSD {
		return nil
	}
	mapper, err := placement.New(m)
	if err != nil {
		return err
	}
	if acting := mapper.Map(&placement.Scratch{}, &pool, t.pg).Acting; !slices.Contains(acting, t.osd) {
		t.a.Warn("%s does not serve PG %v; these do: %s", t.daemon, t.pg, render.OSDSet(acting))
	}
	return nil
}

// tapPause is how often the daemon is polled for new messages.
const tapPause = 200 * time.Millisecond

// runTaps prints messages until ctx is done.
func runTaps(ctx context.Context, taps []*tap) error {
	for began := false; ; began = true {
		more := false
		for _, t := range taps {
			some, err := t.read(ctx)
			switch {
			case ctx.Err() != nil:
				return nil // interrupted by the user
			case err != nil && !began:
				return err
			case err != nil:
				fmt.Fprintf(t.a.Stderr, "zeph: %v\n", err)
				continue
			}
			for _, line := range some.Messages {
				if t.inBucket {
					line.Daemon = t.daemon
				}
				if err := t.a.PrintLine(&line); err != nil {
					return err
				}
			}
			more = more || some.More
		}
		if !more {
			pause(ctx, tapPause)
		}
	}
}

// tapped is the daemon's reply to a poll. It mirrors messenger.Tapped.
type tapped struct {
	Next     uint64       `json:"next"`
	Lost     uint64       `json:"lost"`
	More     bool         `json:"more"`
	Messages []tappedLine `json:"messages"`
}

// read returns the messages since the last call.
func (t *tap) read(ctx context.Context) (*tapped, error) {
	ctx, cancel := t.a.WithTimeout(ctx)
	defer cancel()
	var answer *client.Answer
	var err error
	if t.isOSD {
		answer, err = t.cluster.OSDCommand(ctx, t.osd, messenger.TapCommand, t.asked)
	} else {
		answer, err = t.cluster.MonCommand(ctx, messenger.TapCommand, t.asked)
	}
	if err != nil {
		return nil, err
	}
	some := &tapped{}
	if err := app.UnmarshalAnswer(answer.JSON, some); err != nil {
		return nil, err
	}
	t.asked["from"] = fmt.Sprint(some.Next)
	if some.Lost > 0 {
		t.a.Warn("%s dropped: %s sent and received messages faster than they could be read",
			render.Plural(int(some.Lost), "message"), t.daemon)
		if len(some.Messages) > 0 {
			some.Messages[0].Lost = some.Lost
		}
	}
	return some, nil
}

// tappedLine is one captured message.
type tappedLine struct {
	messenger.WireLine
	Daemon string `json:"daemon,omitempty"` // the OSD that was tapped, if the command line names a bucket
	Lost   uint64 `json:"lost,omitempty"`   // number of messages dropped before this one
}

func (l *tappedLine) WriteText(w *bufio.Writer) {
	if l.Daemon != "" {
		fmt.Fprintf(w, "%-8s ", l.Daemon)
	}
	way := "from"
	if l.Dir == "sent" {
		way = "to"
	}
	peer, _, _ := strings.Cut(l.Peer, "/") // strip the gid from the peer's name
	object := client.QuoteName(l.Object)
	if l.Namespace != "" {
		object += " in namespace " + client.QuoteName(l.Namespace)
	}
	var about []string
	for _, word := range []string{l.Command, object} {
		if word != "" {
			about = append(about, render.Plain(word))
		}
	}
	about = append(about, render.Size(uint64(l.Body)+uint64(l.Bulk)))
	if l.Result != "" {
		result := l.Result
		if l.Took > 0 {
			result += " after " + shortTime(l.Took)
		}
		about = append(about, result)
	}
	fmt.Fprintf(w, "%s  %-4s %-16s %-14s %-6s %s\n", l.Time.Local().Format("15:04:05.000000"), way, render.Plain(cmp.Or(peer, "-")), render.Plain(l.Type), render.Plain(l.PG), strings.Join(about, "  "))
}

// shortTime formats a duration given in microseconds, such as 7.4 ms.
func shortTime(us int64) string {
	if us < 1000 {
		return fmt.Sprintf("%d µs", us)
	}
	return fmt.Sprintf("%.1f ms", float64(us)/1000)
}
