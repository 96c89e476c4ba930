package authcmd

import (
	"bufio"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/pkg/cli/app"
	"zeph/pkg/cli/cmdline"
	"zeph/pkg/cli/render"
	"zeph/pkg/status"
)

func auditCommand(a *app.App) *cobra.Command {
	return cmdline.Group("audit", "Show who changed what, and check that the records are genuine",
		auditListCommand(a),
		cmdline.Verb("head", "Print the number and the hash of the newest record, to be noted elsewhere", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
			return a.PrintFromCluster(cmd, auditHead)
		}),
		auditVerifyCommand(a),
	)
}

// auditLines is how many lines of the cluster log audit ls searches. Older records are in the monitors' files.
const auditLines = "2000"

func auditListCommand(a *app.App) *cobra.Command {
	var who string
	var last int
	cmd := cmdline.Verb("ls", "List changes, logins, refusals, keys that were read, and the use of pools", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		if last < 1 {
			return cmdline.Usagef(cmd, "--last %d: expected at least 1", last)
		}
		return a.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) {
			raw, _, err := c.MonCommand(ctx, "log", map[string]string{"last": auditLines})
			if err != nil {
				return nil, err
			}
			var all status.LogLines
			if err := app.UnmarshalAnswer(raw, &all); err != nil {
				return nil, err
			}
			found := auditRecords{Lines: []status.LogLine{}}
			for _, l := range all.Lines {
				if l.Channel == "audit" && (who == "" || l.Who == who || strings.Contains(l.Login, who) || mentions(l.Text, who)) {
					found.Lines = append(found.Lines, l)
				}
			}
			found.Lines = found.Lines[max(0, len(found.Lines)-last):]
			return &found, nil
		})
	})
	cmd.Flags().StringVar(&who, "who", "", "only what `NAME` did, and what was done to it; a client such as client.app, or a part of a person's login")
	cmd.Flags().IntVar(&last, "last", 50, "`number` of records, from the end")
	return app.AddWatch(cmd)
}

// mentions reports whether text contains name as a whole word.
func mentions(text, name string) bool {
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" ,;:()\"", r) }) {
		if word == name {
			return true
		}
	}
	return false
}

// auditRecords is a list of audit trail records.
type auditRecords status.LogLines

func (r *auditRecords) WriteText(w *bufio.Writer) {
	for i := range r.Lines {
		l := &r.Lines[i]
		who := render.Plain(l.Who)
		if l.Login != "" {
			who = render.OneLine(l.Login) + " as " + who
		}
		if l.Proof == "none" {
			who += " without a key"
		}
		fmt.Fprintf(w, "%d  %s  %s  %s", l.Seq, time.UnixMilli(int64(l.TimeMS)).Format("2006-01-02 15:04:05"), who, render.OneLine(l.Text))
		if l.Epoch > 0 {
			fmt.Fprintf(w, "  (epoch %d)", l.Epoch)
		}
		w.WriteString("\n")
	}
}

// newestHead is the result of zeph audit head.
type newestHead struct {
	Seq  uint64 `json:"seq"`
	Head string `json:"head"`
}

func (h *newestHead) WriteText(w *bufio.Writer) {
	fmt.Fprintf(w, "%d:%s\n", h.Seq, render.Plain(h.Head))
}

func auditHead(ctx context.Context, c app.Commander) (render.Result, error) {
	raw, _, err := c.MonCommand(ctx, "log", map[string]string{"last": "1"})
	if err != nil {
		return nil, err
	}
	var lines status.LogLines
	if err := app.UnmarshalAnswer(raw, &lines); err != nil {
		return nil, err
	}
	if n := len(lines.Lines); n > 0 && lines.Lines[n-1].Head != "" {
		return &newestHead{lines.Lines[n-1].Seq, lines.Lines[n-1].Head}, nil
	}
	return nil, cmdline.WithAdvice(errors.New("the records have no hashes, because the cluster has no keys"), "to draw keys: zeph-mon new-keys")
}

func auditVerifyCommand(a *app.App) *cobra.Command {
	var heads []string
	var offline bool
	cmd := cmdline.Verb("verify FILE...", "Check that no record in files of monitors was changed, added or removed", cmdline.AtLeastOneArg("FILE"), func(cmd *cobra.Command, args []string) error {
		var noted []notedHead
		for _, h := range heads {
			seq, hash, ok := strings.Cut(h, ":")
			n, err := strconv.ParseUint(seq, 10, 63)
			if _, notHex := hex.DecodeString(hash); !ok || err != nil || notHex != nil || len(hash) != 64 {
				return cmdline.Usagef(cmd, "--head %q: expected what zeph audit head printed, such as 812:3f…", h)
			}
			noted = append(noted, notedHead{n, strings.ToLower(hash), "the noted one"})
		}
		trail, err := readTrail(args, noted)
		if err != nil {
			return err
		}
		if !offline && len(trail.records) > 0 {
			err := a.WithCluster(cmd, func(ctx context.Context, c app.Commander) (err error) {
				trail, err = compareWithCluster(ctx, a, c, trail)
				return err
			})
			if err != nil {
				return cmdline.WithAdvice(err, "to check the files without the cluster: --offline")
			}
		}
		r := trail.verify()
		if err := a.Print(r); err != nil {
			return err
		}
		if len(r.Problems) > 0 {
			return cmdline.ExitError(cmdline.ExitFailed)
		}
		return nil
	})
	cmd.Long = `Check that no record in files of monitors was changed, added or removed.

FILE is one of the files audit/YYYY-MM.jsonl in the folder of a monitor. Give those of several months and monitors
together: what one lacks because its monitor was away is taken from the others. Each record has a hash over all
records before it. The newest is compared with that of the cluster.

The command fails if a file is empty, or if records are missing at the start of a month, in between, or at the end.
With --offline, only --head can show that whole records were removed from the end.`
	cmd.Flags().StringArrayVar(&heads, "head", nil, "`SEQ:HASH` that zeph audit head printed earlier; may be repeated")
	cmd.Flags().BoolVar(&offline, "offline", false, "do not ask the cluster for the hash of the newest record")
	return cmd
}
